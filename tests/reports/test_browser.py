"""The pages in a headless browser: the stepper steps, links work, nothing is complained about.

Each test runs in Chromium and in Firefox, which `make test-programs` installs. Clicks are those of
the browser's mouse, and not events that a script makes up.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from random import Random
from typing import Any

import pytest
from playwright.sync_api import expect

from quorate import api
from quorate.api.catalog.built_in import CORPUS
from quorate.api.catalog.targets import find_target, with_settings
from quorate.api.running import replay
from quorate.checkers.code.histories import check_history
from quorate.checkers.code.stress.nemesis import InjectedFault
from quorate.checkers.code.stress.run import StressRunResult
from quorate.checkers.code.stress.schedule import ScheduledFault
from quorate.checkers.result import Verdict
from quorate.language.ir.nodes import Kind
from quorate.language.values.labels import Label
from quorate.reports import histories, timeline
from quorate.reports.contents import ProtocolReport, ReportedInstance
from quorate.reports.counterexample import CounterexampleView, counterexample, run_of_nodes
from quorate.reports.html import render
from quorate.reports.judged import PropertySource
from quorate.support.omissions import OmissionKind
from quorate.tests.api.test_figures import STALE_READ, climbed
from quorate.tests.checkers.code.histories.generated import history
from quorate.tests.cli.explore_server.serving import STORE, served
from quorate.tests.cli.specs import ADAPTER, LOCK, edited, write
from quorate.tests.depth import by_depth
from quorate.tests.reports.browsers import CHROMIUM, FIREFOX, launched, program_of
from quorate.tests.reports.pages import commit, contents, job_result, lock, pictured
from quorate.traces import Trace, TraceMeta

pytestmark = pytest.mark.slow
only_chromium = pytest.mark.parametrize("browser", [CHROMIUM], indirect=True, scope="module")
"""In Firefox, Playwright can neither apply the styles for print nor switch scripts off."""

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


@pytest.fixture(scope="module", params=[CHROMIUM, FIREFOX])
def browser(request: pytest.FixtureRequest) -> Iterator[Any]:
    """A browser without a window."""
    if program_of(request.param) is None:
        pytest.skip(f"no {request.param}: see `make test-programs`")
    with launched(request.param) as one:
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


def go_to(page: Any, place: str) -> None:
    """Change the address, and wait until the page has followed it."""
    page.evaluate(
        """(place) => location.hash === place || new Promise((done) => {
          addEventListener("hashchange", () => done(), { once: true });
          location.hash = place;
        })""",
        place,
    )


def go_back(page: Any) -> None:
    """Playwright's own `go_back` waits in vain in Firefox if only the fragment changes."""
    page.evaluate(
        """() => new Promise((done) => {
          addEventListener("hashchange", () => requestAnimationFrame(() => done()), { once: true });
          history.back();
        })"""
    )


def opened(page: Any, folder: Path, *protocols: ProtocolReport, place: str = "") -> None:
    """Show a report in a window of a small laptop."""
    file = folder / "report.html"
    file.write_text(render(contents(*protocols)), encoding="utf-8")
    page.set_viewport_size({"width": 1280, "height": 800})
    page.goto(file.as_uri() + place)


def with_run(shown: CounterexampleView) -> ProtocolReport:
    """The protocol `commit` with another counterexample."""
    protocol = commit()
    return replace(protocol, cases=(replace(protocol.cases[0], shown=shown),))


def run_of(*steps: tuple[str, Kind]) -> CounterexampleView:
    """A run of one server, which counts its steps."""
    labels = tuple(Label(name, kind, (("node", "server"),)) for name, kind in steps)
    states = tuple((number,) for number in range(len(steps) + 1))
    return run_of_nodes(Trace(("count",), states, labels, TraceMeta("any")), ["server"], None)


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


def test_the_claims_stand_first_and_the_contents_lead_to_each_part(page: Any, address: str) -> None:
    page.goto(f"{address}#lock")
    assert page.locator("h2:visible").all_inner_texts() == [
        "Claims",
        "How it works",
        "Assumptions, and what goes wrong without each",
        "The code",
        "Not checked",
        "Details",
    ]
    links = page.locator("#lock .contents a").all()
    places = [link.get_attribute("href")[1:] for link in links]
    assert {one.get_attribute("id") for one in page.locator("h2:visible").all()} <= set(places)
    for link, place in zip(links, places, strict=True):
        link.click()
        expect(page.locator(f"[id='{place}']")).to_be_in_viewport()
    go_to(page, "#commit")
    page.locator("#commit .glossary summary").click()
    assert "VoteReply(sender, vote)" in page.locator("#commit [data-of=messages]").inner_text()


def test_a_link_opens_its_fold_each_time(page: Any, address: str) -> None:
    page.goto(f"{address}#lock")
    table = page.get_by_role("columnheader", name="Engine")
    for _ in range(2):
        expect(table).to_be_hidden()
        page.locator("a[href='#lock/instances']").click()
        expect(table).to_be_visible()
        page.locator("[id='lock/instances'] > summary").click()


def test_many_claims_and_problems_leave_each_verdict_on_the_first_screen(page, tmp_path) -> None:
    answers = {f"claim_{number}": "holds" if number % 3 else "violated" for number in range(30)}
    claims = tuple(PropertySource(name, "always", "It is true.", "", 0) for name in answers)
    job = replace(job_result("many", "small", Verdict.VIOLATED, answers), claims=claims)
    broken = (ReportedInstance(replace(job, surprises=(f"{n}",))) for n in range(10))
    opened(page, tmp_path, ProtocolReport("many", "Many", "", (), tuple(broken)))
    assert page.locator(".problems li").count() == 10
    for verdict in ("holds", "violated"):
        group = page.locator(f".tally [data-verdict={verdict}]")
        expect(group).to_be_in_viewport(ratio=1)
        named = re.findall(r"claim_\d+", group.inner_text())
        assert named == [name for name in answers if answers[name] == verdict]


def test_the_next_button_stays_under_the_mouse(page: Any, tmp_path: Path) -> None:
    opened(page, tmp_path, with_run(run_of(*[("add", Kind.INTERNAL)] * 24)))
    page.locator(".flaws a").first.click()
    expect(page.locator("output")).to_have_text("step 0 of 24")
    box = page.get_by_role("button", name="Next step").bounding_box()
    for number in range(1, 25):
        page.mouse.click(box["x"] + 3, box["y"] + 3)
        assert page.locator("output").inner_text() == f"step {number} of 24"
    expect(page.locator(".rows .here")).to_be_in_viewport()

    page.keyboard.press("Home")
    page.evaluate(
        "scrollBy(0, document.querySelector('.stepping').getBoundingClientRect().y - 600)"
    )
    box = page.get_by_role("button", name="Next step").bounding_box()
    for _ in range(8):
        page.mouse.click(box["x"] + 3, box["y"] + 3)
    assert page.locator("output").inner_text() == "step 8 of 24"


def test_a_link_of_the_index_opens_the_run_in_its_design(page: Any, tmp_path: Path) -> None:
    steals = ADAPTER.replace('"steal" in flaws', "True")
    opened(page, tmp_path, lock(tmp_path, code=steals), commit())
    page.locator("#overview .problems a").first.click()
    expect(page.locator("[id='lock/stolen'] .toolbar")).to_be_in_viewport()
    assert page.evaluate("location.hash") == "#lock/stolen"


def test_the_browser_goes_back_to_where_the_reader_was(page: Any, address: str) -> None:
    page.goto(f"{address}#lock")
    link = page.locator("#lock .flaws a").first
    link.scroll_into_view_if_needed()
    before = page.evaluate("scrollY")
    link.click()
    expect(page.locator(STATE)).to_be_in_viewport()
    go_back(page)
    assert page.evaluate("scrollY") == pytest.approx(before, abs=1)
    assert before > 0


def test_a_process_that_takes_a_step_is_up_again(page: Any, tmp_path: Path) -> None:
    run = run_of(("reboot", Kind.CRASH), ("stand", Kind.INTERNAL), ("lead", Kind.INTERNAL))
    opened(page, tmp_path, with_run(run), place="#commit/C07")
    rows = page.locator(".rows > li").all()
    assert [row.locator(".life.down").count() for row in rows] == [0, 1, 1, 0]
    expect(page.locator(".legend")).to_contain_text("✕")


def test_a_state_from_which_a_goal_is_out_of_reach_is_marked(page: Any, tmp_path: Path) -> None:
    (path,) = (CORPUS / "two-phase-commit-system").glob("*blocking*")
    loaded = replay.load(path)
    opened(page, tmp_path, with_run(counterexample(loaded.trace, loaded.instance, {})))
    page.locator(".flaws a").first.click()
    rows = page.locator(".rows > li")
    rows.nth(-2).click()
    expect(page.locator(STATE)).not_to_contain_text("Initial")
    assert page.locator(".truths .broken").count() == 0
    page.get_by_role("button", name="Last state").click()
    assert page.locator(".truths .broken .name").all_inner_texts() == ["non-blocking"]
    assert rows.last.locator(".bad").count() == page.locator(".rows .bad").count() == 1


def test_no_variable_stands_under_a_node_that_it_is_not_of(page: Any, address: str) -> None:
    page.goto(f"{address}{STEP}2")
    tables = page.locator(".variables table")
    assert tables.count() > 1
    assert all(table.locator("thead").count() == 1 for table in tables.all()[1:])
    own = tables.filter(has=page.get_by_role("rowheader", name="coordinator", exact=True))
    assert own.count() == 1
    assert own.get_by_role("columnheader", name="participant1").count() == 0


def test_names_errors_and_commands_keep_their_form(page: Any, tmp_path: Path) -> None:
    names = ("two-participants-with-many-crashes-WWWW", "one")
    jobs = [job_result("any", name, Verdict.HOLDS, {"safe": "holds"}) for name in names]
    jobs.append(replace(jobs[0], instance="typo", problem="error\n1 | x = (\n  |     ^"))
    protocol = ProtocolReport("any", "", "", (), tuple(map(ReportedInstance, jobs)))
    protocol = replace(protocol, about=(f"`quorate check{' --time-limit 300' * 40}`",))
    opened(page, tmp_path, protocol, place="#any/instances")
    chart = page.locator(".chart").bounding_box()
    for label in page.locator(".chart text").all():
        box = label.bounding_box()
        assert chart["x"] - 2 <= box["x"] < box["x"] + box["width"] <= chart["x"] + chart["width"]
    font = "(node) => getComputedStyle(node).fontFamily"
    assert "monospace" in page.locator(".problems").get_by_text("x = (").evaluate(font)
    lines = "(nodes) => nodes.map((node) => node.getClientRects().length)"
    assert set(page.locator("section .command span").evaluate_all(lines)) == {1}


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


@only_chromium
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
        go_to(page, place)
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
    go_to(page, f"{STEP}{step}")
    page.locator(".rows .here > a").click()  # The same step is shown a second time.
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
    go_back(page)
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


@only_chromium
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


def test_paths_that_were_left_read_differently_and_outlast_a_reload(page, tmp_path) -> None:
    write(tmp_path, "Store.cfg", "INIT Init NEXT Next")
    choices = page.locator(".moves:not([aria-busy]) .choices a")
    left = page.locator("#branches a")
    with served(str(write(tmp_path, "Store.tla", STORE)), tmp_path / "traces") as server:
        page.goto(server.url)
        for value in "123":
            choices.filter(has=page.locator("ins", has_text=value)).click()
            expect(page.locator(".variables ins")).to_have_text(value)
            page.get_by_role("button", name="Previous step").click()
            expect(choices.locator("del")).to_have_text(["0"] * 3)
        page.reload()
        page.locator("#branches summary").click()
        assert len(set(left.all_inner_texts())) == 2
        left.last.click()
        expect(page.locator(".variables ins")).to_have_text("1")
        page.goto("about:blank")


@only_chromium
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


@only_chromium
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
    row = first.locator(".rows > li > a").nth(1).bounding_box()
    page.mouse.click(row["x"] + 5, row["y"] + 5)  # In Firefox, a locator's own click scrolls.
    expect(first.locator("output")).to_have_text("step 1 of 20")
    page.keyboard.press("End")
    expect(first.locator("output")).to_have_text("step 20 of 20")
    expect(first.locator(".rows > .here")).to_be_in_viewport()
    expect(second.locator("output")).to_have_text("step 2 of 2")
    expect(third.locator("#conflict")).to_contain_text("read")
    assert (page.url, page.evaluate("scrollY")) == (notebook.as_uri(), 0)
