"""Debian's Chromium, headless, for the tests of the console.

A test file imports the fixtures `chromium` and `browser`, and calls `browser.open(url)`. Every page records what must never happen: an error in
the browser's console, an uncaught exception, a dialog, a violation of the content security policy, and a request to another origin. The test
fails on any of them.

With `CONSOLE_FILES=Sources/Services/Console/Web` the pages come from that folder, with the server's response headers, so that a change
to them needs no build.

The policy forbids `eval`, which Playwright's `wait_for_function` needs. Wait with `expect`, or with `until` and `page.evaluate`.
"""

import contextlib
import os
import pathlib
import urllib.parse
from collections.abc import Iterator

import pytest
from playwright.sync_api import Browser, BrowserContext, ConsoleMessage, Dialog, Page, Request, Route, expect, sync_playwright

from .waiting import PATIENCE

__all__ = ["Visitor", "browser", "chromium", "expect", "launched"]

CHROMIUM = os.environ.get("CHROMIUM", "/usr/bin/chromium")
# The same engine without the browser's own user interface, which takes about a second of CPU time for each page that a test opens.
HEADLESS_SHELL = os.environ.get("CHROMIUM", "/usr/lib/chromium/chromium-headless-shell")
# Chromium would otherwise ask its maker's servers for updates and lists. Only loopback and the networks of partition.py resolve.
ARGUMENTS = [
    "--disable-background-networking", "--disable-component-update", "--disable-domain-reliability", "--disable-sync", "--no-pings",
    "--no-proxy-server", "--disable-gpu",
    "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, EXCLUDE localhost, EXCLUDE 198.18.*, EXCLUDE 198.19.*",
]
TYPES = {".html": "text/html; charset=utf-8", ".css": "text/css; charset=utf-8", ".js": "text/javascript; charset=utf-8", ".svg": "image/svg+xml"}
NO_CONNECTION = tuple(f"Failed to load resource: net::ERR_{cause}" for cause in ("CONNECTION_", "EMPTY_RESPONSE", "SOCKET_NOT_CONNECTED"))
REPORT_VIOLATIONS = """
document.addEventListener("securitypolicyviolation", (event) => console.error(`policy violation: ${event.violatedDirective} ${event.blockedURI}`));
"""

expect.set_options(timeout=PATIENCE * 1000)


@contextlib.contextmanager
def launched(program: str = CHROMIUM) -> Iterator[Browser]:
    with sync_playwright() as playwright:
        started = playwright.chromium.launch(executable_path=program, headless=True, args=ARGUMENTS, timeout=2 * PATIENCE * 1000)
        try:
            yield started
        finally:
            started.close()


def _origin(url: str) -> str:
    parts = urllib.parse.urlsplit(url.removeprefix("blob:"))
    return f"{parts.scheme}://{parts.netloc}"


def _serve_from(folder: pathlib.Path, context: BrowserContext, origin: str) -> None:
    headers: dict[str, str] = {}

    def serve(route: Route) -> None:
        if not headers:
            real = route.fetch(url=f"{origin}/ui/", headers={"accept": "text/html"}).headers
            headers.update({name: value for name, value in real.items() if name not in ("content-length", "content-encoding", "etag")})
        file = folder / (urllib.parse.urlsplit(route.request.url).path.removeprefix("/ui/") or "index.html")
        if file.is_file():
            route.fulfill(body=file.read_bytes(), headers={**headers, "content-type": TYPES[file.suffix]})
        else:
            route.fulfill(status=404)

    context.route(lambda url: url.startswith(f"{origin}/ui/") and not url.startswith(f"{origin}/ui/api/"), serve)


class Visitor:
    """The pages of one test. Each is like a browser of its own: they share no storage and no connections."""

    def __init__(self, chromium: Browser):
        self.chromium = chromium
        self.contexts: list[BrowserContext] = []
        self.problems: list[str] = []
        self.origins: set[str] = set()
        """Other consoles to which a test follows a link."""

    def open(self, url: str, *, width: int = 1280, height: int = 800, theme: str = "light", **options) -> Page:
        """`options` are those of Playwright's `new_context`."""
        origin = _origin(url)
        context = self.chromium.new_context(
            viewport={"width": width, "height": height}, color_scheme=theme, locale="en-US", reduced_motion="reduce", **options)
        self.contexts.append(context)
        context.set_default_timeout(PATIENCE * 1000)
        context.add_init_script(REPORT_VIOLATIONS)
        if folder := os.environ.get("CONSOLE_FILES"):
            _serve_from(pathlib.Path(folder).absolute(), context, origin)
        context.on("request", lambda request: self._note_request(request, origin))
        context.on("console", lambda message: self._note_message(message, origin))
        context.on("weberror", lambda error: self.problems.append(f"uncaught: {error.error.stack or error.error}"))
        context.on("dialog", self._note_dialog)
        page = context.new_page()
        page.goto(url)
        return page

    def _note_request(self, request: Request, origin: str) -> None:
        if _origin(request.url) not in {origin, *self.origins}:
            self.problems.append(f"request to another origin: {request.url}")

    def _note_message(self, message: ConsoleMessage, origin: str) -> None:
        # Chromium logs every call that fails. A refusal or a member that is down is an ordinary answer, which the page has to show.
        url = message.location["url"]
        is_failed_call = message.text.startswith("Failed to load resource") and url.startswith(f"{origin}/ui/api/")
        # It asks for the tab's icon when it likes, also after a test has stopped the server. An icon that the server lacks has another message.
        is_late_icon = message.text.startswith(NO_CONNECTION) and url == f"{origin}/ui/icon.svg"
        # Without TLS, only a loopback address gets a window of its own.
        is_plain_http = "Cross-Origin-Opener-Policy header has been ignored" in message.text
        if message.type == "error" and not is_failed_call and not is_late_icon and not is_plain_http:
            self.problems.append(f"console: {message.text} ({url})")

    def _note_dialog(self, dialog: Dialog) -> None:
        if dialog.type == "beforeunload":
            dialog.accept()
        else:
            self.problems.append(f"{dialog.type} dialog: {dialog.message}")
            dialog.dismiss()

    def close(self) -> None:
        """Fails if a page did what it must not."""
        for context in self.contexts:
            # Events arrive in order, so after this answer none is missing.
            for page in context.pages:
                page.evaluate("0")
                # Otherwise a handler that is under way fails when the context closes, and the next test gets its error.
                page.unroute_all(behavior="ignoreErrors")
            context.unroute_all(behavior="ignoreErrors")
        problems = list(self.problems)
        for context in self.contexts:
            context.close()
        self.contexts.clear()
        assert not problems, "\n".join(problems)


@pytest.fixture(scope="module")
def chromium(request: pytest.FixtureRequest) -> Iterator[Browser]:
    """A test file gets the whole browser if it sets `NEEDS_WHOLE_BROWSER`."""
    needs_whole_browser = getattr(request.module, "NEEDS_WHOLE_BROWSER", False)
    with launched(CHROMIUM if needs_whole_browser else HEADLESS_SHELL) as started:
        yield started


@pytest.fixture
def browser(chromium: Browser) -> Iterator[Visitor]:
    with contextlib.closing(Visitor(chromium)) as visitor:
        yield visitor
