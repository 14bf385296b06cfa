"""Reports of projects with a broken file: no error, and no missing result, is read as a verdict."""

from __future__ import annotations

from pathlib import Path

import pytest

from quorate import api
from quorate.api.catalog.manifest import load
from quorate.api.judging.report_data import ReportLimits, only_verdicts, protocol_of
from quorate.reports.contents import NOT_CHECKED, NOT_COMPARED, ProtocolReport
from quorate.reports.html import render
from quorate.reports.problems import ERROR, KNOWN, WRONG, broken_by_code, problems
from quorate.support.results import Status
from quorate.tests.cli.conftest import own_imports, quorate
from quorate.tests.cli.specs import ADAPTER, LOCK, MANIFEST, edited, write
from quorate.tests.reports.pages import IMPLEMENTED, Page, contents, lock

__all__ = ["own_imports", "quorate"]

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("quorate")]

CLAIMS = '''
from quorate.language import invariant

@invariant
def few(spec) -> bool:
    """There are fewer holders than clients, and one more."""
    return sum(1 for c in spec.clients if spec.holds[c]) <= len(spec.clients)
'''
RELEASE_BY_SERVER = "self.lock.holders.remove(client)", "server.serve(self.lock.holders, client)"
FILES = {
    "lock.py": LOCK,
    "claims.py": CLAIMS,
    "server.py": "def serve(holders, client):\n    holders.remove(client)\n    return 'a secret'\n",
    "adapter.py": edited(f"import server\n{ADAPTER}", RELEASE_BY_SERVER),
    "manifest.toml": edited(MANIFEST, ("title =", 'invariants = ["claims"]\ntitle ='))
    + IMPLEMENTED,
    "pyproject.toml": '[tool.quorate]\nmanifests = ["manifest.toml"]\nworkers = 1\n',
}
HOLDING = {"exclusive": "holds", "few": "holds", "held": "reached"}


def reported(file: str = "lock.py", *changes: tuple[str, str]):
    for name, text in FILES.items():
        write(Path(), name, edited(text, *changes) if name == file else text)
    return api.report(out=None, trials=0)


def verdicts(protocol: ProtocolReport) -> dict[str, str]:
    return {row.claim.name: row.verdict for row in protocol.claims}


def blameless(protocol: ProtocolReport) -> set[str]:
    """Check that neither design nor code is blamed, and give the weights of the problems."""
    weights = {problem.weight for problem in problems([protocol])}
    assert weights.isdisjoint({WRONG, KNOWN})
    assert not any(row.failures for row in protocol.claims)
    assert not broken_by_code(protocol)
    assert [[flaw.switch for flaw in case.flaws] for case in protocol.cases] == [[], ["steal"]]
    assert {case.violated for case in protocol.cases} <= {"", "exclusive"}
    page = Page(render(contents(protocol)))
    assert not page.dead_links()
    assert len(page.values("id")) == len(set(page.values("id")))
    assert bool(page.having("is-good")) is not bool(weights)
    return weights


def is_compared(protocol: ProtocolReport) -> bool:
    has_lanes = any(case.shown and case.shown.lanes for case in protocol.cases)
    return has_lanes or [row.answer for row in protocol.conformed] != [NOT_COMPARED]


def test_the_whole_project_passes() -> None:
    result = reported()
    (protocol,) = result.evidence.protocols
    assert result.status is Status.HOLDS, result.outcome
    assert (blameless(protocol), verdicts(protocol), protocol.missing) == (set(), HOLDING, ())
    assert is_compared(protocol)


@pytest.mark.parametrize(
    ("file", "change"),
    [
        pytest.param("server.py", ("'a secret'", "'a secret' +"), id="code, syntax"),
        pytest.param("server.py", ("def serve", "import nothing\ndef serve"), id="code, import"),
        pytest.param("server.py", ("def serve", "import os\nos._exit(1)\ndef serve"), id="exit"),
        pytest.param("adapter.py", ("class Session:", "class Session"), id="adapter, syntax"),
        pytest.param("adapter.py", ("class Adapter:", "class Other:"), id="adapter, missing"),
        pytest.param("adapter.py", ("return Session(", "return Sesion("), id="adapter, start"),
    ],
)
def test_broken_code_leaves_all_that_is_known_of_the_design(file, change) -> None:
    result = reported(file, change)
    (protocol,) = result.evidence.protocols
    assert result.status is Status.USAGE
    assert (blameless(protocol), verdicts(protocol), protocol.missing) == ({ERROR}, HOLDING, ())
    assert protocol.pictures is not None
    assert protocol.cases[1].shown.not_compared
    assert not is_compared(protocol)
    assert "a secret" not in result.page()


@pytest.mark.parametrize(
    ("file", "change", "status"),
    [
        pytest.param("lock.py", ("class Lock(Spec):", "class Lock(Spec)"), 2, id="spec, syntax"),
        pytest.param("lock.py", ("if self.holds[c]) <=", "if self.hold(c)) <="), 1, id="claim"),
        pytest.param("lock.py", ("[client] = True", "[client] = self.yes()"), 1, id="action"),
        pytest.param("claims.py", ("-> bool:", "-> bool"), 2, id="claims, syntax"),
        pytest.param("claims.py", ("len(spec.clients)", "spec.size()"), 1, id="claims, typo"),
        pytest.param("manifest.toml", ("clients = 3", "client = 3"), 2, id="parameter"),
        pytest.param("manifest.toml", ("lock:Lock", "lock:Lok"), 2, id="class"),
    ],
)
def test_a_broken_design_has_no_verdict_and_says_nothing_of_the_code(file, change, status) -> None:
    result = reported(file, change)
    (protocol,) = result.evidence.protocols
    assert result.status == status
    assert ERROR in blameless(protocol)
    assert set(verdicts(protocol).values()) <= {"inconclusive", NOT_CHECKED}
    assert all(row.why_undecided for row in protocol.claims if row.verdict == "inconclusive")
    assert not is_compared(protocol)
    assert (protocol.searched, protocol.faults) == ([], ())


def test_one_broken_instance_costs_only_its_own_verdict() -> None:
    result = reported("manifest.toml", ('mode = "greedy"', 'mode = "greed"'))
    (protocol,) = result.evidence.protocols
    assert result.status is Status.USAGE
    assert (blameless(protocol), verdicts(protocol)) == ({ERROR}, HOLDING)
    assert protocol.cases[1].violated == ""
    assert Page(result.page()).having("unshown")
    assert is_compared(protocol)


@pytest.mark.parametrize("file", ["manifest.toml", "pyproject.toml"])
def test_unreadable_settings_give_no_page(quorate, file) -> None:
    for name, text in FILES.items():
        write(Path(), name, f"[{text}" if name == file else text)
    assert quorate("report", "--trials", 0).status == 2
    assert not Path("quorate-report.html").exists()


def test_damaged_traces_of_an_earlier_run_change_nothing() -> None:
    reported()
    (trace,) = Path("quorate-traces").iterdir()
    trace.write_text(trace.read_text()[:-40])
    write(trace.parent, "lock.Lock.three.conform.take.itf.json", "{}")
    (protocol,) = reported().evidence.protocols
    assert blameless(protocol) == set()
    assert verdicts(protocol) == HOLDING
    assert protocol.cases[1].shown.lanes


def test_a_trace_that_is_damaged_after_its_check_costs_only_its_run() -> None:
    whole = lock(Path.cwd())
    whole.cases[1].judged.traces["exclusive"].write_text("{")
    manifest = load(Path("manifest.toml").absolute())
    protocol = protocol_of(manifest, whole.judged, ReportLimits(trials=0))
    assert (blameless(protocol), verdicts(protocol)) == (set(), verdicts(whole))
    assert (len(protocol.missing), protocol.cases[1].shown) == (1, None)
    assert protocol.pictures == whole.pictures
    assert Page(render(contents(protocol))).having("missing")
    bare = only_verdicts(manifest, whole.judged)  # as after the death of the process
    assert (blameless(bare), verdicts(bare)) == (set(), verdicts(whole))
