"""Declared hosts, and the inference for adapters without them, give the same verdicts."""

import json
import shutil
from itertools import product
from pathlib import Path

import pytest

from quorate.benchmarks.mistakes.planting import project_named
from quorate.checkers.code.conformance import ConformanceVerdict, conform
from quorate.checkers.code.conformance.crashes.stage import _unmet
from quorate.checkers.code.conformance.result import CrashCoverage
from quorate.language.instance import Instance, instantiate
from quorate.support.omissions import OmissionKind
from quorate.tests.checkers.code.interleaving.conftest import folders_in_memory, intercepted_once
from quorate.tests.cli.conftest import own_imports, quorate
from quorate.tests.depth import by_depth, shallow_cases, when_deep

__all__ = ["folders_in_memory", "intercepted_once", "own_imports", "quorate"]

pytestmark = [
    pytest.mark.slow,
    pytest.mark.usefixtures("folders_in_memory", "replay_names_no_cause", "no_lines_are_blamed"),
]
HERE = Path(__file__).parent


@pytest.fixture
def tested(quorate):
    shutil.copytree(HERE / "till", ".", dirs_exist_ok=True)

    def run(service, spec="Till", stages="crashes", **options):
        made = f"from till_adapter import adapter\nmade = adapter({service!r}, **{options!r})\n"
        name = f"made{len(list(Path().glob('made*.py')))}.py"
        Path(name).write_text(made)
        words = "--against", f"{name}:made", "--stages", stages, "--workers", 1, "--json", "-"
        ran = quorate("conform", f"till.py:{spec}", *words, "--schedules", 20)
        assert ran.status in (0, 1, 3), ran.out + ran.err
        return ran.status, ran.json, f"{name}:made"

    return run


def kinds(found):
    return {doubt["kind"] for doubt in found["doubts"]}


def reason(found):
    return found["groups"][0]["reason"]


RESTARTS = "replace", "reset", "renew_part", "renew_plain_part", "nothing"
EVERY_WAY = [*product(RESTARTS, [True, False], ["Till", "Uncompiled"])]
SOME_WAYS = [("renew_part", False, "Uncompiled")]


@pytest.mark.parametrize(("restart", "hosts", "spec"), by_depth(SOME_WAYS, EVERY_WAY))
def test_the_verdict_depends_on_no_restart_declaration_or_compiler(
    quorate, tested, restart, hosts, spec
):
    status, found, right = tested("OneWrite", spec, restart=restart, hosts=hosts)
    has_outlived = hosts and restart != "replace"
    doubts = {"hidden_state"} if has_outlived else set()
    assert (status, kinds(found)) == (0, doubts), found["groups"]
    assert ("has outlived the crash" in str(found["doubts"])) is has_outlived
    guesses = [limit["subject"] for limit in found["limits"] if limit["kind"] == "inferred_node"]
    assert ("`OneWrite` in reboot" in guesses) is not hosts
    status, found, wrong = tested("TwoWrites", spec, restart=restart, hosts=hosts)
    assert (status, "`left` is already 1, but `right` is still 0" in reason(found)) == (1, True)
    replay = "replay", found["groups"][0]["trace"], "--against"
    assert [quorate(*replay, code).status for code in (wrong, right)] == [1, 0]


@pytest.mark.parametrize(
    ("hosts", "spec"),
    by_depth([(True, "Uncompiled"), (False, "Uncompiled")], [*product([True, False], ["Till"])]),
)
def test_a_record_for_an_invariant_may_come_late(tested, hosts, spec):
    status, found, _ = tested("RecordsLate", spec, hosts=hosts)
    assert (status, kinds(found)) == (0, set()), found["groups"]


@pytest.mark.parametrize(
    ("service", "words"),
    [
        ("InABackgroundTask", "the step half done"),
        ("TwoCallsOfAnotherHost", "after a call of store"),
        ("TwoWritesBesideAnotherHost", "the step half done"),
        ("InTwoTimers", "the step half done"),
        ("InItsOwnThread", "the step half done"),
        ("RepliesThenCommits", "when its answer is on its way"),
        ("TwoCommits", "before a commit to SQLite"),
        ("NeverCommits", "some or all of the step is lost"),
        ("UnsyncedFile", "the code raised AssertionError"),
        *when_deep(("InAThread", "the step half done"), ("AnswersFirst", "after the answer")),
    ],
)
def test_a_declared_host_crashes_at_the_points_of_all_that_it_owns(quorate, tested, service, words):
    status, found, wrong = tested(service, threaded=service == "InAThread")
    assert (status, words in json.dumps(found)) == (1, True), found
    assert quorate("replay", found["groups"][0]["trace"], "--against", wrong).status == 1


@pytest.mark.parametrize(
    "service",
    [
        "OneCallOfAnotherHost",
        "WaitsForAnotherHost",
        "OneCommit",
        "CommitsThenReplies",
        "SyncedFile",
        "Listens",
        "HoldsTheFileLock",
        "LocksTheStore",
    ],
)
def test_a_crash_frees_what_a_declared_host_owns_and_spares_the_others(tested, service):
    status, found, _ = tested(service, stages="transitions,crashes")
    assert (status, kinds(found) - {"pending_work"}) == (0, set()), found["groups"]
    assert found["crashes_within_steps"] > 8


@pytest.mark.parametrize(
    ("options", "doubt"),
    [
        ({"forgets": "crash"}, "uncrashed_host"),
        ({"forgets": "with"}, "hostless_work"),
        ({"hosts": False, "restart": "replace_another"}, "undeclared_hosts"),
    ],
)
def test_a_step_that_no_crash_struck_is_a_doubt(tested, options, doubt):
    _, found, _ = tested("TwoWrites", **options)
    assert doubt in kinds(found), found


def test_a_sample_of_crashes_does_not_blame_the_right_hosts(quorate, monkeypatch):
    """Half of the cases pair a step with the crash of the other host."""
    shutil.copytree(project_named("saga"), ".", dirs_exist_ok=True)
    monkeypatch.setenv("QUORATE_COUNTS", "crashes=4")
    sample = "--stages", "crashes", "--workers", 1
    ran = quorate("conform", "saga", "--against", "service-one-booking", *sample, "--json", "-")
    assert ran.json["crashes_within_steps"] > 0
    assert "uncrashed_host" not in kinds(ran.json)


def test_a_crash_that_struck_in_another_instance_leaves_no_doubt():
    doubt = OmissionKind.UNCRASHED_HOST.of("reboot, which crashes `till`")
    unstruck = CrashCoverage(omissions=(doubt,))
    assert list(_unmet([unstruck, CrashCoverage(striking=frozenset({"kill"}))])) == [doubt]
    assert not list(_unmet([unstruck, CrashCoverage(striking=frozenset({"reboot"}))]))


@shallow_cases("OneCommit-*", "TwoCommits-*")
@pytest.mark.parametrize("hosts", [False, *when_deep(True)])
@pytest.mark.parametrize(
    ("service", "status", "doubts"),
    [
        ("OneCommit", 0, set()),
        ("TwoCommits", 1, set()),
        ("UnsyncedCommit", 0, {"unsynced_commit"}),
        ("CommitsABlob", 0, {"unwatched_write"}),
    ],
)
def test_a_dead_host_holds_no_lock_and_no_commit_is_passed_over(
    tested, service, status, doubts, hosts
):
    """Each of these services leaves a query unfinished when it writes."""
    found = tested(service, hosts=hosts)
    assert (found[0], kinds(found[1])) == (status, doubts), found


@pytest.mark.parametrize(
    ("service", "hosts"), [("InTwoTimers", False), ("InItsOwnThread", False), ("InAJob", True)]
)
def test_a_wait_between_two_writes_that_has_no_point_is_a_doubt(tested, service, hosts):
    _, found, _ = tested(service, hosts=hosts)
    assert "undeclared_hosts" in kinds(found), found


@pytest.mark.parametrize(
    ("service", "is_early"), [("RepliesThenCommits", True), ("CommitsThenReplies", False)]
)
def test_a_reply_that_dies_with_an_inferred_node_is_a_doubt(tested, service, is_early):
    _, found, _ = tested(service, hosts=False)
    assert ("undeclared_hosts" in kinds(found)) is is_early, found


@pytest.mark.parametrize("hosts", [True, *when_deep(False)])
def test_an_adapter_asks_for_zeros_or_is_told_that_they_were_not_tried(quorate, tested, hosts):
    status, found, _ = tested("TrustsItsSize", hosts=hosts)
    assert (status, "no_zeros" in {limit["kind"] for limit in found["limits"]}) == (0, True)
    status, found, _ = tested("SkipsZeros", hosts=hosts, zeros=True)
    assert (status, "no_zeros" in json.dumps(found)) == (0, False)
    _, found, wrong = tested("TrustsItsSize", hosts=hosts, zeros=True)
    assert "loss of power" in reason(found)
    again = quorate("replay", found["groups"][0]["trace"], "--against", wrong)
    assert (again.status, "1 zero byte at the end" in " ".join(again.out.split())) == (1, True)


@pytest.mark.parametrize("hosts", [True, *when_deep(False)])
def test_the_name_of_a_database_lasts_once_sqlite_has_synced_its_folder(tested, hosts):
    status, found, _ = tested("MakesItsDatabase", hosts=hosts)
    assert (status, kinds(found)) == (0, set()), found["groups"]


def test_points_beyond_the_limit_are_named(tested, monkeypatch):
    monkeypatch.setenv("QUORATE_COUNTS", "crashes=6")
    _, found, _ = tested("CommitsVeryOften")
    assert (kinds(found), found["crash_points"]["commit"] >= 40) == (set(), True)
    assert "too_many_points" in {limit["kind"] for limit in found["limits"]}


def test_a_saved_loss_shows_again_once_the_adapter_declares_hosts(quorate, tested):
    trace = tested("UnsyncedFile", hosts=False)[1]["groups"][0]["trace"]
    adapters = (
        tested(service, stages="transitions")[2] for service in ("UnsyncedFile", "SyncedFile")
    )
    assert [quorate("replay", trace, "--against", x).status for x in adapters] == [1, 0]


@shallow_cases("True")
@pytest.mark.parametrize("hosts", [True, False])
def test_a_saved_crash_shows_again_once_its_point_has_moved(quorate, tested, hosts):
    trace = tested("TwoCommits", hosts=hosts)[1]["groups"][0]["trace"]
    moved = tested("TwoCommitsAfterAnother", stages="transitions", hosts=hosts)[2]
    assert quorate("replay", trace, "--against", moved).status == 1


@pytest.mark.parametrize("power_loss", [True, False])
def test_a_replay_that_clears_the_code_names_the_power_loss(quorate, tested, power_loss):
    code = tested("UnsyncedFile", stages="transitions", power_loss=power_loss)[2]
    quorate("check", "till.py:Forgetful", "--flaw", "forgets", "--property", "nothing_is_lost")
    (trace,) = Path("quorate-traces").glob("*.json")
    ran = quorate("replay", trace, "--fixed", "--against", code, "--json", "-")
    assert ran.status == 0
    assert ran.omissions("replayed_crash", "cause") == ["unsupported"] * power_loss


def test_a_write_past_the_interception_is_named_without_a_power_loss_too(tested):
    _, found, _ = tested("MapsItsFile", power_loss=False)
    assert kinds(found) == {"unwatched_write"}


@pytest.mark.parametrize("service", ["CannotRestartAfterAMove", "RepairsInAFinallyBlock"])
def test_a_crash_that_cannot_be_imitated_is_a_doubt(tested, service):
    _, found, _ = tested(service)
    assert "unjudged_fault" in kinds(found), found


@pytest.mark.parametrize(("service", "is_counted"), [("NeverWaits", False), ("OneWrite", True)])
def test_a_schedule_counts_only_if_a_step_was_interrupted(tested, service, is_counted):
    status, found, _ = tested(service, stages="transitions,overlaps")
    assert (status, bool(found["overlaps"]["schedules"])) == (0, is_counted)
    remedies = [doubt["remedy"] for doubt in found["doubts"] if doubt["kind"] == "untested_race"]
    assert ["threaded = True" in remedy for remedy in remedies] == ([] if is_counted else [True])


@pytest.mark.parametrize(
    ("options", "is_doubted"),
    [
        ({"concurrent": False}, True),  # Two processes may still share its store.
        ({"concurrent": False, "threaded": False}, False),
        ({"concurrent": True, "threaded": False}, True),
    ],
)
def test_code_that_never_waits_is_no_doubt_once_the_adapter_rules_threads_out(
    tested, options, is_doubted
):
    _, found, _ = tested("NeverWaits", stages="transitions,overlaps", **options)
    assert ("untested_race" in kinds(found)) == is_doubted


def test_a_stage_that_was_asked_for_and_cannot_run_is_a_doubt(tested):
    _, found, _ = tested("OneWrite", stages="transitions,crashes,overlaps", control="IN_PROCESS")
    assert kinds(found) == {"unrun_stage"}


@pytest.mark.parametrize(("service", "is_right"), [("OneWrite", True), ("TwoWrites", False)])
def test_a_spec_without_a_class_gets_its_crashes(tested, monkeypatch, service, is_right):
    monkeypatch.syspath_prepend(".")
    spec = __import__("till")
    adapters = __import__("till_adapter")
    instance = Instance.from_ir(instantiate(spec.Till).ir)
    result = conform(instance, adapters.adapter(service), stages=["crashes"])
    assert (result.agreement is ConformanceVerdict.CONFORMS, bool(result.faults.crashes)) == (
        is_right,
        True,
    )


@pytest.mark.parametrize(
    ("wrong", "right"), [("TwoCommits", "OneCommit"), ("WritesInPlace", "SyncedFile")]
)
def test_a_crash_that_an_earlier_release_saved_shows_again(
    quorate, tested, monkeypatch, wrong, right
):
    """Those traces number the points of all resources in one key. Never write them again."""
    monkeypatch.setenv("PYTHONHASHSEED", "0")  # as the command sets it, and as they were found
    trace = HERE / "earlier_traces" / f"{wrong}.itf.json"
    assert json.loads(trace.read_text())["#meta"]["overlap"]["moment"] > 10_000
    statuses = []
    for service in (wrong, right):
        made = f"from till_adapter import adapter\nmade = adapter({service!r}, hosts=False)\n"
        Path(f"{service}.py").write_text(made)
        statuses.append(quorate("replay", trace, "--against", f"{service}.py:made").status)
    assert statuses == [1, 0]
