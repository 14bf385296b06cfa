"""The page without a browser: what is on it, where links lead, that text stays text."""

from __future__ import annotations

import dataclasses
import re
from pathlib import Path

import pytest

from quorate.checkers.result import Verdict
from quorate.reports.contents import ModelAssumption, ProtocolReport, ReportedInstance
from quorate.reports.html import render
from quorate.reports.judged import PropertySource
from quorate.reports.problems import assurance
from quorate.reports.repository import PACKAGE
from quorate.tests.cli.specs import ADAPTER, LOCK, MANIFEST, edited
from quorate.tests.reports.pages import Page, commit, contents, job_result, lock


@pytest.fixture(scope="module")
def protocols(tmp_path_factory: pytest.TempPathFactory) -> tuple[ProtocolReport, ProtocolReport]:
    """Two protocols, one judged for real."""
    return lock(tmp_path_factory.mktemp("lock")), commit()


@pytest.fixture(scope="module")
def page(protocols: tuple[ProtocolReport, ProtocolReport]) -> str:
    """Their page."""
    return render(contents(*protocols))


@pytest.mark.slow
def test_every_link_leads_somewhere_and_names_are_given_once(page: str) -> None:
    found = Page(page)
    names = found.values("id")
    assert len(names) == len(set(names))
    links = found.values("href")
    assert {"#lock", "#lock/stolen", "#commit/C07/step-2"} <= set(links)
    for link in links:
        name, _, step = link.removeprefix("#").partition("/step-")
        assert name in names, link
        if step:
            article = page[page.index(f'id="{name}"') :]
            assert f"<th>{step}<" in article[: article.index("</article>")]


def test_nothing_is_loaded_from_anywhere(page: str) -> None:
    found = Page(page)
    assert not found.values("src")
    assert not [tag for tag, _ in found.elements if tag in ("link", "img", "iframe", "object")]
    assert not re.search(r"url\(|@import|fetch\(|https?://(?!www\.w3\.org/2000/svg)", page)
    (policy,) = (value for value in found.values("content") if "default-src" in value)
    assert "default-src 'none'" in policy


def test_what_was_claimed_judged_and_left_out_is_told(page: str) -> None:
    own = page[page.index('<section id="lock"') : page.index('<section id="commit"')]
    text = re.sub(r"\s+", " ", re.sub(r"<[^>]+>", " ", own))
    for told in (
        "exclusive",
        "Never two holders.",
        "clients=3 limit=3 mode=fair reentrant=false",
        "a client takes the lock while another holds it",
        "progress (liveness)",
        "held ",
        "does not have it leaves the run at step 2",
        "States of three by depth: 4 at 2 depths",
    ):
        assert told in text, told


def test_the_steps_are_a_table_that_needs_no_script(page: str) -> None:
    article = page[page.index('id="lock/stolen"') :]
    article = article[article.rindex("<table", 0, article.index("</article>")) :]
    article = article[: article.index("</article>")]
    assert article.count("<tr") == 4
    assert "<b><mark>holds[client1]</mark></b> <del>False</del><ins>True</ins>" in article
    assert "✗ exclusive violated" in article
    assert article.count("≠ diverges") == 1


def text_of(page: str) -> str:
    """The visible text."""
    return re.sub(r"\s+", " ", re.sub(r"<[^>]+>", " ", page[page.index("<body") :]))


def opening(page: str) -> str:
    """The text from the verdict on, without the list of the claims' verdicts."""
    page = re.sub(r'<ul class="tally">.*?</ul>', "", page)
    return text_of("<body>" + page[page.index('<p class="verdict') :]).strip()


@pytest.mark.slow
def test_a_broken_claim_comes_first_and_every_claim_has_a_verdict(tmp_path: Path) -> None:
    spec = edited(LOCK, ("self.steal or not any", "self.limit > 0 or not any"))
    manifest = edited(MANIFEST, ("distinct = 4", 'properties = ["exclusive"]\ndistinct = 4'))
    protocol = lock(tmp_path, spec, manifest)
    assert {one.claim.name: one.verdict for one in protocol.claims} == {
        "exclusive": "violated",
        "held": "not checked",
    }
    page = render(contents(protocol))
    said = "wrong The design breaks the claim “Never two holders” (exclusive) after 2 steps"
    assert said in opening(page)[:150]
    assert "✗ violated in three" in text_of(page)


@pytest.mark.slow
def test_a_design_is_not_described_by_the_docstring_of_a_mixin(tmp_path: Path) -> None:
    spec = f"from quorate.models.environment import Partitions\n{LOCK}"
    spec, count = re.subn(r'\(Spec\):\n    """(?s:.*?)"""', "(Partitions):", spec)
    assert (count, lock(tmp_path, spec, MANIFEST).about) == (1, ())


def test_no_share_is_of_no_lines(protocols: tuple[ProtocolReport, ProtocolReport]) -> None:
    empty = dataclasses.replace(protocols[0].listing, lines=())
    text = text_of(render(contents(dataclasses.replace(protocols[0], listing=empty), protocols[1])))
    assert not re.search(r"\d ?%|0 of 0", text[: text.index("use strict")])


@pytest.mark.slow
def test_what_is_wrong_with_code_is_red_and_what_is_not_is_green(tmp_path: Path) -> None:
    """A flaw that is reproduced may be either, and so may code that parts from a design."""
    right = render(contents(lock(tmp_path / "right")))
    good = '<b class="good">✓</b>'
    assert f"{good} reproduced, as it should be" in right
    assert f"{good} the code does not have this mistake: it diverges from the flawed" in right
    assert opening(right).startswith(
        "✓ Nothing wrong was found : the design satisfies 2 claims in 1 small instance, and the "
    )

    steals = ADAPTER.replace('"steal" in flaws', "True")
    has_it = render(contents(lock(tmp_path / "steals", code=steals)))
    assert '<b class="bad">✗</b> the code has this mistake: it follows the flawed' in has_it
    assert (
        "wrong The code (real) breaks the claim “Never two holders” (exclusive): a client takes "
        "the lock while another holds it. "
    ) in opening(has_it)

    assert "adapter.py:12 if self.holders and not self.steal: See it step by" in opening(has_it)
    assert "adapter.py:12</code><pre>if self.holders and not self.steal:</pre>" in has_it
    assert '✗ but <a href="#lock/stolen">the code breaks it</a>' in has_it
    assert "the code breaks it" not in right
    assert "Known mistakes</h3>" in right

    keeps = ADAPTER.replace("self.lock.holders.remove(client)", "None")
    differs = render(contents(lock(tmp_path / "keeps", code=keeps)))
    assert opening(differs).startswith(
        "✗ One thing is wrong The code (real) does not do what the design says: in step 2, "
        "release(client1), holds[client1] is True where it should be False."
    )
    assert '<a href="#lock/code/real">' in differs
    run = differs[differs.index('id="lock/code/real"') :]
    run = run[: run.index("</article>")]
    assert "release(client1)" in run
    assert "At step 2, the code diverges from the design." in run


HOSTILE = "</script><script>alert(1)</script><img src=x onerror=alert(2)>"


@pytest.mark.slow
def test_what_specs_say_is_text(tmp_path: Path) -> None:
    spec = LOCK.replace("Never two holders.", HOSTILE).replace("At most one client holds", HOSTILE)
    spec = spec.replace("a client takes the lock while", HOSTILE)
    manifest = MANIFEST.replace('title = "A lock"', f'title = "{HOSTILE}"\nsource = "{HOSTILE}"')
    text = render(contents(lock(tmp_path, spec, manifest)))
    assert "alert(1)" in text
    assert HOSTILE not in text
    assert [tag for tag, _ in Page(text).elements].count("script") == 1
    assert "img" not in {tag for tag, _ in Page(text).elements}


def test_lines_say_what_ran_of_them(protocols: tuple[ProtocolReport, ProtocolReport]) -> None:
    source = protocols[0].listing
    assert source is not None
    marks = {line.text.strip(): (line.mark, line.times) for line in source.lines}
    assert marks["self.holds[client] = True"] == ("ran", 3)
    assert marks["self.holds[client] = False"] == ("ran", 3)
    assert marks["return any(self.holds[c] for c in self.clients)"] == ("judged", 0)
    assert marks["clients: Nodes = parameter(2, at_most=5)"] == ("", 0)
    assert (source.share, source.states, source.steps, source.complete) == (100, 4, 6, True)


def test_no_page_names_the_folders_of_the_machine_for_what_comes_with_quorate(
    protocols: tuple[ProtocolReport, ProtocolReport],
) -> None:
    first = protocols[0]
    claim = dataclasses.replace(first.cases[0].judged.claims[0], file=str(PACKAGE / "models/x.py"))
    judged = dataclasses.replace(first.cases[0].judged, claims=(claim,))
    case = dataclasses.replace(first.cases[0], judged=judged)
    page = render(contents(dataclasses.replace(first, cases=(case,))))
    assert f" x.py:{claim.line}<" in page
    assert str(PACKAGE) not in page


def test_built_in_code_is_named_by_its_place_in_the_package(protocols):
    (code,) = protocols[0].code
    job = code.judged[0]
    tested = dataclasses.replace(job.tested, files=(str(PACKAGE / "implementations/x.py"),))
    code = dataclasses.replace(code, judged=(dataclasses.replace(job, tested=tested),))
    page = render(contents(dataclasses.replace(protocols[0], code=(code,))))
    assert "<code>quorate/implementations/x.py</code>" in page


def test_code_on_which_counterexamples_were_replayed_is_not_called_untested(protocols):
    replayed = dataclasses.replace(protocols[0], conformed=())
    assert assurance([replayed]).endswith("was tested only on the design's counterexamples.")
    assert assurance([dataclasses.replace(replayed, code=())]).endswith("no code was tested.")


@pytest.mark.parametrize(
    ("text", "shown"),
    [("votedFor is lost", "votedFor"), ("a_vote is lost", "a_vote"), ("a vote is lost", "A vote")],
)
def test_a_name_at_the_start_of_a_sentence_keeps_its_spelling(protocols, text, shown):
    case = protocols[1].found[0]
    case = dataclasses.replace(case, flaws=(dataclasses.replace(case.flaws[0], text=text),))
    page = render(contents(dataclasses.replace(protocols[1], cases=(case,))))
    assert f'<th scope="row">{shown} is lost' in page


def test_code_is_not_blamed_for_a_flaw_that_plays_no_part(tmp_path: Path) -> None:
    spec = edited(LOCK, ("require(self.steal or not any(", "require(True or not any("))
    steals = ADAPTER.replace('"steal" in flaws', "True")
    page = render(contents(lock(tmp_path, spec=spec, code=steals)))
    assert opening(page).startswith("✗ One thing is wrong The design breaks the claim")
    assert "but so does the design without the flaw" in page
    assert "the code has this mistake: it follows the flawed" not in page


def figures(protocol: ProtocolReport) -> list[str]:
    """The steps of the design, those that were tried, and those that agree."""
    share = render(contents(protocol)).partition('class="share"')[2].partition("</small>")[0]
    return re.findall(r"<b>(\d+)</b>", share)


@pytest.mark.slow
def test_steps_that_were_not_tried_are_told_from_those_that_differ(protocols, tmp_path):
    cut_short = dataclasses.replace(protocols[0].conformed[0], driven=2)
    assert figures(dataclasses.replace(protocols[0], conformed=(cut_short,))) == ["6", "2", "2"]
    keeps = ADAPTER.replace("self.lock.holders.remove(client)", "None")
    assert figures(lock(tmp_path, code=keeps)) == ["6", "6", "3"]


def test_a_run_on_the_code_has_the_command_that_runs_the_code(protocols, page):
    words = protocols[0].cases[1].shown.replay.split()
    assert (words[:2], words[3:5]) == (["quorate", "replay"], ["--against", "real"])
    assert "<span>replay</span>" in page
    assert "<span>--against real</span>" in page


def test_the_limits_of_the_design_and_of_the_code_stand_in_no_fold(protocols):
    protocol = protocols[0]
    page = render(contents(protocol))
    section = page[page.index('id="lock/limits"') :].partition("<details")[0]
    design, code = (Page(part).values("data-kind") for part in section.split('data-of="code"'))
    assert {"deadlock", "liveness"} <= set(design)
    limits = (limit for job in protocol.code[0].judged for limit in job.omissions)
    assert set(code) == {limit.kind.name.lower() for limit in limits if not limit.is_doubt} != set()


def test_an_assumption_names_the_claim_that_needs_it(protocols):
    premise = ModelAssumption("limit=0", "", ("exclusive",), "With limit=1", breaks="exclusive")
    page = render(contents(dataclasses.replace(protocols[0], premises=(premise,))))
    assert "<code>exclusive</code>" in page.partition("limit=0")[2].partition("<td>")[0]


def test_an_undecided_claim_has_the_reason_of_its_search():
    job = job_result("any", "large", Verdict.INCONCLUSIVE, {"safe": "inconclusive"})
    claim = PropertySource("safe", "always", "It is safe.", "", 0)
    case = ReportedInstance(dataclasses.replace(job, claims=(claim,), reason="no fair run"))
    page = render(contents(ProtocolReport("any", "", "", (), (case,))))
    assert "no fair run" in page.partition('class="data claims"')[2].partition("</table>")[0]


def test_a_listing_marks_the_lines_that_it_leaves_out(protocols):
    (row,) = protocols[0].conformed
    sources = {file.file: {1: "a", 2: "b", 9: "c"} for file in row.evidence.files[:1]}
    rows = (dataclasses.replace(row, sources=sources),)
    page = Page(render(contents(dataclasses.replace(protocols[0], conformed=rows))))
    assert len(page.having("gap")) == 1
