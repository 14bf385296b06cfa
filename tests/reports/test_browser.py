"""The pages in a headless browser: the stepper steps, links work, nothing is complained about.

`make test-programs` installs Chromium; without it these tests are skipped.
"""

from __future__ import annotations

import json
from collections.abc import Iterator
from dataclasses import replace
from random import Random
from typing import Any

import pytest
from playwright.sync_api import expect

from quorate import api
from quorate.api.catalog.targets import find_target, with_settings
from quorate.checkers.code.histories import check_history
from quorate.checkers.code.stress.nemesis import InjectedFault
from quorate.checkers.code.stress.run import StressRunResult
from quorate.checkers.code.stress.schedule import ScheduledFault
from quorate.language.ir.nodes import Kind
from quorate.language.values.labels import Label
from quorate.reports import histories, timeline
from quorate.reports.contents import ReportedInstance
from quorate.reports.counterexample import run_of_nodes
from quorate.reports.html import render
from quorate.support.omissions import OmissionKind
from quorate.tests.api.test_figures import STALE_READ, climbed
from quorate.tests.checkers.code.histories.generated import history
from quorate.tests.cli.explore_server.serving import served
from quorate.tests.cli.specs import LOCK, edited, write
from quorate.tests.depth import by_depth
from quorate.tests.reports.chromium import CHROMIUM, launched
from quorate.tests.reports.pages import commit, contents, lock, pictured
from quorate.traces import Trace, TraceMeta

pytestmark = [
    pytest.mark.slow,
    pytest.mark.skipif(CHROMIUM is None, reason="no Chromium: see `make test-programs`"),
]

PATIENCE = 60_000  # milliseconds
STATE = ".state h5:visible"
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
    with launched() as one:
        yield one


@pytest.fixture(scope="module")
def tab(browser: Any) -> tuple[Any, list[str]]:
    """One tab for all tests, and its complaints. It may ask for nothing but its page."""
    one = browser.new_page()
    complaints = []
    one.set_default_timeout(PATIENCE)
    expect.set_options(timeout=PATIENCE)
    one.on("console", lambda message: complaints.append(message.text))
    one.on("pageerror", lambda error: complaints.append(str(error)))
    own = ("file:", "http://127.0.0.1:")
    one.on("request", lambda asked: asked.url.startswith(own) or complaints.append(asked.url))
    return one, complaints


@pytest.fixture
def page(tab: tuple[Any, list[str]]) -> Iterator[Any]:
    """The tab, empty and 1,280 pixels wide."""
    one, complaints = tab
    complaints.clear()
    one.set_viewport_size({"width": 1280, "height": 720})
    one.emulate_media(media="null", color_scheme="light")
    yield one
    one.goto("about:blank")
    assert complaints == []


CUT_OFF = """() => [...document.querySelectorAll("body *")].filter((one) => {
  const seen = one.checkVisibility() && one.clientWidth > 0 && !one.closest("svg, select");
  const text = [...one.childNodes].some((node) => node.nodeType === 3 && node.data.trim());
  const spills = text && one.scrollWidth > one.clientWidth + 1;
  return seen && (spills || one.getBoundingClientRect().right > innerWidth + 1);
}).map((one) => one.outerHTML.slice(0, 100))"""
"""The elements that reach beyond the window, or whose text is wider than they are."""


def shown(page: Any) -> str:
    """The heading of the state that is shown."""
    return str(page.locator(STATE).inner_text())


def test_the_stepper_steps(page: Any, address: str) -> None:
    page.goto(f"{address}#commit/C07")
    assert shown(page) == "0 Initial state"
    page.keyboard.press("End")
    assert shown(page) == "6 restart_node(participant1)"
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
    assert "forces a yes record" in page.locator(".state p.meaning").inner_text()
    assert "the messages in flight" in page.locator(".variables").inner_text()
    page.keyboard.press("End")
    page.keyboard.press("ArrowRight")  # there is no further one
    assert shown(page).startswith("6 ")


def test_a_step_shows_an_appended_element_and_the_state_the_list(page: Any, tmp_path) -> None:
    states = (((7,),), ((7, 8),), ((7, 8, 9),))
    trace = Trace(("log",), states, (Label("add", Kind.INTERNAL),) * 2, TraceMeta("any"))
    protocol = commit()
    case = replace(protocol.cases[0], shown=run_of_nodes(trace, ["system"], None))
    file = tmp_path / "report.html"
    file.write_text(render(contents(replace(protocol, cases=(case,)))), encoding="utf-8")
    page.goto(f"{file.as_uri()}{STEP}2")
    assert page.locator(".written p:visible").all_inner_texts() == ["log[1] 8", "log[2] 9"]
    assert page.locator(".variables td.changed").all_inner_texts() == ["[7, 8, 9]"]


def test_a_violation_opens_with_the_values_that_cause_it(page: Any, address: str) -> None:
    page.goto(f"{address}{STEP}6")
    marked = ["decisions[participant1]", "coordinator_decisions"]
    for place in ("[id='commit/C07'] > dl .why", ".state h5 + .why"):
        assert "false for participant1 because" in page.locator(f"{place} > b").inner_text()
        assert page.locator(f"{place} mark").all_inner_texts() == marked
    names = page.locator(".variables tbody th").all_inner_texts()
    assert names[:2] == ["decisions", "coordinator_decisions"]
    assert page.locator(".variables mark").all_inner_texts() == ["ABORT", "COMMIT"]
    page.keyboard.press("ArrowLeft")
    assert page.locator(".state .why, .state mark").count() == 0


def test_a_row_says_what_changed(page: Any, address: str) -> None:
    page.goto(f"{address}{STEP}2")
    rows = page.locator(".rows li:visible .what")
    assert "UNCERTAIN" in rows.nth(2).inner_text()
    assert "forces a yes record" not in rows.nth(2).inner_text()
    assert "VoteRequest" not in rows.nth(2).inner_text()  # The arrow has it.
    assert rows.nth(6).locator(".written b").first.inner_text() == "decisions[participant1]"


def test_the_design_stands_before_its_results(page: Any, address: str) -> None:
    page.goto(f"{address}#lock")
    assert page.locator("h2:visible").all_inner_texts() == [
        "How it works",
        "Claims",
        "Assumptions, and what goes wrong without each",
        "The code",
        "Not checked",
        "Details",
    ]
    assert not page.get_by_role("columnheader", name="Engine").is_visible()
    page.locator("#lock figcaption a").first.press("Enter")
    expect(page.get_by_role("columnheader", name="Engine")).to_be_visible()
    page.goto(f"{address}#commit")
    page.locator("#commit .glossary summary").press("Enter")
    assert "VoteReply(sender, vote)" in page.locator("#commit [data-of=messages]").inner_text()


@pytest.mark.parametrize("size", [(1280, 720), (390, 800)])
def test_the_first_screen_has_the_name_the_verdict_and_the_picture(
    page: Any, tmp_path: Any, size: tuple[int, int]
) -> None:
    file = tmp_path / "report.html"
    file.write_text(render(contents(pictured("two-phase-commit"))), encoding="utf-8")
    page.set_viewport_size({"width": size[0], "height": size[1]})
    page.goto(file.as_uri())
    for part in ("h1", ".origin", ".verdict", ".actors", ".arrow"):
        expect(page.locator(part).first).to_be_in_viewport(ratio=1)
    assert page.evaluate(CUT_OFF) == []
    lines = [line.bounding_box()["x"] for line in page.locator(".lifelines i").all()[:2]]
    arrow = page.locator(".arrow").first.bounding_box()
    assert [arrow["x"], arrow["x"] + arrow["width"]] == pytest.approx(lines, abs=2)


def test_a_long_doubt_leaves_the_picture_on_the_first_screen(page, tmp_path):
    protocol = pictured("two-phase-commit")
    doubt = OmissionKind.UNDECIDED_CLAIM.of(", ".join(f"claim{number}" for number in range(150)))
    job = protocol.cases[0].judged
    case = ReportedInstance(replace(job, further_doubts=(doubt,)))
    file = tmp_path / "report.html"
    file.write_text(render(contents(replace(protocol, cases=(case,)))), encoding="utf-8")
    page.set_viewport_size({"width": 390, "height": 800})
    page.goto(file.as_uri())
    expect(page.locator(".verdict")).to_contain_text("1 doubt remains")
    assert page.locator(".arrow").first.bounding_box()["y"] < 800
    text = page.locator(".doubts div")
    is_whole = "(node) => node.scrollHeight <= node.clientHeight + 1"
    page.emulate_media(media="print")
    assert text.evaluate(is_whole)
    page.emulate_media(media="screen")
    assert not text.evaluate(is_whole)
    text.click()
    assert text.evaluate(is_whole)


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
    run = page.locator(".run:visible")
    assert run.locator(".process").all_inner_texts()[:2] == ["coordinator", "participant1"]
    assert run.locator(".deliver .message").count() == 2
    assert run.locator(".label").all_inner_texts() == ["VoteRequest", "VoteReply(vote=YES)"]
    assert run.locator(".here .crash").count() == 1
    assert run.locator(".life.down").count() == 2


@pytest.mark.parametrize("width", [1280, 390])
def test_nothing_is_cut_off(page: Any, address: str, width: int) -> None:
    page.set_viewport_size({"width": width, "height": 800})
    page.goto(address)
    page.evaluate("document.querySelectorAll('details').forEach((one) => (one.open = true))")
    for place in ("#overview", "#lock/stolen", f"{STEP}2"):
        page.evaluate("(place) => { location.hash = place; follow(); }", place)
        assert page.evaluate(CUT_OFF) == []
    page.evaluate("document.querySelector('.label').style.cssText = 'white-space:pre;width:2em'")
    assert len(page.evaluate(CUT_OFF)) == 1


@pytest.mark.parametrize("width", [1280, 390])
def test_a_divergence_stands_once_and_fits(page: Any, address: str, width: int) -> None:
    page.set_viewport_size({"width": width, "height": 800})
    page.goto(address)
    step = page.locator("[id='commit/C07'] > .parting").get_attribute("data-step")
    long = "(one) => (one.textContent = 'RequestVoteReply(sender=server1,'.repeat(2))"
    page.locator("[id='commit/C07'] > .parting td code").first.evaluate(long)
    for _ in range(2):
        page.evaluate("(place) => { location.hash = place; follow(); }", f"{STEP}{step}")
    assert page.locator(".parting:visible").count() == 1
    assert page.evaluate(CUT_OFF) == []


def test_links_lead_to_what_they_name(page: Any, address: str) -> None:
    page.goto(address)
    headings = page.locator("h1:visible")
    assert headings.all_inner_texts() == ["2 designs"]
    page.get_by_role("link", name="A lock").click()
    expect(headings).to_have_text(["A lock"])
    page.get_by_role("link", name="step 2").first.click()
    expect(page.locator(STATE)).to_have_text("2 take(client1)")
    page.locator(".rows li:visible a").nth(1).click()
    expect(page.locator(STATE)).to_have_text("1 take(client2)")
    page.go_back()
    expect(page.locator(STATE)).to_have_text("2 take(client1)")


def test_keys_are_explained_and_colours_can_be_chosen(page: Any, address: str) -> None:
    page.goto(address)
    paper = "getComputedStyle(document.body).backgroundColor"
    light = page.evaluate(paper)
    page.get_by_label("Colours").select_option("dark")
    assert page.evaluate(paper) != light
    page.get_by_role("heading", name="2 designs").click()
    page.keyboard.press("?")
    assert page.get_by_role("dialog").is_visible()
    page.keyboard.press("Escape")
    assert page.get_by_role("dialog").count() == 0


def test_paper_has_every_counterexample_with_its_changes(page: Any, address: str) -> None:
    page.goto(f"{address}#lock")
    assert page.pdf().startswith(b"%PDF")
    page.emulate_media(media="print")
    assert page.locator(".run:visible").count() == 2
    assert page.locator(".toolbar:visible, .state:visible").count() == 0
    assert page.locator(".written ins:visible", has_text="UNCERTAIN").count() == 1
    assert page.locator("h1:visible").count() == 3
    page.set_viewport_size({"width": 688, "height": 800})  # of A4, within the margins
    assert page.evaluate(CUT_OFF) == []


def test_a_spec_is_explored_by_keyboard_and_reloads(page: Any, tmp_path: Any) -> None:
    file = write(tmp_path, "lock.py", edited(LOCK, ("gives the lock back", "<img src=x> leaves")))
    state = page.locator(STATE)
    ready = page.locator(".moves:not([aria-busy])")
    with served(f"{file}:Lock", tmp_path / "traces") as server:
        page.goto(server.url)
        expect(ready).to_contain_text("All 3 states")
        page.keyboard.press("2")
        expect(state).to_have_text("1 take(client2)")
        expect(ready.locator(".choices")).to_contain_text("<img src=x> leaves")
        expect(ready.locator(".forbidden").first).to_contain_text("not any(self.holds[c]")
        page.keyboard.press("ArrowLeft")
        expect(ready.locator(".choices a")).to_have_count(2)
        for key in ("n", "ArrowDown", "ArrowUp", "Enter"):
            page.keyboard.press(key)
        expect(state).to_have_text("1 take(client1)")
        page.reload()
        expect(state).to_have_text("1 take(client1)")

        write(tmp_path, "lock.py", edited(LOCK, ("def take", "def take(")))
        expect(page.get_by_role("alert")).to_contain_text("lock.py")
        write(tmp_path, "lock.py", edited(LOCK, ("self.steal or", "self.limit > 0 or")))
        expect(ready.locator(".choices")).to_contain_text("violates exclusive")

        page.keyboard.press("/")
        page.keyboard.type("holds[client1] and holds[client2]\n")
        expect(page.locator("#told")).to_have_text("The shortest way there takes 1 step.")
        expect(state).to_have_text("2 take(client2)")
        expect(page.locator(".state .why")).to_contain_text("false for client1, client2 because")
        expect(page.locator(".variables mark")).to_have_text(["True", "True"])
        page.keyboard.press("s")
        page.keyboard.type("both\n")
        expect(page.locator("#told")).to_contain_text("Saved as")
        assert [one.name for one in (tmp_path / "traces").iterdir()] == ["both.itf.json"]
        page.set_viewport_size({"width": 390, "height": 800})
        assert page.evaluate(CUT_OFF) == []
        page.goto("about:blank")


def test_the_page_works_without_scripts(browser: Any, address: str) -> None:
    context = browser.new_context(java_script_enabled=False)
    tab = context.new_page()
    tab.goto(address)
    assert tab.locator("table.steps:visible").count() == 2
    context.close()


@pytest.fixture(scope="module")
def packed_address(tmp_path_factory: pytest.TempPathFactory) -> str:
    """The page with two protocols, as if it were large."""
    folder = tmp_path_factory.mktemp("packed")
    page = folder / "report.html"
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr("quorate.reports.html.LARGE", 0)
        page.write_text(render(contents(lock(folder), commit())), encoding="utf-8")
    return page.as_uri()


def test_a_compressed_page_shows_the_same(page: Any, address: str, packed_address: str) -> None:
    texts = []
    for own in (address, packed_address):
        page.goto(f"{own}#commit/C07")
        expect(page.locator(STATE)).to_have_text("0 Initial state")
        page.keyboard.press("End")
        assert shown(page) == "6 restart_node(participant1)"
        texts.append(page.locator("#commit").text_content())
        expect(page.get_by_text("This report is large")).to_have_count(0)
    assert texts[0] == texts[1]


@pytest.mark.parametrize("has_scripts", [False, True], ids=["no scripts", "old browser"])
def test_a_compressed_page_says_that_it_needs_scripts(
    browser: Any, packed_address: str, has_scripts: bool
) -> None:
    context = browser.new_context(java_script_enabled=has_scripts)
    context.add_init_script("delete window.DecompressionStream")
    tab = context.new_page()
    tab.goto(packed_address)
    text = tab.locator("main").inner_text()
    assert "Nothing wrong was found" in text
    assert "only a recent browser that runs scripts shows it" in text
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


def test_the_labels_of_a_conflict_are_drawn_in_full(page: Any, tmp_path: Any) -> None:
    steps = [["w", f"a key with the number {n}", 1] for n in range(12)]
    events = [
        {"process": 0, "type": kind, "f": "txn", "value": value, "node": "n2"}
        for value in (steps, steps, [["r", steps[0][1], None]])
        for kind in ("invoke", "ok")
    ]
    file = tmp_path / "history.html"
    file.write_text(histories.render([histories.drawing(check_history(events, "key-value"))]))
    page.goto(file.as_uri())
    drawn = page.evaluate(
        """() => {
            const texts = [];
            CanvasRenderingContext2D.prototype.fillText = (text) => texts.push(text);
            draw();
            return texts.join("");
        }"""
    )
    assert all(word in drawn for word in ("via n2", *(key for _, key, _ in steps)))
    assert "…" not in drawn


def test_a_fault_run_is_drawn_by_time(page: Any, tmp_path: Any) -> None:
    lines = [
        {"process": 0, "type": kind, "f": "write", "value": 1, "time": time}
        for kind, time in (("invoke", 1.0), ("ok", 3.0))
    ]
    (file := tmp_path / "history.jsonl").write_text("".join(f"{json.dumps(x)}\n" for x in lines))
    target = with_settings(find_target("raft", None, None), ["nodes=1"], ())
    (node,) = target.nodes
    fault = InjectedFault(ScheduledFault(1, "<img src=x>", 1, 1, (node,)), 1, 2)
    usage = [(1, [(9, 0)]), (2, [(None, 1)])]
    exits = [(1, "n1", "with <img src=x>")]
    judged = check_history(file, "register")
    run = StressRunResult(tmp_path, judged, injected=[fault], exits=exits, usage=usage)
    drawn = timeline.timeline("a run", run, target)
    (tmp_path / "run.html").write_text(timeline.page([drawn], run.omissions))
    page.goto((tmp_path / "run.html").as_uri())
    doubts = page.locator("#headline + #doubts").inner_text()
    assert "doubt: n1 ended by itself 1 time, first with <img src=x>" in doubts
    assert page.evaluate("whole.operations[0].slice(0, 2)") == [1000, 3000]
    page.locator("#chart").hover(position={"x": page.evaluate("chart.clientWidth / 2"), "y": 22})
    assert page.locator("#detail").inner_text() == f"fault 1: <img src=x> {node}, 1.00 to 2.00 s"
    picture = page.evaluate("chart.toDataURL()")
    page.locator("#closer").click()
    assert page.evaluate("chart.toDataURL()") != picture


def test_results_in_a_notebook_step_apart_and_leave_it_alone(page: Any, tmp_path: Any) -> None:
    results = [climbed(tmp_path, 20), climbed(tmp_path), api.histories(STALE_READ, "register")]
    notebook = tmp_path / "notebook.html"
    outputs = "".join(result._repr_html_() for result in results)
    notebook.write_text(f'<!doctype html><meta charset="utf-8">{outputs}', encoding="utf-8")
    page.set_viewport_size({"width": 900, "height": 720})
    page.goto(notebook.as_uri())
    first, second, third = (frame.content_frame for frame in page.locator("iframe").all())
    first.locator(".rows > li > a").nth(1).click()
    expect(first.locator("output")).to_have_text("step 1 of 20")
    page.keyboard.press("End")
    expect(first.locator("output")).to_have_text("step 20 of 20")
    expect(first.locator(".rows > .here")).to_be_in_viewport()
    expect(second.locator("output")).to_have_text("step 2 of 2")
    expect(third.locator("#conflict")).to_contain_text("read")
    assert (page.url, page.evaluate("scrollY")) == (notebook.as_uri(), 0)
