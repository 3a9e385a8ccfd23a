// Improves pages that also work without it: copy buttons, questions before a removal, live updates, resumable uploads.
"use strict";

/** @type {(selector: string) => HTMLElement[]} */
const all = selector => Array.from(document.querySelectorAll(selector));
/** @param {string} id */
const byID = id => /** @type {HTMLElement} */ (document.getElementById(id));
/** @type {(form: HTMLElement, name: string) => HTMLInputElement} */
const field = (form, name) => /** @type {HTMLInputElement} */ (form.querySelector(`[name=${name}]`));
/** @param {XMLHttpRequest} response */
const isText = response => (response.getResponseHeader("Content-Type") || "").startsWith("text/plain");
/** @param {number} seconds */
const sleep = seconds => new Promise(resume => setTimeout(resume, seconds * 1000));

/**
 * @template {keyof HTMLElementTagNameMap} Name
 * @param {Name} name
 * @returns {HTMLElementTagNameMap[Name]}
 */
function element(name, properties = {}) {
    return Object.assign(document.createElement(name), properties);
}

/** @param {number} bytes */
function size(bytes) {
    const power = Math.min(4, Math.floor(Math.log10(Math.max(1, bytes)) / 3));
    return `${Number((bytes / 1000 ** power).toPrecision(3))}\u00a0${["B", "kB", "MB", "GB", "TB"][power]}`;
}

for (const part of all(".scripted")) part.hidden = false;
for (const part of all(".unscripted")) part.remove();

for (const button of all(".copy button")) {
    button.hidden = false;
    const [label, done] = [button.textContent || "", button.dataset.done || "Copied"];
    /** @param {string} text */
    const show = text => button.replaceChildren(text);
    button.addEventListener("click", async () => {
        const [input] = /** @type {HTMLElement} */ (button.parentElement).querySelectorAll("input");
        input.select();
        // Pages without https have no clipboard.
        const isCopied = navigator.clipboard
            ? await navigator.clipboard.writeText(input.value).then(() => true, () => false)
            : document.execCommand("copy");
        show(isCopied ? done : "Selected");
        await sleep(2);
        show(label);
    });
}

for (const form of all("form[data-question]")) {
    form.addEventListener("submit", event => confirm(form.dataset.question) || event.preventDefault());
}

// Reloading the page then does not send its form again.
if (all("[data-once]").length > 0) history.replaceState(null, "", location.href);

const players = /** @type {HTMLMediaElement[]} */ (all("audio, video"));
for (const player of players) {
    player.addEventListener("play", () => {
        for (const other of players) if (other !== player) other.pause();
    });
}

// Replaces the sections that have changed. Updates cost allowance, so they stop while the page is hidden.
/** @param {URL} url */
function follow(url) {
    /** @type {EventSource | null} */
    let source = null;
    function update() {
        if (source) source.close();
        if (document.hidden) return;
        const own = source = new EventSource(url);
        own.onmessage = event => {
            url.searchParams.set("state", event.lastEventId);
            for (const [id, content] of Object.entries(JSON.parse(event.data))) {
                const section = byID(id);
                // Somebody who is reading a table in a section keeps it, and their place in it.
                if (!section.contains(document.activeElement) && !section.querySelector("details[open]")) {
                    section.innerHTML = content;
                }
            }
        };
        // Browsers give up after an error status, as from a proxy while the node restarts.
        own.onerror = () => own.readyState === EventSource.CLOSED && sleep(30).then(() => source === own && update());
    }
    document.addEventListener("visibilitychange", update);
    update();
}

for (const part of all("[data-events]")) follow(new URL(part.dataset.events || "", location.href));

// A refusal that trying again does not change.
class Refusal extends Error {}

// By default, nginx refuses larger requests.
const smallestPart = 1e6;
let largestPart = 32e6;

// One file on its way to the node, with its row in the list (draft-ietf-httpbis-resumable-upload).
class Upload {
    /**
     * @param {{name: string, size: number, lastModified?: number}} file a `File`, except for a folder.
     * @param {HTMLFormElement} form
     */
    constructor(file, form) {
        this.file = file;
        this.form = form;
        this.state = "chosen";
        this.part = smallestPart;
        this.fingerprint = `${file.size} ${file.lastModified} ${encodeURIComponent(file.name).slice(-200)}`;
        this.name = element("input", {value: file.name, dir: "auto", required: true, ariaLabel: "Name in the link"});
        this.status = element("small", {textContent: size(file.size)});
        this.pause = element("button", {type: "button", className: "plain", textContent: "Pause", hidden: true});
        this.remove = element("button", {type: "button", className: "plain", textContent: "Remove"});
        this.bar = element("progress", {max: file.size || 1, value: 0, hidden: true, ariaLabel: file.name});
        this.row = element("li");
        this.title = element("span");
        this.question = element("p");
        this.url = "";
        // The node looks for secrets in files that are sent together.
        this.isAmongOthers = false;
        this.row.append(this.title, this.status, this.pause, this.remove, this.bar);
        this.title.append(this.name);
        this.pause.addEventListener("click", () => this.state === "paused" ? this.enqueue() : this.stop("paused"));
        this.remove.addEventListener("click", () => this.discard());

        const earlier = all("#unfinished li").find(row => row.dataset.fingerprint === this.fingerprint);
        if (!earlier) return;
        this.url = earlier.dataset.upload || "";
        this.name.value = earlier.children[0].textContent || "";
        // The upload keeps its earlier options, so it goes on only when its audience has been shown.
        const options = new FormData();
        options.set("audience", earlier.dataset.audience || "");
        this.fix(options);
        this.stop("paused");
        this.status.textContent = `Begun earlier, for ${earlier.dataset.audience}`;
        (all("#unfinished li").length === 1 && earlier.closest("section") || earlier).remove();
    }

    // From now on, the name and the options cannot be changed, except to hold the file back.
    /** @param {FormData} options */
    fix(options) {
        this.options = options;
        this.title.replaceChildren(element("bdi", {textContent: this.name.value}));
    }

    /** @param {string} name */
    option(name) {
        return String(this.options && this.options.get(name) || "");
    }

    // Whether the form holds back what this upload would publish, and was not filled in for a later upload.
    isOverruled() {
        const [audience, date] = ["audience", "date"].map(name => field(this.form, name).value);
        const isUsed = uploads.slice(uploads.indexOf(this))
            .some(upload => upload.option("audience") === audience && upload.option("date") === date);
        return this.option("audience") === "everybody" && (audience !== "everybody" || date !== "") && !isUsed;
    }

    async holdBack() {
        const names = ["token", "audience", "date", "title"];
        const fields = new URLSearchParams(names.map(name => [name, field(this.form, name).value]));
        this.check(await this.ask("POST", this.url, {}, fields));
        for (const [name, value] of fields) if (this.options) this.options.set(name, value);
    }

    enqueue() {
        if (!this.options) this.fix(new FormData(this.form));
        this.question.replaceChildren();
        this.state = "waiting";
        this.row.className = "";
        this.status.textContent = "Waiting";
        this.pause.textContent = "Pause";
        this.pause.hidden = this.bar.hidden = false;
        sendNext();
    }

    /** @param {string} state */
    stop(state) {
        this.state = state;
        if (this.request) this.request.abort();
        this.pause.textContent = "Continue";
        this.pause.hidden = false;
        this.status.textContent = `Paused at ${size(this.bar.value)} of ${size(this.file.size)}`;
    }

    discard() {
        this.stop("removed");
        this.row.remove();
        showCost();
        if (!this.url) return;
        this.ask("DELETE", this.url).then(response => this.check(response)).catch(error => {
            byID("cost").textContent = `“${this.name.value}” was not removed. ${error.message}`;
        });
    }

    // Resolves with the request once it has a response. Rejects if it fails, or if its body stops moving.
    /**
     * @param {string} method
     * @param {string} url
     * @param {XMLHttpRequestBodyInit | null} body
     * @param {(loaded: number) => void} progress
     * @returns {Promise<XMLHttpRequest>}
     */
    ask(method, url, fields = {}, body = null, progress = () => {}) {
        return new Promise((resolve, reject) => {
            const request = this.request = new XMLHttpRequest();
            let timer = 0;
            /** @param {number} seconds */
            const watch = seconds => {
                clearTimeout(timer);
                timer = setTimeout(() => request.abort(), seconds * 1000);
            };
            request.open(method, url);
            request.setRequestHeader("Potluck-Token", field(this.form, "token").value);
            for (const [name, value] of Object.entries(fields)) request.setRequestHeader(name, value);
            request.upload.onprogress = event => { watch(60); progress(event.loaded); };
            request.onload = () => resolve(request);
            request.onerror = request.onabort = () => reject(new Error("The connection is lost."));
            request.onloadend = () => clearTimeout(timer);
            watch(60);
            request.send(body);
        });
    }

    /** @param {XMLHttpRequest} response */
    check(response) {
        if (response.status < 300) return response;
        const reason = isText(response) && response.responseText.split("\n")[0] || {
            403: "You are no longer signed in; reload this page.",
            404: "The node no longer has this upload; remove it, and choose the file again.",
        }[response.status] || `The server answers with status ${response.status}.`;
        throw [408, 429, 502, 503, 504].includes(response.status) ? new Error(reason) : new Refusal(reason);
    }

    // Creates the upload if necessary, and returns how many bytes the node has.
    async begin() {
        if (this.file.size === 0 && /^(audio|video)\//.test(/** @type {File} */ (this.file).type)) {
            throw new Refusal("This file is empty; choose another.");
        }
        if (!this.url) {
            const query = new URLSearchParams({name: this.name.value, fingerprint: this.fingerprint});
            for (const name of ["title", "collection", "audience", "date", "days", "copies"]) {
                query.set(name, this.option(name));
            }
            const fields = {"Upload-Complete": "?0", "Upload-Length": this.file.size};
            const response = this.check(await this.ask("POST", `/-/uploads?${query}`, fields));
            this.url = response.getResponseHeader("Location") || "";
        }
        if (this.option("description")) {
            const fields = {token: this.option("token"), description: this.option("description")};
            this.check(await this.ask("POST", this.url, {}, new URLSearchParams(fields)));
        }
        return Number(this.check(await this.ask("HEAD", this.url)).getResponseHeader("Upload-Offset"));
    }

    // Sends parts of about two seconds each. Returns the node's last answer; nothing if the upload was stopped.
    /** @param {number} start */
    async sendFrom(start) {
        const began = performance.now();
        for (let next = start; this.state === "sending";) {
            const offset = next;
            const part = /** @type {File} */ (this.file).slice(offset, offset + this.part);
            const isLast = offset + part.size >= this.file.size;
            await part.slice(0, 1).arrayBuffer().catch(() => {
                throw new Refusal("The file has changed or is gone; remove it, and choose it again.");
            });
            if (isLast && this.isOverruled()) await this.holdBack();
            if (this.state !== "sending") return;
            const fields = {
                "Content-Type": "application/partial-upload",
                "Upload-Offset": offset,
                "Upload-Complete": isLast ? "?1" : "?0",
            };
            const sent = performance.now();
            const url = this.url + (this.isAmongOthers ? "?several=1" : "");
            const response = await this.ask("PATCH", url, fields, part, loaded => {
                const done = this.bar.value = offset + loaded;
                const speed = (done - start) / (performance.now() - began) * 1000;
                this.status.textContent = done >= this.file.size
                    ? "Publishing" : `${size(done)} of ${size(this.file.size)} · ${size(speed)}/s`;
            }).catch(error => {
                // A proxy may also refuse a large part by closing the connection.
                this.part = smallestPart;
                throw error;
            });
            if (response.status === 413 && part.size > smallestPart) {
                this.part = largestPart = smallestPart;
                continue;
            }
            if (response.status === 409 && !response.getResponseHeader("Upload-Offset") && isLast) {
                // If the node has discarded the upload, its name and its options can be changed again.
                if ((await this.ask("HEAD", this.url)).status === 404) this.url = "";
            }
            if (response.status !== 409 || !response.getResponseHeader("Upload-Offset")) this.check(response);
            if (response.status === 200) return JSON.parse(response.responseText);
            next = Number(response.getResponseHeader("Upload-Offset"));
            this.failures = 0;
            const fitting = Math.round(part.size * 2000 / (performance.now() - sent));
            this.part = Math.max(smallestPart, Math.min(largestPart, 2 * this.part, fitting));
        }
    }

    async send() {
        this.state = "sending";
        this.failures = 0;
        while (this.state === "sending") {
            try {
                const result = await this.sendFrom(this.bar.value = await this.begin());
                if (result && result.heldBack) throw this.askToPublish(result.heldBack);
                if (result) this.finish(result.page, result.state);
            } catch (error) {
                if (this.state !== "sending") return;
                if (error instanceof Refusal) return this.fail(error.message);
                this.status.textContent = `${/** @type {Error} */ (error).message} Trying again.`;
                await sleep(Math.min(15, ++this.failures));
            }
        }
    }

    // The node has the whole file, and keeps it unpublished until it is confirmed or removed.
    /** @param {string} kind */
    askToPublish(kind) {
        const button = element("button", {type: "button", className: "plain", textContent: "Publish it too"});
        button.addEventListener("click", () => {
            this.isAmongOthers = false;
            this.enqueue();
        });
        this.question.append(button);
        this.row.append(this.question);
        return new Refusal(`It seems to be secret (${kind}); remove it, or publish it too.`);
    }

    /** @param {string} reason */
    fail(reason) {
        this.stop("paused");
        this.row.className = "failed";
        if (!this.url) {
            this.options = null;
            this.title.replaceChildren(this.name);
        }
        this.status.textContent = reason;
        this.pause.textContent = "Try again";
        byID("cost").textContent = `“${this.name.value}” was not published. ${reason}`;
    }

    /**
     * @param {string} page
     * @param {string | undefined} limit says why the file is not public, such as "draft".
     */
    finish(page, limit) {
        this.state = "done";
        this.limit = limit;
        this.page = page;
        this.title.replaceChildren(element("a", {href: page, dir: "auto", textContent: this.name.value}));
        this.status.textContent = limit ? `Uploaded (${limit})` : "Published";
        this.pause.hidden = this.remove.hidden = this.bar.hidden = true;
    }
}

/** @typedef {{path: string, file: File, id?: string, heldBack?: string}} FolderFile It has an ID once the node has it. */
/** @typedef {{name: string, files: FolderFile[], hidden: Set<string>}} Folder Its paths do not include its name. */

/** @type {(name: string) => Folder} */
const emptyFolder = name => ({name, files: [], hidden: new Set()});

/** @type {(files: FolderFile[]) => number} */
const totalSize = files => files.reduce((sum, {file}) => sum + file.size, 0);

/** @type {(entry: FolderFile) => boolean} */
const isSettled = ({id, heldBack}) => Boolean(id) || heldBack === "excluded";

/** @type {(files: File[]) => Folder} */
function chosenFolder(files) {
    const folder = emptyFolder(files[0].webkitRelativePath.split("/")[0]);
    for (const file of files) {
        const path = file.webkitRelativePath.slice(folder.name.length + 1);
        const hidden = path.match(/^([^/]+\/)*?\.[^/]*/);
        if (hidden) folder.hidden.add(hidden[0]); else folder.files.push({path, file});
    }
    return folder;
}

/** @type {(directory: FileSystemDirectoryEntry, folder?: Folder, prefix?: string) => Promise<Folder>} */
async function droppedFolder(directory, folder = emptyFolder(directory.name), prefix = "") {
    // Each call returns only some of the entries.
    for (const reader = directory.createReader(); ;) {
        const entries = await new Promise((resolve, reject) => reader.readEntries(resolve, reject));
        if (entries.length === 0) return folder;
        for (const entry of entries) {
            const path = prefix + entry.name;
            if (entry.name.startsWith(".")) folder.hidden.add(path);
            else if (entry.isDirectory) await droppedFolder(entry, folder, `${path}/`);
            else folder.files.push({path, file: await new Promise((resolve, reject) => entry.file(resolve, reject))});
        }
    }
}

/** @type {(words: string[], limit: number) => string} */
const some = (words, limit) =>
    words.slice(0, limit).join(", ") + (words.length > limit ? ` and ${words.length - limit} more` : "");

// For one file while the node can be reached: a refusal of a large file can look like a lost connection.
const attemptLimit = 5;
// How many secret files one question names.
const askedLimit = 20;
const alwaysPublic = "Folders are always public and never expire; choose “Everybody”, “Never” and no date.";

// Sends a folder's files one by one, and then their paths, so that all appear at once. An interrupted file starts again.
class FolderUpload extends Upload {
    /**
     * @param {Folder} folder
     * @param {HTMLFormElement} form
     */
    constructor({name, files, hidden}, form) {
        super({name, size: totalSize(files)}, form);
        this.files = files;
        this.attempts = 0;
        this.row.append(this.question);
        this.status.prepend(`${files.length} ${files.length === 1 ? "file" : "files"} · `);
        if (hidden.size === 0) return;
        const names = some([...hidden].sort().map(path => `“${path}”`), 5);
        this.row.append(element("p", {textContent: `Hidden files are left out: ${names}.`}));
    }

    enqueue() {
        this.attempts = 0;
        super.enqueue();
        showCost();
    }

    /** @returns {Promise<number>} how many bytes the node has. */
    async begin() {
        if (this.option("audience") !== "everybody" || this.option("days") || this.option("date")) {
            throw new Refusal(alwaysPublic);
        }
        if (this.files.length === 0) throw new Refusal("This folder has no files to publish.");
        const odd = this.files.find(({path}) => /\p{Cc}/u.test(path));
        if (odd) throw new Refusal(`“${odd.path}” has a control character; rename it, and choose the folder again.`);
        // This changes nothing, but the node checks the name and the session.
        await this.sendPaths([]);
        return totalSize(this.files.filter(isSettled));
    }

    /**
     * @param {number} start
     * @returns {Promise<{page: string} | undefined>} nothing if the upload was stopped.
     */
    async sendFrom(start) {
        let offset = start;
        for (const [index, entry] of this.files.entries()) {
            if (isSettled(entry)) continue;
            await this.sendFile(entry, loaded => {
                const bytes = `${size(this.bar.value = offset + loaded)} of ${size(this.file.size)}`;
                this.status.textContent = `File ${index + 1} of ${this.files.length} · ${bytes}`;
            });
            if (this.state !== "sending") return;
            offset += entry.file.size;
        }
        if (this.isOverruled()) throw new Refusal(alwaysPublic);
        const secrets = this.files.filter(entry => !isSettled(entry));
        if (secrets.length > 0) throw this.askAbout(secrets.slice(0, askedLimit), secrets.length);
        this.status.textContent = "Publishing";
        const tree = await this.sendPaths(this.files.filter(({id}) => id));
        const excluded = this.files.filter(({id}) => !id).map(({path}) => `“${path}”`);
        if (excluded.length > 0) this.question.textContent = `Left out, as you have chosen: ${some(excluded, 5)}.`;
        const missing = new Set(tree.missing);
        if (missing.size === 0) return {page: new URL(tree.link).pathname};
        for (const entry of this.files) if (entry.id && missing.has(entry.id)) delete entry.id;
        throw new Refusal("The node no longer has some of the files; try again to send them.");
    }

    // Offers to publish files that seem to be secret, or to leave them out. The node remembers the choice.
    /**
     * @param {FolderFile[]} secrets
     * @param {number} count how many there are in all.
     */
    askAbout(secrets, count) {
        for (const [choice, textContent] of [["exclude", "Leave these out"], ["include", "Publish these too"]]) {
            const button = element("button", {type: "button", className: "plain", textContent});
            button.addEventListener("click", async () => {
                try {
                    for (const entry of secrets) {
                        await this.sendPaths([], {[choice]: entry.path});
                        if (choice === "exclude") entry.heldBack = "excluded";
                    }
                    this.enqueue();
                } catch (error) {
                    this.fail(/** @type {Error} */ (error).message);
                }
            });
            this.question.append(button, " ");
        }
        const names = secrets.map(({path, heldBack}) => `“${path}” (${heldBack})`).join(", ");
        const more = count > secrets.length ? ` Another ${count - secrets.length} follow.` : "";
        return new Refusal(`These files seem to be secret: ${names}.${more}`);
    }

    /**
     * @param {FolderFile} entry
     * @param {(loaded: number) => void} progress
     */
    async sendFile(entry, progress) {
        await entry.file.slice(0, 1).arrayBuffer().catch(() => {
            throw new Refusal(`“${entry.path}” has changed or is gone; remove the folder, and choose it again.`);
        });
        if (this.state !== "sending") return;
        if (++this.attempts > attemptLimit) {
            throw new Refusal(`Sending “${entry.path}” keeps failing; it may be too large for your limits.`);
        }
        progress(0);
        const query = new URLSearchParams({path: `${this.name.value}/${entry.path}`, copies: this.option("copies")});
        const fields = {"Content-Type": "application/octet-stream"};
        const response = await this.ask("POST", `/-/trees/files?${query}`, fields, entry.file, progress);
        this.attempts = 0;
        if (response.status === 413 && !isText(response)) {
            throw new Refusal(`“${entry.path}” is too large for the web server; ask its owner to raise that limit.`);
        }
        const answer = JSON.parse(this.check(response).responseText);
        [entry.id, entry.heldBack] = [answer[0], answer.heldBack];
        this.failures = 0;
    }

    /**
     * @param {FolderFile[]} files
     * @param {Record<string, string>} choice
     * @returns {Promise<{link: string, missing: string[]}>}
     */
    async sendPaths(files, choice = {}) {
        const query = new URLSearchParams({folder: `${this.form.dataset.account}/${this.name.value}`, ...choice});
        const list = files.map(({id, file, path}) => `${id}@${Math.floor(file.lastModified / 1000)} ${path}\n`).join("");
        return JSON.parse(this.check(await this.ask("POST", `/-/trees?${query}`, {}, list)).responseText);
    }
}

/** @type {Upload[]} */
const uploads = [];
/** @param {string[]} states */
const inState = (...states) => uploads.filter(upload => states.includes(upload.state));
let isSending = false;

// Sends one file at a time. When all are published, shows the file's page, or the list if there were several.
async function sendNext() {
    if (isSending) return;
    isSending = true;
    for (let next; [next] = inState("waiting"), next;) await next.send();
    isSending = false;
    const done = inState("done");
    // A folder's row stays: it has the link, and says what was left out.
    if (done.some(upload => upload instanceof FolderUpload)) return;
    if (done.length > 0 && inState("chosen", "paused").length === 0) {
        const mayWait = done.some(upload => upload.limit);
        location.href = `${done.length === 1 ? done[0].page : "/"}?done=${mayWait ? "saved" : "posted"}`;
    }
}

function showCost() {
    const form = byID("upload");
    const cost = byID("cost");
    const total = inState("chosen").reduce((sum, upload) => sum + upload.file.size, 0);
    const [left, room] = [Number(form.dataset.left), Number(form.dataset.room)];
    const copies = field(form, "copies").value === "0"
        ? "Without copies, publishing costs hardly any allowance, and this node serves all readers itself."
        : `Making the copies costs about ${size(total)} of the allowance.`
            + (total > left ? ` Only ${size(left)} can go to copies now, so some have to wait.` : "");
    cost.textContent = inState("chosen").length === 0
        ? cost.dataset.general || "" : copies + (total > room ? ` There is room for only ${size(room)}.` : "");
}

/** @param {HTMLFormElement} form */
function prepareUploads(form) {
    const [drop] = all("#upload .drop");
    const [files, folder] = [field(form, "files"), /** @type {HTMLInputElement} */ (byID("folder"))];
    const cost = byID("cost");
    cost.dataset.general = cost.textContent || "";
    // The order of the uploads becomes that of the feed, so "episode-2" goes before "episode-10".
    /** @param {(File | Folder)[]} items */
    function choose(items) {
        const {compare} = new Intl.Collator(undefined, {numeric: true});
        for (const item of items.sort((one, other) => compare(one.name, other.name))) {
            const upload = item instanceof File ? new Upload(item, form) : new FolderUpload(item, form);
            uploads.push(upload);
            byID("queue").append(upload.row);
        }
        showCost();
    }
    /** @param {DataTransferItem[]} items */
    function chooseDropped(items) {
        const entries = items.map(item => item.webkitGetAsEntry()).map(entry => entry && entry.isDirectory && entry);
        choose(items.filter((_, index) => !entries[index]).flatMap(item => item.getAsFile() || []));
        for (const entry of entries) if (entry) chooseDirectory(entry);
    }
    /** @param {FileSystemEntry} entry */
    function chooseDirectory(entry) {
        cost.textContent = `Reading “${entry.name}”.`;
        droppedFolder(/** @type {FileSystemDirectoryEntry} */ (entry)).then(dropped => choose([dropped]), () => {
            cost.textContent = `Not all of “${entry.name}” can be read; check its permissions, and drop it again.`;
        });
    }
    folder.addEventListener("change", () => {
        if (folder.files && folder.files.length > 0) choose([chosenFolder([...folder.files])]);
        folder.value = "";
    });
    files.addEventListener("change", () => {
        choose([...files.files || []]);
        files.value = "";
    });
    field(form, "copies").addEventListener("input", showCost);
    form.addEventListener("change", () => {
        const waits = field(form, "audience").value === "draft" || field(form, "date").value !== "";
        byID("publish").textContent = waits ? "Upload" : "Upload and publish";
    });
    for (const name of /** @type {const} */ (["dragover", "dragleave", "drop"])) {
        document.addEventListener(name, event => {
            if (!event.dataTransfer || !event.dataTransfer.types.includes("Files")) return;
            event.preventDefault();
            drop.classList.toggle("over", name === "dragover");
            if (name === "drop") chooseDropped([...event.dataTransfer.items].filter(item => item.kind === "file"));
        });
    }
    form.addEventListener("submit", event => {
        event.preventDefault();
        const together = inState("chosen", "paused");
        if (together.length === 0) return files.click();
        for (const upload of together) {
            if (together.length > 1) upload.isAmongOthers = true;
            upload.enqueue();
        }
    });
    addEventListener("beforeunload", event => inState("waiting", "sending").length > 0 && event.preventDefault());
}

for (const form of all("#upload")) prepareUploads(/** @type {HTMLFormElement} */ (form));
