// Lets the page's player go on at another holder. Browsers stay with the one that they were redirected to, and report
// its failure late or never.
//
// Loading anew discards the buffer. So it is done only after a holder has sent a sample while the player got nothing,
// which does not happen if the reader's own line is slow or down.
"use strict";

(() => {
    const TICK_MILLISECONDS = 250;
    // Browsers report arriving bytes every 350 ms. This doubles from the third attempt on.
    const SILENCE_MILLISECONDS = 1500;
    // With one holder, only a new connection can help.
    const ONLY_HOLDER_SILENCE_MILLISECONDS = 10000;
    const LONGEST_SILENCE_MILLISECONDS = 30000;
    // A redirect, a name look-up, two handshakes and a request.
    const ROUND_TRIPS_TO_FIRST_BYTE = 5;
    // After this time without an answer, the next node is asked as well.
    const STAGGER_MILLISECONDS = 400;
    const REQUEST_MILLISECONDS = 8000;
    // Twice the block in which browsers keep media.
    const SAMPLE_BYTES = 1 << 16;
    // A sample that takes longer suggests a slow line. The player then gets a multiple of the excess to show progress.
    const FAST_SAMPLE_MILLISECONDS = 1500;
    const SLOW_LINE_FACTOR = 4;
    const HOLDERS = 6;
    const ATTEMPTS = 12;
    // A browser reports a holder that is down like a file that it cannot play.
    const ATTEMPTS_IF_UNPLAYABLE = 2;
    // After so much playback, attempts are counted anew.
    const RECOVERED_MILLISECONDS = 5000;
    // `DownloadCounter.leastBytes`
    const COUNTED_BYTES = 960000;
    const GONE_STATUSES = [410, 451];

    const player = /** @type {HTMLMediaElement} */ (document.querySelector("audio, video"));
    const link = new URL(player.src);
    const file = { holders: [link], length: 0, hadSeveralHolders: false, isGone: false, isCounted: false };
    /** When the player last used each host. @type {Map<string, number>} */
    const usedAt = new Map();
    /** @type {AbortController | undefined} */
    let search;
    let [attempts, unplayableAttempts, loads] = [0, 0, 0];
    let [activeAt, playedMilliseconds, roundTripMilliseconds] = [0, 0, 0];
    let position = 0;
    // A browser may pause a player that has failed.
    let shouldPlay = false;
    let isWatching = false;

    /** @param {number} milliseconds */
    const pause = milliseconds => new Promise(resolve => setTimeout(resolve, milliseconds));

    function limitedRequest() {
        const control = new AbortController();
        setTimeout(() => control.abort(), REQUEST_MILLISECONDS);
        return control;
    }

    async function listHolders() {
        const url = new URL(link.href);
        url.pathname += ".mirrorlist";
        url.searchParams.set("direct", "");
        try {
            const response = await fetch(url.href, { signal: limitedRequest().signal, credentials: "omit" });
            file.isGone = GONE_STATUSES.includes(response.status);
            /** @type {{url: string, length: number, plain?: boolean}[]} */
            const listed = await response.json();
            const mirrors = listed.filter(({ plain }) => !plain);
            if (mirrors.length === 0) return;
            file.length = mirrors[0].length;
            // The name in the link decides the media type, and which publication is meant.
            const name = link.pathname.split("/").pop();
            file.holders = mirrors.slice(0, HOLDERS).map(({ url }) => new URL(`./${name}${new URL(url).search}`, url));
            if (mirrors.length > 1) file.hadSeveralHolders = true;
        } catch {
            // The page's node may be the holder that has failed. Its last list stays.
        }
    }

    /** @param {URL} holder @param {AbortSignal} signal */
    async function sendsSample(holder, signal, length = SAMPLE_BYTES) {
        const headers = { Range: `bytes=0-${length - 1}` };
        try {
            const response = await fetch(holder.href, { headers, signal, cache: "no-store", credentials: "omit" });
            return response.status === 206 && (await response.blob()).size > 0;
        } catch {
            return false;
        }
    }

    /**
     * The first holder to send a sample, and how long that took. Those that the player has used are asked last.
     * @param {AbortSignal} signal @returns {Promise<{holder: URL, milliseconds: number} | undefined>}
     */
    async function findHolder(signal) {
        if (signal.aborted) return undefined;
        await Promise.race([listHolders(), pause(STAGGER_MILLISECONDS + roundTripMilliseconds)]);
        if (file.isGone || signal.aborted) return undefined;
        const holders = [...file.holders].sort((a, b) => (usedAt.get(a.host) ?? 0) - (usedAt.get(b.host) ?? 0));
        const samples = limitedRequest();
        signal.addEventListener("abort", () => samples.abort());
        return new Promise(resolve => {
            Promise.all(holders.map(async (holder, rank) => {
                await pause(rank * STAGGER_MILLISECONDS);
                const began = performance.now();
                if (!await sendsSample(holder, samples.signal)) return;
                resolve({ holder, milliseconds: performance.now() - began });
                samples.abort();
            })).then(() => resolve(undefined));
        });
    }

    /**
     * Chromium reports no progress until it has the file's header, which can have megabytes. So the search ends if
     * every holder that the player may be using sends a byte.
     * @param {AbortController} control
     */
    async function abortIfHoldersAnswer(control) {
        const { signal } = limitedRequest();
        const holders = loads > 0 ? [new URL(player.src)] : file.holders;
        const answers = await Promise.all(holders.map(holder => sendsSample(holder, signal, 1)));
        if (answers.every(Boolean)) control.abort();
    }

    function bufferedFraction() {
        const { buffered, duration } = player;
        let seconds = 0;
        for (let index = 0; index < buffered.length; index++) seconds += buffered.end(index) - buffered.start(index);
        return seconds / duration || 0;
    }

    /** @param {URL} holder */
    function loadFrom(holder) {
        const url = new URL(holder.href);
        // Browsers remember what became of a URL.
        url.searchParams.set("load", String(++loads));
        if (file.isCounted) url.searchParams.set("part", "");
        usedAt.set(holder.host, performance.now());
        if (position > 0) player.removeAttribute("poster");
        player.defaultPlaybackRate = player.playbackRate;
        player.preload = "metadata";
        player.src = url.href;
        player.currentTime = position;
        // A failure shows in `player.error`. If the browser wants another click, its controls offer that.
        if (shouldPlay) player.play().catch(() => {});
    }

    async function recover() {
        const seemsUnplayable = player.error && player.error.code !== MediaError.MEDIA_ERR_NETWORK;
        if (seemsUnplayable && unplayableAttempts >= ATTEMPTS_IF_UNPLAYABLE) return;
        attempts++;
        playedMilliseconds = 0;
        search = new AbortController();
        if (player.readyState === player.HAVE_NOTHING && !player.error) {
            const headStart = pause(2 * (STAGGER_MILLISECONDS + roundTripMilliseconds));
            await Promise.race([abortIfHoldersAnswer(search), headStart]);
        }
        const found = await findHolder(search.signal);
        if (found && !player.error && found.milliseconds > FAST_SAMPLE_MILLISECONDS) {
            await pause(SLOW_LINE_FACTOR * (found.milliseconds - FAST_SAMPLE_MILLISECONDS));
            // The reader's line may have gone down meanwhile.
            if (search.signal.aborted || !await sendsSample(found.holder, limitedRequest().signal, 1)) search.abort();
        }
        if (found && !search.signal.aborted) {
            if (seemsUnplayable) unplayableAttempts++;
            loadFrom(found.holder);
        }
        endSearch();
    }

    function endSearch() {
        search = undefined;
        activeAt = performance.now();
    }

    function allowedSilence() {
        if (player.error && attempts === 0) return 0;
        const least = player.error || file.hadSeveralHolders ? SILENCE_MILLISECONDS : ONLY_HOLDER_SILENCE_MILLISECONDS;
        const first = Math.max(least, ROUND_TRIPS_TO_FIRST_BYTE * roundTripMilliseconds);
        return Math.min(first * 2 ** Math.max(0, attempts - 1), LONGEST_SILENCE_MILLISECONDS);
    }

    function noteActivity() {
        if (player.error) return;
        activeAt = performance.now();
        search?.abort();
    }

    function resetAttempts() {
        attempts = unplayableAttempts = 0;
    }

    function check() {
        const hasMoved = player.readyState >= player.HAVE_METADATA && player.currentTime !== position;
        if (hasMoved) {
            position = player.currentTime;
            playedMilliseconds += TICK_MILLISECONDS;
            if (playedMilliseconds >= RECOVERED_MILLISECONDS) resetAttempts();
        }
        const fraction = bufferedFraction();
        if (fraction * file.length >= COUNTED_BYTES) file.isCounted = true;
        if (hasMoved || fraction >= 1 || (player.paused && !player.seeking)) noteActivity();
        if (!search && !file.isGone && attempts < ATTEMPTS && performance.now() - activeAt >= allowedSilence()) recover();
    }

    async function watch() {
        shouldPlay = true;
        noteActivity();
        if (isWatching) return;
        isWatching = true;
        setInterval(check, TICK_MILLISECONDS);
        const began = performance.now();
        await listHolders();
        // A page cannot see where its player was redirected. It is probably the best holder.
        if (loads === 0) usedAt.set(file.holders[0].host, began);
    }

    /**
     * A browser itself shows only WebVTT in UTF-8, and only from the page's own node. Most SubRip files differ from that
     * in their commas, and many in their encoding.
     * @param {HTMLTrackElement} track
     */
    async function convertSubtitles(track) {
        const bytes = new Uint8Array(await (await fetch(track.src, { credentials: "omit" })).arrayBuffer());
        let text = new TextDecoder(bytes[0] === 0xff ? "utf-16le" : bytes[0] === 0xfe ? "utf-16be" : "utf-8").decode(bytes);
        if (text.includes("\ufffd")) text = new TextDecoder("windows-1252").decode(bytes);
        if (!text.startsWith("WEBVTT")) {
            const cues = text.replace(/\{\\.*?\}/g, "").replace(/<(?!\/?[a-z].*?>)/gi, "&lt;");
            text = `WEBVTT\n\n${cues.replace(/^.*-->.*$/gm, line => line.replace(/[,.](\d+)/g, (_, part) => `.${part.padEnd(3, "0")}`))}`;
        }
        const converted = /** @type {HTMLTrackElement} */ (track.cloneNode());
        converted.src = URL.createObjectURL(new Blob([text], { type: "text/vtt" }));
        const { mode } = track.track;
        track.replaceWith(converted);
        converted.track.mode = mode;
    }

    for (const track of player.querySelectorAll("track")) {
        // Without subtitles, the video still plays.
        const convert = () => convertSubtitles(track).catch(() => {});
        if (track.readyState === track.ERROR) convert(); else track.addEventListener("error", convert);
    }

    const [page] = /** @type {PerformanceNavigationTiming[]} */ (performance.getEntriesByType("navigation"));
    if (page) roundTripMilliseconds = Math.min(page.responseStart - page.requestStart, SILENCE_MILLISECONDS);
    player.addEventListener("play", watch);
    player.addEventListener("pause", () => {
        if (!player.error) shouldPlay = false;
    });
    player.addEventListener("progress", noteActivity);
    player.addEventListener("loadedmetadata", noteActivity);
    player.addEventListener("seeking", noteActivity);
    window.addEventListener("online", resetAttempts);
    if (!player.paused) watch();
})();
