"""Chromium and Firefox behind one interface, for using a website as people do."""

import importlib
import os
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from .figures import Broken
from .network import ENVIRONMENT, until


class Window:
    def __init__(self, name: str, authority: Path) -> None:
        # The packages that control browsers may have been installed only now.
        module = importlib.import_module("harness.click_links")
        self.is_firefox = name == "firefox"
        self.browser = (module.Firefox if self.is_firefox else module.Chromium)(str(authority))
        self.driver = self.browser.client if self.is_firefox else self.browser.driver
        self.version = self.browser.version

    def open(self, url: str) -> None:
        (self.driver.navigate if self.is_firefox else self.driver.get)(url)

    def enter_frame(self) -> None:
        """Lets scripts run in the page's first frame, until another page is opened."""
        (self.driver.switch_to_frame if self.is_firefox else self.driver.switch_to.frame)(0)

    def run(self, script: str, *arguments):
        """Runs the body of a function in the page."""
        if self.is_firefox:
            return self.driver.execute_script(script, arguments, sandbox=None)
        return self.driver.execute_script(script, *arguments)

    def wait(self, condition: str, what: str, patience: float = 60) -> None:
        """Waits until an expression is true, on this page or a later one."""

        def is_true() -> bool:
            try:
                return bool(self.run(f"return document.readyState === 'complete' && Boolean({condition})"))
            except Exception:  # noqa: BLE001 - Each driver has its own errors for a page that is just being left.
                return False

        try:
            until(patience, is_true, what)
        except Broken as reason:
            raise Broken(f"{reason}; the page shows {self.run('return document.body.innerText')[:600]!r}") from None

    def wait_for_text(self, text: str, patience: float = 60) -> None:
        self.wait(f"document.body.innerText.includes({text!r})", f"the page says “{text}”", patience)

    def type(self, selector: str, text: str) -> None:
        self.driver.find_element("css selector", selector).send_keys(text)

    def press(self, label: str) -> None:
        """Clicks the last visible button, link or summary with this text."""
        path = f"//*[self::button or self::a or self::summary][normalize-space() = '{label}'][not(@hidden)]"
        self.driver.find_elements("xpath", path)[-1].click()

    def confirm(self) -> None:
        (self.driver.switch_to_alert() if self.is_firefox else self.driver.switch_to.alert).accept()


@contextmanager
def window(name: str, home: Path, authority: Path) -> Iterator[Window]:
    """A new browser that trusts an authority, and writes only into `home`."""
    before = dict(os.environ)
    os.environ.clear()
    os.environ.update(ENVIRONMENT | {"HOME": str(home)})
    try:
        opened = Window(name, authority)
        try:
            yield opened
        finally:
            opened.browser.quit()
    finally:
        os.environ.clear()
        os.environ.update(before)
