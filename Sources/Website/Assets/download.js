// Makes the button on a large file's page fetch from several holders, with download-worker.js. Wherever that cannot
// work, the button stays the ordinary link.
"use strict";

(() => {
    const panel = /** @type {HTMLElement} */ (document.getElementById("verified"));
    const button = /** @type {HTMLAnchorElement} */ (document.querySelector(".actions a[download]"));
    const plain = /** @type {HTMLAnchorElement} */ (panel.querySelector("a"));
    const [sentence, bar, list] = Array.from(panel.children);
    const key = "download " + button.pathname;
    const number = new Intl.NumberFormat(document.documentElement.lang, { maximumFractionDigits: 0 });
    /** @type {Worker | undefined} */
    let worker;

    function start() {
        // This throws if the reader has blocked storage.
        sessionStorage.setItem(key, "yes");
        worker = new Worker(String(panel.dataset.worker));
        worker.onerror = () => plain.click();
        worker.onmessage = event => show(event.data);
        worker.postMessage({ link: button.href, length: Number(panel.dataset.length) });
        sentence.textContent = String(panel.dataset.fetching);
        panel.hidden = false;
    }

    function stop() {
        worker?.terminate();
        worker = undefined;
        sessionStorage.removeItem(key);
    }

    /** @param {DownloadNews} news */
    function show(news) {
        if (news.state === "failed") return plain.click();
        const text = String(panel.dataset[news.state]);
        if (sentence.textContent !== text) sentence.textContent = text;
        bar.setAttribute("value", String(news.bytes));
        list.replaceChildren(...news.holders.map(holder => {
            const item = document.createElement("li");
            const outcome = holder.hasLied ? panel.dataset.wrong : number.format(holder.bytes / 1e6) + " MB";
            item.textContent = `${new URL(holder.url).host}: ${outcome}`;
            return item;
        }));
        if (!news.file) return;
        const link = document.createElement("a");
        // With its own type, a page among the files could run in this origin.
        link.href = URL.createObjectURL(news.file.slice(0, news.file.size, "application/octet-stream"));
        link.download = decodeURIComponent(button.pathname.split("/")[3]);
        link.click();
        // The worker ends by itself, once a holder has counted the download.
        worker = undefined;
        stop();
    }

    if (!window.isSecureContext || !navigator.storage?.getDirectory) return;
    button.addEventListener("click", event => {
        if (event.ctrlKey || event.metaKey || event.shiftKey || event.altKey) return;
        if (!worker) start();
        event.preventDefault();
    });
    plain.addEventListener("click", () => {
        stop();
        panel.hidden = true;
    });
    if (sessionStorage.getItem(key)) start();
})();
