// Fetches a file from several holders into the origin-private file system. A piece is kept only if it matches the ID in
// the link. The format of the manifest is in deploy/manual/http.md.
"use strict";

/**
 * @typedef {{url: string, bytes: number, hasLied: boolean}} HolderNews
 * @typedef {{state: string, bytes: number, holders: HolderNews[], file?: Blob}} DownloadNews
 * @typedef {{run: number[], position: number, end: number, control: AbortController}} Transfer
 *     A request for consecutive pieces, which have arrived up to `position` in the file.
 * @typedef {(bytes: Uint8Array, place: {at: number}) => number} StoreAccess
 * @typedef {{read: StoreAccess, write: StoreAccess, getSize(): number, flush(): void, close(): void}} Store
 */

(() => {
    const BLOCK = 1 << 14;
    const HOLDERS = 4;
    // While one request's bytes are checked, the other keeps the line busy.
    const REQUESTS_PER_HOLDER = 2;
    const REQUEST_BYTES = 4 << 20;
    const SILENCE_MILLISECONDS = 15000;
    const REVIEW_MILLISECONDS = 100;
    // In this time, the speed of a holder that has fallen silent drops to about a third.
    const SPEED_MEMORY_MILLISECONDS = 500;
    // A second request for a piece costs allowance and takes of the reader's line, so it has to be so much sooner.
    const LEAST_GAIN = 1.5;
    const KEPT_MILLISECONDS = 86400000;

    /** @param {number} milliseconds */
    const pause = milliseconds => new Promise(resolve => setTimeout(resolve, milliseconds));
    /** @param {Uint8Array} bytes */
    const sha256 = async bytes => new Uint8Array(await crypto.subtle.digest("SHA-256", bytes));
    /** @param {Uint8Array} left @param {Uint8Array} right */
    const hashOfBoth = (left, right) => sha256(Uint8Array.of(...left, ...right));
    /** @param {Uint8Array} bytes @param {number} length */
    const cut = (bytes, length) => Array.from({ length: Math.ceil(bytes.length / length) },
        (_, index) => bytes.subarray(index * length, (index + 1) * length));

    /**
     * The root above a row that is filled up to a power of two, and at least to `width`.
     * @param {Uint8Array[]} row @param {number} width @param {Uint8Array} padding @returns {Promise<Uint8Array>}
     */
    async function root(row, width, padding = new Uint8Array(32)) {
        if (row.length <= 1 && width <= 1) return row[0] ?? padding;
        const lefts = row.filter((_, index) => index % 2 === 0);
        const parents = await Promise.all(lefts.map((left, index) => hashOfBoth(left, row[2 * index + 1] ?? padding)));
        return root(parents, width / 2, await hashOfBoth(padding, padding));
    }

    /** @param {Uint8Array} bytes */
    function base32(bytes) {
        const bits = Array.from(bytes, byte => byte.toString(2).padStart(8, "0")).join("");
        return bits.replace(/.{1,5}/g, five => "abcdefghijklmnopqrstuvwxyz234567"[parseInt(five.padEnd(5, "0"), 2)]);
    }

    /** @param {string} link @param {string} ending */
    function documentAt(link, ending) {
        const url = new URL(link);
        url.pathname += ending;
        url.search += (url.search ? "&" : "") + "direct";
        return url.href;
    }

    /**
     * Throws if the answer is an error, is longer than `limit`, or falls silent.
     * @param {string} url @param {number} limit @param {Record<string, string>} headers
     * @param {AbortController} control @param {(bytes: Uint8Array) => void} [onProgress] gets all bytes so far.
     */
    async function get(url, limit, headers = {}, control = new AbortController(), onProgress = undefined) {
        const watch = () => setTimeout(() => control.abort(), SILENCE_MILLISECONDS);
        let timer = watch();
        try {
            const { signal } = control;
            const response = await fetch(url, { headers, signal, cache: "no-store", credentials: "omit" });
            const isExpected = response.status === (headers.Range ? 206 : 200);
            if (!isExpected || !response.body) throw new Error(`status ${response.status}`);
            const [reader, bytes] = [response.body.getReader(), new Uint8Array(limit)];
            for (let length = 0; ;) {
                const { value } = await reader.read();
                if (!value) return bytes.subarray(0, length);
                bytes.set(value, length);
                length += value.length;
                onProgress?.(bytes.subarray(0, length));
                clearTimeout(timer);
                timer = watch();
            }
        } finally {
            clearTimeout(timer);
            control.abort();
        }
    }

    /** The pieces of one file that has several, and those that are stored. */
    class Pieces {
        /** @param {string} id @param {number} length @param {Store} store */
        constructor(id, length, store) {
            this.id = id;
            this.length = length;
            this.store = store;
            this.size = Math.min(1 << 24, Math.max(1 << 18, 2 ** Math.ceil(Math.log2(length / 1024))));
            this.count = Math.ceil(length / this.size);
            this.missing = new Set(Array(this.count).keys());
            /** @type {Uint8Array[]} */
            this.hashes = [];
        }

        /**
         * Takes the hashes from the first of these nodes whose manifest matches the ID.
         * @param {string[]} links
         */
        async learnHashes(links) {
            const length = new DataView(new ArrayBuffer(8));
            length.setBigUint64(0, BigInt(this.length));
            for (const link of links) {
                const manifest = await get(documentAt(link, ".manifest"), 32 * this.count + 1024).catch(() => null);
                if (!manifest || manifest.length < 32 * this.count) continue;
                this.hashes = cut(manifest.subarray(-32 * this.count), 32);
                const top = await root(this.hashes, 1, await root([], this.size / BLOCK));
                if (base32(await hashOfBoth(new Uint8Array(length.buffer), top)) === this.id) return;
            }
            throw new Error("no manifest matches the link");
        }

        /** @param {number} piece */
        start(piece) { return Math.min(this.length, piece * this.size); }

        /** @param {number} piece @param {Uint8Array} bytes */
        async isRight(piece, bytes) {
            const leaves = await Promise.all(cut(bytes, BLOCK).map(sha256));
            return String(await root(leaves, this.size / BLOCK)) === String(this.hashes[piece]);
        }

        /**
         * Checks whether an earlier attempt has stored a piece.
         * @param {number} piece
         */
        async recover(piece) {
            const bytes = new Uint8Array(this.start(piece + 1) - this.start(piece));
            this.store.read(bytes, { at: this.start(piece) });
            if (await this.isRight(piece, bytes)) this.missing.delete(piece);
        }

        /**
         * Returns false if the bytes are wrong.
         * @param {number} piece @param {Uint8Array} bytes
         */
        async keep(piece, bytes) {
            if (!await this.isRight(piece, bytes)) return false;
            if (this.missing.has(piece) && this.store.write(bytes, { at: this.start(piece) }) !== bytes.length) {
                throw new Error("the disk is full");
            }
            this.missing.delete(piece);
            return true;
        }
    }

    /** A node that has the file, with the requests to it. Times are in milliseconds. */
    class Holder {
        /** @param {string} url */
        constructor(url) {
            this.url = url;
            this.bytes = 0;
            this.hasLied = false;
            /** Its allowance runs low, so it is spared once another holder sends. */
            this.isLow = false;
            this.failures = 0;
            this.restsUntil = 0;
            /** @type {Set<Transfer>} */
            this.transfers = new Set();
            /** The shortest wait for a first byte. */
            this.latency = Infinity;
            /** What has arrived while it had requests; the older, the less it counts. */
            this.recent = { bytes: 0, time: 1, at: performance.now() };
        }

        /** @param {number} bytes that have arrived since the last call. */
        measure(bytes) {
            const at = performance.now();
            const time = this.transfers.size > 0 ? at - this.recent.at : 0;
            const weight = Math.exp(-time / SPEED_MEMORY_MILLISECONDS);
            this.recent = { bytes: this.recent.bytes * weight + bytes, time: this.recent.time * weight + time, at };
        }

        /**
         * How long one request takes for so many bytes, beside others. Infinite if the holder has sent nothing.
         * @param {number} bytes @param {Transfer[]} others
         */
        timeFor(bytes, others) {
            const all = others.reduce((sum, other) => sum + Math.min(bytes, other.end - other.position), bytes);
            return bytes > 0 ? all * this.recent.time / this.recent.bytes : 0;
        }

        /**
         * A holder that fails is left alone for ever longer.
         * @param {boolean} hasAnswered
         */
        noteOutcome(hasAnswered) {
            this.failures = hasAnswered ? 0 : this.failures + 1;
            this.restsUntil = hasAnswered ? 0 : Date.now() + Math.min(300000, 500 * 2 ** this.failures);
        }
    }

    /** Divides the missing pieces among the holders. */
    class Download {
        /** @param {string} link @param {Pieces} pieces */
        constructor(link, pieces) {
            this.link = link;
            this.pieces = pieces;
            /** @type {Map<string, Holder>} By their origins, the best first. */
            this.holders = new Map();
            /** @type {Set<number>} The pieces that an earlier attempt may have stored. */
            this.unchecked = new Set();
            /** @type {Set<Promise<unknown>>} */
            this.jobs = new Set();
            this.listedAt = 0;
        }

        async run() {
            await this.listHolders();
            if (this.holders.size === 0) throw new Error("no holder can send the file");
            await this.pieces.learnHashes(this.links());
            this.begin(this.recover());
            while (this.pieces.missing.size > 0) {
                this.review();
                const ready = this.chooseHolders();
                for (let round = 1; round <= REQUESTS_PER_HOLDER; round++) {
                    for (const holder of ready) if (holder.transfers.size < round) this.ask(holder);
                }
                // New holders come.
                if (Date.now() - this.listedAt > 45000) this.begin(this.listHolders());
                this.tell(ready.length > 0 ? "fetching" : "waiting");
                await Promise.race([...this.jobs, pause(REVIEW_MILLISECONDS)]);
            }
            this.review();
        }

        /** Updates the speeds, and cancels the requests whose remaining pieces have come from other holders. */
        review() {
            for (const holder of this.holders.values()) {
                holder.measure(0);
                for (const { run, position, end, control } of holder.transfers) {
                    if (position < end && !run.some(piece => this.pieces.missing.has(piece))) control.abort();
                }
            }
        }

        /** The page's node is among them if it has the file: only of that one is it known that the reader reaches it. */
        chooseHolders() {
            const own = this.holders.get(new URL(this.link).origin);
            const all = new Set([...own ? [own] : [], ...this.holders.values()]);
            const ready = [...all].filter(holder => !holder.hasLied && holder.restsUntil <= Date.now());
            const isSending = ready.some(holder => !holder.isLow && holder.bytes > 0);
            return ready.filter(holder => !holder.isLow || !isSending).slice(0, HOLDERS);
        }

        /**
         * A job that fails stays, and so ends the download.
         * @param {Promise<unknown>} work
         */
        begin(work) {
            /** @type {Promise<unknown>} */
            const job = work.then(() => this.jobs.delete(job));
            this.jobs.add(job);
        }

        links() { return [this.link, ...Array.from(this.holders.values(), holder => holder.url)]; }

        async listHolders() {
            this.listedAt = Date.now();
            const bytes = await get(documentAt(this.link, ".mirrorlist"), 1 << 17).catch(error => {
                // The ordinary link then explains that the file is gone.
                if (/^status (410|451)/.test(error.message)) throw error;
            });
            for (const { url, low, plain } of bytes ? JSON.parse(new TextDecoder().decode(bytes)) : []) {
                if (plain) continue;
                const origin = new URL(url).origin;
                this.holders.set(origin, Object.assign(this.holders.get(origin) ?? new Holder(url), { url, isLow: low === true }));
            }
        }

        async recover() {
            const stored = [...this.pieces.missing].slice(0, Math.ceil(this.pieces.store.getSize() / this.pieces.size));
            this.unchecked = new Set(stored);
            for (const piece of stored) {
                await this.pieces.recover(piece);
                this.unchecked.delete(piece);
            }
        }

        /** For each missing piece that is under way, the milliseconds until it will probably be here. */
        waits() {
            const waits = new Map(Array.from(this.unchecked, piece => [piece, 0]));
            for (const holder of this.holders.values()) {
                for (const transfer of holder.transfers) {
                    const others = [...holder.transfers].filter(other => other !== transfer);
                    for (const piece of transfer.run.filter(each => this.pieces.missing.has(each))) {
                        const wait = holder.timeFor(this.pieces.start(piece + 1) - transfer.position, others);
                        waits.set(piece, Math.min(wait, waits.get(piece) ?? Infinity));
                    }
                }
            }
            return waits;
        }

        /**
         * The next pieces for a holder. Once all are under way, these are the ones that would come last, as far as this
         * holder can send them sooner. So a slow or silent holder does not delay the end.
         * @param {Holder} holder
         */
        nextRun(holder) {
            const [waits, most] = [this.waits(), Math.ceil(REQUEST_BYTES / this.pieces.size)];
            const open = [...this.pieces.missing].filter(piece => !waits.has(piece));
            if (open.length > 0) return open.slice(0, most).filter((piece, index) => piece === open[0] + index);
            const running = [...holder.transfers];
            for (const piece of running.flatMap(transfer => transfer.run)) waits.delete(piece);
            const longest = Math.max(...waits.values());
            const last = Math.max(...[...waits.keys()].filter(piece => waits.get(piece) === longest));
            /** @type {number[]} */
            const run = [];
            for (let piece = last; run.length < most; piece--) {
                const time = holder.latency + holder.timeFor((run.length + 1) * this.pieces.size, running);
                if ((waits.get(piece) ?? 0) <= LEAST_GAIN * time) break;
                run.unshift(piece);
            }
            return run;
        }

        /** @param {Holder} holder */
        ask(holder) {
            const run = this.nextRun(holder);
            if (run.length === 0) return;
            const [position, end] = [this.pieces.start(run[0]), this.pieces.start(run[0] + run.length)];
            const transfer = { run, position, end, control: new AbortController() };
            holder.transfers.add(transfer);
            this.begin(this.fetch(transfer, holder).finally(() => holder.transfers.delete(transfer)));
        }

        /**
         * Keeps each piece as soon as it has arrived.
         * @param {Transfer} transfer @param {Holder} holder
         */
        async fetch(transfer, holder) {
            const [{ run, position: start, end, control }, askedAt] = [transfer, performance.now()];
            /** @type {Promise<void>[]} */
            const checks = [];
            await get(holder.url + "&part", end - start, { Range: `bytes=${start}-${end - 1}` }, control, bytes => {
                holder.latency = Math.min(holder.latency, performance.now() - askedAt);
                holder.measure(start + bytes.length - transfer.position);
                transfer.position = start + bytes.length;
                for (const piece of run.slice(checks.length)) {
                    const [from, to] = [this.pieces.start(piece) - start, this.pieces.start(piece + 1) - start];
                    if (to <= bytes.length) checks.push(this.keep(piece, bytes.subarray(from, to), holder));
                }
            }).catch(() => null);
            const isCancelled = transfer.position < end && !run.some(piece => this.pieces.missing.has(piece));
            if (!isCancelled) holder.noteOutcome(transfer.position === end);
            await Promise.all(checks);
        }

        /** @param {number} piece @param {Uint8Array} bytes @param {Holder} holder */
        async keep(piece, bytes, holder) {
            if (await this.pieces.keep(piece, bytes)) {
                holder.bytes += bytes.length;
            } else {
                holder.hasLied = true;
                for (const { control } of holder.transfers) control.abort();
            }
        }

        /** Lets one holder count the download: the one that has sent most. */
        async count() {
            const sound = [...this.holders.values()].filter(each => each.bytes && !each.hasLied && !each.failures);
            const [best] = sound.sort((one, other) => other.bytes - one.bytes);
            if (best) await get(best.url + "&finished", 1, { Range: "bytes=0-0" }).catch(() => null);
        }

        /** @param {string} state @param {Blob} [file] */
        tell(state, file) {
            const holders = [...this.holders.values()].filter(holder => holder.bytes > 0 || holder.hasLied)
                .map(({ url, bytes, hasLied }) => ({ url, bytes, hasLied }));
            const bytes = this.pieces.start(this.pieces.count - this.pieces.missing.size);
            postMessage({ state, bytes, holders, file });
        }
    }

    /**
     * Removes the other files after a day: a page cannot know when the browser has saved one.
     * @param {string} id @returns {Promise<{handle: FileSystemFileHandle, store: Store}>}
     */
    async function openStore(id) {
        const folder = /** @type {any} */ (await navigator.storage.getDirectory());
        for await (const [name, entry] of folder) {
            const isOld = await entry.getFile().then(
                (/** @type {File} */ file) => file.lastModified < Date.now() - KEPT_MILLISECONDS, () => false);
            if (isOld && name !== id) await folder.removeEntry(name).catch(() => null);
        }
        const handle = await folder.getFileHandle(id, { create: true });
        for (let attempt = 0; ; attempt++) {
            try {
                return { handle, store: await handle.createSyncAccessHandle() };
            } catch (error) {
                // After a reload, the last worker holds the file for a moment.
                if (attempt === 20 || !(error instanceof DOMException)) throw error;
                await pause(250);
            }
        }
    }

    /** @param {{link: string, length: number}} order */
    async function download({ link, length }) {
        const id = new URL(link).pathname.split("/")[2].slice(0, 52).toLowerCase();
        const { handle, store } = await openStore(id);
        const job = new Download(link, new Pieces(id, length, store));
        try {
            // The saved file takes as much again.
            const { quota = 0, usage = 0 } = await navigator.storage.estimate();
            if (quota - usage + store.getSize() < 2 * length) throw new Error("there is no room");
            await job.run();
            store.flush();
        } finally {
            store.close();
        }
        job.tell("done", await handle.getFile());
        await job.count();
        close();
    }

    onmessage = event => download(event.data).catch(() => postMessage({ state: "failed" }));
})();
