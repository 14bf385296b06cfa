"""A Raft in JavaScript, whose nodes run freely."""

import pytest

from quorate.api.running import nodes
from quorate.checkers.code.nodes.campaign import repeat_schedule, run_campaign
from quorate.checkers.code.nodes.results import FailureKind
from quorate.harness.programs import Program
from quorate.support.errors import UsageError
from quorate.tests.depth import by_depth, when_deep
from quorate.tests.harness.programs.driving import HERE, needs_node

pytestmark = needs_node
SOURCE = HERE / "raft.js"


def attached(*arguments):
    return nodes.tester_of("raft", Program(["node", *arguments]))


def changed(old, new):
    assert old in SOURCE.read_text()
    return attached("-e", SOURCE.read_text().replace(old, new))


def test_the_right_code_is_quiet():
    with attached(SOURCE) as tester:
        result = run_campaign(tester, {}, runs=by_depth(3, 400))
    assert result.failures == []
    assert result.settled == result.runs
    assert result.is_deterministic


@pytest.mark.parametrize(
    ("bug", "claim"),
    [
        ("forgets_vote", "OneVotePerTerm"),
        *when_deep(("cuts_always", "CommittedOnMajority"), ("stores_late", "CommittedOnMajority")),
    ],
)
def test_a_bug_breaks_its_claim(bug, claim):
    def stop_at_claim(result):
        if claim in [failure.name for failure in result.failures]:
            raise KeyboardInterrupt

    with attached(SOURCE, bug) as tester:
        result = run_campaign(tester, {}, shrinks=False, on_progress=stop_at_claim)
    assert claim in [failure.name for failure in result.failures]


@pytest.mark.parametrize("shrinks", [False, *when_deep(True)])
def test_an_uncaught_exception_is_a_failure_that_repeats(shrinks):
    with changed("this.propose(null)", "this.announce()") as tester:
        (failure,) = run_campaign(tester, {}, stops_at_first=True, shrinks=shrinks).failures
        assert failure.kind is FailureKind.PANIC
        assert failure.text.startswith("TypeError: this.announce is not a function")
        assert repeat_schedule(tester, failure.schedule, failure.name).failures


def test_a_wrong_type_in_a_state_is_shown_with_its_line():
    wrong = 'commit_index: role === "leader" ? (console.error("elected"), "none") : commit'
    with changed("commit_index: commit", wrong) as tester, pytest.raises(UsageError) as raised:
        run_campaign(tester, {})
    first, sent, written, *errors = str(raised.value).splitlines()
    assert "wrong `commit_index`: expected an integer" in first
    assert '"type":"deliver"' in sent
    assert '"commit_index":"none"' in written
    assert errors == ["  its last error output:", "    elected"]
