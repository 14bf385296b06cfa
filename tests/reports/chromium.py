"""A headless Chromium that stays off the network. As a program, it takes the manual's picture."""

from __future__ import annotations

import contextlib
import shutil
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from playwright.sync_api import sync_playwright

from quorate.checkers.specs.stepping.navigator import NamedPath
from quorate.reports.exploring import address
from quorate.tests.cli.explore_server.serving import served

CHROMIUM = next(filter(None, map(shutil.which, ("chromium", "chromium-browser", "chrome"))), None)
_QUIET = [
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-gpu",
    "--disable-quic",
    "--disable-sync",
    "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
    "--no-first-run",
]
_STEPS = (
    "request_commit()",
    "vote_yes(VoteRequest(to=participant1))",
    "vote_yes(VoteRequest(to=participant2))",
    "receive_vote(VoteReply(sender=participant1, vote=YES))",
)


@contextlib.contextmanager
def launched() -> Iterator[Any]:
    with sync_playwright() as driver:
        browser = driver.chromium.launch(executable_path=CHROMIUM, args=_QUIET)
        yield browser
        browser.close()


def take_picture(file: str) -> None:
    with (
        tempfile.TemporaryDirectory() as folder,
        served("two-phase-commit-system", Path(folder), "participants=2") as server,
        launched() as browser,
    ):
        page = browser.new_page(viewport={"width": 1200, "height": 700})
        page.goto(server.url + address("", NamedPath(0, _STEPS), len(_STEPS)))
        page.wait_for_selector(".choices a", timeout=120_000)
        page.screenshot(path=file)


if __name__ == "__main__":
    take_picture(sys.argv[1])
