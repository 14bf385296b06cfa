"""A Raft in JavaScript, whose nodes run freely."""

import sys

import pytest

from quorate.api.running import nodes
from quorate.checkers.code.nodes.campaign import repeat_schedule, run_campaign
from quorate.checkers.code.nodes.results import FailureKind
from quorate.harness.programs import Program
from quorate.support.errors import UsageError
from quorate.tests.depth import by_depth, when_deep
from quorate.tests.harness.programs.driving import HERE, needs_node

pytestmark = [pytest.mark.slow, needs_node]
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
    assert result.settled > result.undecided_progress == 0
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


FILES = """
const fs = require("fs");
function load(server, folder) {
  const file = `${(folders[server] = folder)}/state`;
  return fs.existsSync(file) ? JSON.parse(fs.readFileSync(file)) : null;
}
function save(server, state) {
  const file = fs.openSync(`${folders[server]}/next`, "w");
  fs.writeSync(file, JSON.stringify(state));
  fs.fsyncSync(file);
  fs.renameSync(`${folders[server]}/next`, `${folders[server]}/state`);
  const folder = fs.openSync(folders[server]);
  if (SYNCS) fs.fsyncSync(folder);
  [file, folder].forEach((descriptor) => fs.closeSync(descriptor));
  return [];
}
const folders = {};
"""


@pytest.mark.skipif(sys.platform != "linux", reason="only Linux has seccomp")
@pytest.mark.parametrize(
    ("syncs", "power_loss", "fails"),
    [("true", "true", False), ("false", "true", True), *when_deep(("false", "false", False))],
)
def test_a_loss_of_power_takes_what_a_node_has_not_synced(syncs, power_loss, fails):
    text = SOURCE.read_text().replace("event.stored", "load(event.node, event.folder)")
    text = text.replace("[{ store: { term, vote, log } }]", "save(server.name, {term, vote, log})")
    text = text.replace("tick: 10", f"tick: 10, power_loss: {power_loss}")
    with attached("-e", FILES.replace("SYNCS", syncs) + text) as tester:
        runs = 100 if fails else by_depth(3, 60)
        result = run_campaign(tester, {}, runs=runs, stops_at_first=True, shrinks=False)
    assert [x.kind for x in result.failures[:1]] == [FailureKind.CLAIM] * fails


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
