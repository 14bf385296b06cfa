"""Headless browsers that stay off the network. As a program, it takes the manual's pictures.

Playwright drives both as the system has installed them: Chromium by its own protocol, and Firefox
by WebDriver BiDi. Each gets a profile that is thrown away.
"""

from __future__ import annotations

import contextlib
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from playwright.sync_api import sync_playwright

from quorate.checkers.specs.stepping.navigator import NamedPath
from quorate.reports.exploring import address
from quorate.tests.cli.explore_server.serving import served

CHROMIUM = "Chromium"
FIREFOX = "Firefox"
_PROGRAMS = {
    CHROMIUM: ("chromium", "chromium-browser", "chrome"),
    FIREFOX: ("firefox-esr", "firefox"),
}
_QUIET_CHROMIUM = [
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-gpu",
    "--disable-quic",
    "--disable-sync",
    "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
    "--no-first-run",
]
_QUIET_FIREFOX: dict[str, str | float | bool] = {
    "app.normandy.enabled": False,
    "app.update.disabledForTesting": True,
    "browser.region.network.url": "",
    "browser.safebrowsing.downloads.enabled": False,
    "browser.safebrowsing.malware.enabled": False,
    "browser.safebrowsing.phishing.enabled": False,
    "datareporting.healthreport.uploadEnabled": False,
    "datareporting.policy.dataSubmissionEnabled": False,
    "dom.push.connection.enabled": False,
    "extensions.update.enabled": False,
    "media.gmp-manager.updateEnabled": False,
    "network.captive-portal-service.enabled": False,
    "network.connectivity-service.enabled": False,
    "network.dns.disabled": True,  # It also stops the services that this list does not know.
    "network.trr.mode": 5,  # no DNS over HTTPS
    "toolkit.telemetry.enabled": False,
}
_STEPS = (
    "request_commit()",
    "vote_yes(VoteRequest(to=participant1))",
    "vote_yes(VoteRequest(to=participant2))",
    "receive_vote(VoteReply(sender=participant1, vote=YES))",
)


def program_of(name: str) -> str | None:
    """The file of a browser, if it is installed."""
    return next(filter(None, map(shutil.which, _PROGRAMS[name])), None)


@contextlib.contextmanager
def launched(name: str = CHROMIUM) -> Iterator[Any]:
    program = program_of(name)
    with sync_playwright() as driver:
        if name == FIREFOX:
            browser = driver.firefox.launch(
                channel="moz-firefox", executable_path=program, firefox_user_prefs=_QUIET_FIREFOX
            )
        else:
            browser = driver.chromium.launch(executable_path=program, args=_QUIET_CHROMIUM)
        yield browser
        browser.close()


def picture_of_stepper(file: Path) -> None:
    with (
        tempfile.TemporaryDirectory() as folder,
        served("two-phase-commit-system", Path(folder), "participants=2") as server,
        launched() as browser,
    ):
        page = browser.new_page(viewport={"width": 1200, "height": 700})
        page.goto(server.url + address("", NamedPath(0, _STEPS), len(_STEPS)))
        page.wait_for_selector(".choices a", timeout=120_000)
        page.screenshot(path=file)


def picture_of_report(file: Path) -> None:
    """The first screen of the report on the project of `quorate init`."""
    quorate = str(Path(sys.executable).with_name("quorate"))
    git = "git", "-c", "user.name=Quorate", "-c", "user.email=quorate@example.org"
    with tempfile.TemporaryDirectory() as folder:
        for command in (
            [quorate, "init"],
            [*git, "init", "--quiet"],
            [*git, "add", "."],
            [*git, "commit", "--quiet", "--message", "Elect a leader"],
            [quorate, "report", "--workers", "1"],
        ):
            subprocess.run(command, cwd=folder, check=True)
        with launched() as browser:
            page = browser.new_page(viewport={"width": 1000, "height": 700})
            page.goto(Path(folder, "quorate-report.html").as_uri())
            diagram = page.locator("figure.sequence").bounding_box()
            height = diagram["y"] + diagram["height"] + 8
            clip = {"x": 0, "y": 0, "width": 1000, "height": height}
            page.screenshot(path=file, clip=clip, full_page=True)


if __name__ == "__main__":
    PICTURES = {"stepper": picture_of_stepper, "report": picture_of_report}
    for name in sys.argv[1:]:
        PICTURES[Path(name).stem](Path(name))
