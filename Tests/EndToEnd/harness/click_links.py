"""click_links.py <browser> <authorities> <page> <count> <seconds>

Opens a page in a browser, clicks its first link and waits for the download; then does the same with the other links.
Prints what happened, as JSON, with the seconds from each click until the file begins to arrive. `browser` is
`chromium` or `firefox`. `authorities` is a PEM file with certificate authorities that the browser trusts besides its
own. Each download has to end within the given seconds. The browser writes only into the home directory, which has to
be empty.
"""

import json
import os
import re
import subprocess
import sys
import time
from pathlib import Path

from marionette_driver.marionette import Marionette
from selenium import webdriver
from selenium.webdriver.chrome.service import Service

DOWNLOADS = Path.home() / "Downloads"


def trust(authorities: str, database: Path) -> None:
    """Creates a browser's certificate database, with more authorities for websites."""
    database.mkdir(parents=True)
    certutil = ["certutil", "-d", f"sql:{database}"]
    subprocess.run([*certutil, "-N", "--empty-password"], check=True)
    certificates = re.findall(r"-----BEGIN.+?-----END CERTIFICATE-----", Path(authorities).read_text(), re.DOTALL)
    for number, certificate in enumerate(certificates):
        add = ["-A", "-n", f"Test authority {number}", "-t", "C,,", "-a"]
        subprocess.run([*certutil, *add], input=certificate, text=True, check=True)


class Chromium:
    def __init__(self, authorities: str) -> None:
        trust(authorities, Path.home() / ".pki/nssdb")
        options = webdriver.ChromeOptions()
        options.binary_location = "/usr/bin/chromium"
        options.add_argument("--headless=new")
        # Nodes take "HeadlessChrome" for a robot, and do not count its downloads.
        options.add_argument("--user-agent=Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 Chrome/140 Safari/537.36")
        # Chromium refuses to start as root with its sandbox.
        options.add_argument("--no-sandbox")
        options.set_capability("goog:loggingPrefs", {"performance": "ALL"})
        self.driver = webdriver.Chrome(options, Service("/usr/bin/chromedriver"))
        self.version = f"Chromium {self.driver.capabilities['browserVersion']}"
        # Since the last click: the URLs that were requested, when the download began, and how it ended.
        self.urls: list[str] = []
        self.beginning: float | None = None
        self.end: str | None = None

    def click(self, page: str, number: int) -> None:
        self.driver.get(page)
        self.driver.get_log("performance")
        self.urls, self.beginning, self.end = [], None, None
        link = self.driver.find_elements("css selector", "a")[number]
        self.clicked = time.time()
        link.click()

    def outcome(self) -> str | None:
        """How the download ended; None if it has not."""
        for entry in self.driver.get_log("performance"):
            event = json.loads(entry["message"])["message"]
            details = event["params"]
            if event["method"] == "Network.requestWillBeSent" and details.get("type") == "Document":
                self.urls.append(details["request"]["url"])
            elif event["method"] == "Page.downloadWillBegin":
                self.beginning = entry["timestamp"] / 1000
            elif event["method"] == "Page.downloadProgress" and details["state"] != "inProgress":
                self.end = details["state"]
        return self.end

    def text(self) -> str:
        return self.driver.find_element("css selector", "body").text

    def quit(self) -> None:
        self.driver.quit()


class Firefox:
    RECORD_URLS = """
        globalThis.urls = [];
        globalThis.beginning = null;
        Services.obs.addObserver(channel => {
            globalThis.urls.push(channel.QueryInterface(Ci.nsIHttpChannel).URI.spec);
            globalThis.beginning = Date.now() / 1000;
        }, "http-on-examine-response");
    """
    OUTCOMES = """
        const {Downloads} = ChromeUtils.importESModule("resource://gre/modules/Downloads.sys.mjs");
        const downloads = await (await Downloads.getList(Downloads.ALL)).getAll();
        return downloads.filter(one => one.stopped).map(
            one => one.succeeded ? "completed" : one.error?.message ?? "canceled");
    """

    def __init__(self, authorities: str) -> None:
        profile = Path.home() / "profile"
        trust(authorities, profile)
        self.process = subprocess.Popen(
            ["firefox-esr", "--headless", "--marionette", "--profile", profile],
            env=os.environ | {"MOZ_REMOTE_ALLOW_SYSTEM_ACCESS": "1"}, stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
        )  # fmt: skip
        self.client = Marionette()
        self.client.start_session()
        self.version = f"Firefox {self.client.session_capabilities['browserVersion']}"
        self.run(self.RECORD_URLS)

    def run(self, script: str):
        """Runs a script that may use the browser's own interfaces."""
        with self.client.using_context("chrome"):
            return self.client.execute_script(f"return (async () => {{{script}}})()", sandbox="system", new_sandbox=False)

    def click(self, page: str, number: int) -> None:
        self.client.navigate(page)
        self.ended = len(self.run(self.OUTCOMES))
        self.run("globalThis.urls = []; globalThis.beginning = null")
        link = self.client.find_elements("css selector", "a")[number]
        self.clicked = time.time()
        link.click()

    @property
    def urls(self) -> list[str]:
        return self.run("return globalThis.urls")

    @property
    def beginning(self) -> float | None:
        return self.run("return globalThis.beginning")

    def outcome(self) -> str | None:
        return next(iter(self.run(self.OUTCOMES)[self.ended :]), None)

    def text(self) -> str:
        return self.client.find_element("css selector", "body").text

    def quit(self) -> None:
        self.client.delete_session()
        self.process.terminate()
        self.process.wait()


def saved() -> set[str]:
    return {path.name for path in DOWNLOADS.iterdir()} if DOWNLOADS.exists() else set()


def click(browser: Chromium | Firefox, page: str, number: int, patience: float) -> dict:
    before = saved()
    browser.click(page, number)
    deadline = time.monotonic() + patience
    while (outcome := browser.outcome()) is None and time.monotonic() < deadline:
        time.sleep(0.1)
    outcome = outcome or f"not downloaded; the browser shows “{browser.text()}”"
    seconds = browser.beginning and browser.beginning - browser.clicked
    return {"outcome": outcome, "urls": browser.urls, "saved": sorted(saved() - before), "seconds": seconds}


def main() -> None:
    name, authorities, page, count, patience = sys.argv[1:]
    browser = {"chromium": Chromium, "firefox": Firefox}[name](authorities)
    clicks = [click(browser, page, number, float(patience)) for number in range(int(count))]
    browser.quit()
    print(json.dumps({"version": browser.version, "clicks": clicks}))


if __name__ == "__main__":
    main()
