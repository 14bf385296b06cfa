"""The page in a headless browser: the stepper steps, links work, nothing is complained about.

`make browser-test` installs what this needs and runs it; without Chromium it is skipped.
"""

from __future__ import annotations

import shutil
from collections.abc import Iterator
from random import Random
from typing import Any

import pytest

from quorate.checkers.histories import check_history
from quorate.reports import histories
from quorate.reports.html import render
from quorate.tests.checkers.histories.generated import history
from quorate.tests.depth import by_depth
from quorate.tests.reports.pages import commit, contents, lock

browsers = pytest.importorskip(
    "playwright.sync_api", reason="no playwright: `make browser-test` installs it"
)
CHROMIUM = next(filter(None, map(shutil.which, ("chromium", "chromium-browser", "chrome"))), None)
pytestmark = pytest.mark.skipif(CHROMIUM is None, reason="no Chromium: apt-get install chromium")

STEP = "#commit/C07/step-"


@pytest.fixture(scope="module")
def address(tmp_path_factory: pytest.TempPathFactory) -> str:
    """A page with two protocols."""
    folder = tmp_path_factory.mktemp("page")
    page = folder / "report.html"
    page.write_text(render(contents(lock(folder), commit())), encoding="utf-8")
    return page.as_uri()


@pytest.fixture(scope="module")
def browser() -> Iterator[Any]:
    """A browser without a window."""
    with browsers.sync_playwright() as driver:
        # The sandbox wants a user that is not root, which CI often is; the page is our own.
        launched = driver.chromium.launch(executable_path=CHROMIUM, args=["--no-sandbox"])
        yield launched
        launched.close()


@pytest.fixture
def page(browser: Any) -> Iterator[Any]:
    """A tab that may not complain, nor ask for anything but the page."""
    tab = browser.new_page()
    complaints: list[str] = []
    tab.on("console", lambda message: complaints.append(message.text))
    tab.on("pageerror", lambda error: complaints.append(str(error)))
    tab.route(lambda url: not url.startswith("file:"), lambda route: complaints.append(str(route)))
    yield tab
    tab.close()
    assert complaints == []


def shown(page: Any) -> str:
    """The heading of the state that is shown."""
    return str(page.locator(".state h5:visible").inner_text())


def test_the_stepper_steps(page: Any, address: str) -> None:
    page.goto(f"{address}#commit/C07")
    assert shown(page) == "6 restart_node(participant1)"  # the end, where it goes wrong
    assert "violated now" in page.locator(".truths .broken").inner_text()
    page.keyboard.press("Home")
    assert shown(page) == "0 Initial state"
    page.keyboard.press("ArrowRight")
    page.get_by_role("button", name="Next step").click()
    assert shown(page).startswith("2 vote_yes(")
    assert page.evaluate("location.hash") == f"{STEP}2"
    row = page.locator(".state tr", has=page.get_by_role("rowheader", name="state", exact=True))
    assert row.locator("del").inner_text() == "WORKING"
    assert row.locator("ins").inner_text() == "UNCERTAIN"
    page.keyboard.press("End")
    page.keyboard.press("ArrowRight")  # there is no further one
    assert shown(page).startswith("6 ")


def test_the_code_stands_beside_the_spec(page: Any, address: str) -> None:
    page.goto(f"{address}{STEP}2")
    rows = page.locator(".rows li:visible")
    assert rows.nth(1).locator(".same").count() == 2
    assert rows.nth(2).locator(".parts").count() == 1
    assert rows.nth(3).locator(".same").count() == 1  # the flawed code goes on
    parting = page.locator(".state .parting").inner_text()
    assert "log[participant1]" in parting
    assert "NONE" in parting


def test_a_diagram_shows_messages_and_crashes(page: Any, address: str) -> None:
    page.goto(f"{address}{STEP}5")
    lanes = page.locator("svg.lanes:visible")
    assert lanes.locator(".event.deliver .message").count() == 2
    assert lanes.locator(".event.crash.here").count() == 1
    assert lanes.locator(".life.down").count() == 1


def test_links_lead_to_what_they_name(page: Any, address: str) -> None:
    page.goto(address)
    headings = page.locator("h2:visible")
    assert headings.all_inner_texts() == ["Overview"]
    page.get_by_role("navigation").get_by_role("link", name="lock").click()
    assert headings.all_inner_texts() == ["A lock"]
    page.get_by_role("link", name="step 2").first.click()
    assert shown(page) == "2 take(client1)"
    page.locator(".rows li:visible a").nth(1).click()
    assert shown(page) == "1 take(client2)"
    page.go_back()
    assert shown(page) == "2 take(client1)"


def test_keys_are_explained_and_colours_can_be_chosen(page: Any, address: str) -> None:
    page.emulate_media(color_scheme="light")
    page.goto(address)
    paper = "getComputedStyle(document.body).backgroundColor"
    light = page.evaluate(paper)
    page.get_by_label("Colours").select_option("dark")
    assert page.evaluate(paper) != light
    page.get_by_role("heading", name="Overview").click()
    page.keyboard.press("?")
    assert page.get_by_role("dialog").is_visible()
    page.keyboard.press("Escape")
    assert page.get_by_role("dialog").count() == 0


def test_paper_has_every_counterexample_as_a_table(page: Any, address: str) -> None:
    page.goto(f"{address}#lock")
    page.emulate_media(media="print")
    assert page.locator("table.steps:visible").count() == 2
    assert page.locator(".stepper:visible").count() == 0
    assert page.locator("h2:visible").count() == 3


def test_the_page_works_without_scripts(browser: Any, address: str) -> None:
    context = browser.new_context(java_script_enabled=False)
    tab = context.new_page()
    tab.goto(address)
    assert tab.locator("table.steps:visible").count() == 2
    context.close()


def test_a_long_history_can_be_searched_and_its_text_stays_text(page: Any, tmp_path: Any) -> None:
    events = history(Random(0), "register", by_depth(5000, 100_000), 30)
    nasty = {"process": "<img src=x>", "f": "read", "value": "</script><b>"}
    events += [nasty | {"type": "invoke"}, nasty | {"type": "ok"}]
    file = tmp_path / "history.html"
    file.write_text(histories.render([histories.drawing(check_history(events, "register"))]))
    page.goto(file.as_uri())
    assert "not linearizable" in page.locator("h1").inner_text()
    page.locator("#conflict button").click()
    assert '<img src=x>: read() → "</script><b>"' in page.locator("#detail").inner_text()
    picture = page.evaluate("canvas.toDataURL()")
    page.locator("#all").click()
    assert page.evaluate("canvas.toDataURL()") != picture
    page.locator("#find").fill("write(77")
    page.locator("#find").press("Enter")
    assert "write(77" in page.locator("#detail").inner_text()


def test_a_crowded_history_opens_with_its_conflict_in_view(page: Any, tmp_path: Any) -> None:
    calls = [(0, "write", 1), (1, "write", 2), *((n % 30, "read", 2) for n in range(300))]
    events = [
        {"process": process, "type": kind, "f": f, "value": value}
        for process, f, value in [*calls, (29, "read", 1)]
        for kind in ("invoke", "ok")
    ]
    file = tmp_path / "history.html"
    file.write_text(histories.render([histories.drawing(check_history(events, "register"))]))
    page.goto(file.as_uri())
    assert "operations cannot be ordered" in page.locator("#caption").inner_text()
    assert page.evaluate("lanes < 5 && conflict.every((x) => x[0] > left && x[1] < left + span)")
    page.locator("#find").fill(str(len(events)))  # the line of an answer
    page.locator("#find").press("Enter")
    assert "lines 605-606, process 29" in page.locator("#detail").inner_text()
    assert not page.locator("#only").is_checked()
