"""A module gives the same answers when it is compiled, and the evaluator has the last word."""

import contextlib
import itertools
import os
import time
from dataclasses import replace
from unittest import mock

import pytest

from quorate import api
from quorate.api.running.translated import choice, race, search
from quorate.api.running.translated.search import CompiledSearch
from quorate.checkers.result import PropertyVerdict, Verdict
from quorate.checkers.specs.explorer.attempt import ExplorationAttempt
from quorate.checkers.specs.explorer.distributed import actors
from quorate.checkers.specs.explorer.store import local
from quorate.checkers.specs.explorer.threads.workers import SearchThreadPool
from quorate.checkers.specs.translated import comparison, pilot
from quorate.language.ir.nodes import Const
from quorate.language.ir.types import BOOL
from quorate.language.tlaplus.compiled import instance, samples, translator
from quorate.support.errors import UsageError
from quorate.support.omissions import OmissionKind
from quorate.support.ray import connection
from quorate.tests.checkers.specs.explorer.store.small import squeeze
from quorate.tests.checkers.specs.explorer.store.test_parts import Hosts
from quorate.tests.depth import by_depth, quick_cases, sample, when_deep
from quorate.tests.language.tlaplus.generated import specs
from quorate.tests.support.ray.isolated import on_two_nodes

QUEUE = r"""---- MODULE Queue ----
EXTENDS Naturals, Sequences, TLC
CONSTANTS Node, Most
VARIABLES queue, sent
vars == <<queue, sent>>
Init == queue = <<>> /\ sent = 0
Send(n) == /\ sent < Most /\ Len(queue) < 3
           /\ queue' = Append(queue, [from |-> n, number |-> sent])
           /\ sent' = sent + 1
Take == queue # <<>> /\ queue' = Tail(queue) /\ UNCHANGED sent
Next == Take \/ \E n \in Node : Send(n)
Spec == Init /\ [][Next]_vars /\ WF_vars(Take)
Short == Len(queue) <= 3
Few == sent < 4
Fails == sent < 4 \/ queue[4] = 0
Asserts == Assert(sent < 4, "many")
Drains == <>[](queue = <<>>)
Ends == <>(sent = Most)
Late == sent = 1 /\ [][sent' >= sent]_sent
Unchecked == Init -+-> Init
Slow == Len(queue') < 3
Pair == Len(queue) < 3
Senders == [i \in DOMAIN queue |-> queue[i].from]
Nodes == Permutations(Node)
Rotation == LET a == CHOOSE n \in Node : TRUE
                b == CHOOSE n \in Node \ {a} : TRUE
                c == CHOOSE n \in Node \ {a, b} : TRUE
            IN {a :> b @@ b :> c @@ c :> a}
Fair == WF_vars(Next)
Emptied == []<>(queue = <<>>) /\ [](sent = Most => [](sent = Most))
Stays == [](sent = 1 => [](sent = 1))
====
"""


@pytest.fixture(autouse=True)
def _compiled(monkeypatch, tmp_path):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("QUORATE_COMPILE", "always")
    monkeypatch.setattr(samples, "_STEPS", 60)
    # The folder of compiled code outlives a test run, whose paths may come again.
    kept = {}
    files = "quorate.language.tlaplus.compiled.translator._path"
    monkeypatch.setattr(files, lambda key: kept.setdefault(key, tmp_path / f"{len(kept)}.ir"))


@pytest.fixture
def translations(monkeypatch):
    spy = mock.Mock(wraps=instance.translate)
    monkeypatch.setattr(instance, "translate", spy)
    return spy


def queue(folder, statements="INVARIANT Short", most=5):
    deadlock = "" if "CHECK_DEADLOCK" in statements else "CHECK_DEADLOCK FALSE"
    constants = f"CONSTANTS Node = {{a, b, c}} Most = {most}"
    (folder / "Queue.cfg").write_text(f"SPECIFICATION Spec {constants} {statements} {deadlock}")
    (folder / "Queue.tla").write_text(QUEUE)
    return folder / "Queue.tla"


def checked(path, **options):
    return api.check(str(path), **options).evidence.result


def facts(result):
    if result.violations:
        traces = [found.trace for found in result.violations]
        lengths = {len(trace) for trace in traces if trace and not trace.is_lasso}
        return result.verdict, {found.property for found in result.violations}, lengths
    omissions = {(omission.kind, omission.subject) for omission in result.omissions}
    return result.verdict, result.search.levels, list(result.properties.items()), omissions


def require_agreement(path, **options):
    result = checked(path, **options)
    assert result.engine == "explore", (
        result.compilation.refusal or result.compilation.second_opinion
    )
    assert facts(result) == facts(checked(path, engine="python"))
    return result


@pytest.mark.parametrize(
    "statements",
    [
        "INVARIANT Few SYMMETRY Nodes",
        "INVARIANT Fails",
        "PROPERTY Drains Ends SYMMETRY Nodes",
        "INVARIANT Short PROPERTY Drains VIEW Senders SYMMETRY Nodes",
        *when_deep(
            "INVARIANT Asserts",
            "CHECK_DEADLOCK TRUE",
            "INVARIANT Pair ACTION_CONSTRAINT Slow",
            "INVARIANT Short ACTION_CONSTRAINT Slow",
            "PROPERTY Drains SYMMETRY Nodes",
            "PROPERTY Drains Unchecked",
            "PROPERTY Fair",
            "PROPERTY Stays",
            "PROPERTY Emptied SYMMETRY Nodes",
            "PROPERTY Drains CONSTRAINT Few",
        ),
    ],
)
def test_both_engines_agree(statements, tmp_path):
    require_agreement(queue(tmp_path, statements), confirm=by_depth("none", "all"))


@pytest.mark.parametrize("seed", range(by_depth(1, 130)))
def test_generated_modules(seed, tmp_path):
    path = specs.spec(seed).write(tmp_path)
    result = checked(path, confirm=by_depth("none", 0.2))
    assert not (result.compilation.second_opinion and result.compilation.second_opinion.difference)
    assert facts(result) == facts(checked(path, engine="python"))


@pytest.mark.slow
def test_a_counterexample_has_the_arguments_of_its_steps(tmp_path):
    (violation,) = checked(queue(tmp_path, "INVARIANT Few SYMMETRY Nodes")).violations
    assert [name for name, _ in violation.trace.labels[0].parameters] == ["n"]


@pytest.mark.slow
def test_a_claim_about_steps_judges_the_start(tmp_path):
    (violation,) = checked(queue(tmp_path, "PROPERTY Late")).violations
    assert (violation.property, len(violation.trace)) == ("Late", 1)


@pytest.mark.slow
def test_only_a_long_search_is_compiled(tmp_path, monkeypatch):
    monkeypatch.delenv("QUORATE_COMPILE")
    monkeypatch.setattr(pilot, "_LEAST_SECONDS", -1)
    monkeypatch.setattr(race.Race, "_yields", lambda *_: True)
    for seconds, engine in ((1e9, "python"), (-1, "explore")):
        monkeypatch.setattr(translator.ModuleTranslator, "expected_seconds", lambda _, s=seconds: s)
        result = checked(queue(tmp_path))
        assert (result.engine, result.compilation.refusal) == (engine, "")
    monkeypatch.setattr(pilot.Pilot, "is_long", lambda *_: False)
    monkeypatch.setattr(race, "_LOOK_EVERY", 0)
    monkeypatch.setattr(translator.ModuleTranslator, "was_compiled", lambda _: True)
    assert checked(queue(tmp_path), confirm="none").engine == "explore"


def test_types_widen_once_and_are_remembered(tmp_path, monkeypatch, translations):
    monkeypatch.setattr(samples, "_RUN", 2)
    path = queue(tmp_path, most=12)
    require_agreement(path)
    assert translations.call_count > 1
    translations.reset_mock()
    assert checked(path).engine == "explore"
    assert translations.call_count == 0
    path.write_text(QUEUE.replace("<= 3", "<= 3 /\\ sent < 12"))
    assert checked(path).verdict is Verdict.VIOLATED
    assert translations.call_count == 1


@pytest.mark.slow
@pytest.mark.parametrize("is_large", [False, True])
def test_the_opinion_on_wider_types_runs_beside_their_search(is_large, tmp_path, monkeypatch):
    if is_large:  # Such a search keeps its states and its workers while the types grow.
        monkeypatch.setattr("quorate.checkers.specs.explorer.check.PILOT", 0)
        monkeypatch.setattr("quorate.checkers.specs.explorer.check.has_slack", lambda _: False)
    monkeypatch.setattr(samples, "_RUN", 2)
    monkeypatch.setattr(local, "running_tasks", lambda: 0)
    compared = []
    searched = []
    begin = search.BackgroundComparison
    run = ExplorationAttempt.run

    def compare(compiled, *arguments):
        compared.append(compiled.ir)
        return begin(compiled, *arguments)

    def run_beside(attempt):
        searched.append(attempt.compiled.instance.ir is compared[-1])
        return run(attempt)

    monkeypatch.setattr(search, "BackgroundComparison", compare)
    monkeypatch.setattr(ExplorationAttempt, "run", run_beside)
    result = checked(queue(tmp_path, most=12), workers=2, confirm="all")
    assert result.compilation.second_opinion.whole
    assert len(searched) > 1
    assert all(searched)


@pytest.mark.parametrize(("cores", "threads"), [(2, 1), (3, 2)])
def test_workers_leave_the_opinion_its_core(cores, threads, tmp_path, monkeypatch):
    added = mock.create_autospec(
        SearchThreadPool.add_workers, side_effect=SearchThreadPool.add_workers
    )
    monkeypatch.setattr(SearchThreadPool, "add_workers", added)
    monkeypatch.setattr(local, "usable_cores", lambda: cores)
    monkeypatch.setattr(local, "running_tasks", lambda: 1)
    assert checked(queue(tmp_path, most=2), workers=2).resources.workers == 2
    assert added.call_count == threads


@pytest.mark.slow
def test_the_evaluator_takes_over_if_types_keep_growing(tmp_path, monkeypatch):
    monkeypatch.setattr(samples, "_RUN", 2)
    monkeypatch.setattr(instance, "MOST_TRANSLATIONS", 1)
    result = checked(queue(tmp_path, most=12))
    assert (result.engine, result.verdict) == ("python", Verdict.HOLDS)
    assert "Queue.tla:" in result.compilation.refusal


def test_a_refused_module_gets_its_verdict_and_the_line(tmp_path):
    path = queue(tmp_path, "INVARIANT Few SYMMETRY Rotation")
    result = checked(path)
    assert result.verdict is Verdict.VIOLATED
    assert "Queue.tla:25" in result.compilation.refusal
    with pytest.raises(UsageError, match=r"--checkpoint needs a compiled spec.*Queue\.tla:25"):
        checked(path, checkpoint=tmp_path / "saved")


def test_a_failure_of_the_compiler_costs_no_verdict(tmp_path, monkeypatch, translations):
    monkeypatch.delenv("QUORATE_COMPILE")
    translations.side_effect = KeyError("lost")
    result = checked(queue(tmp_path, "INVARIANT Few"), engine="swarm", runs=100)
    assert result.verdict is Verdict.VIOLATED
    assert "lost" in result.compilation.refusal


def _claiming(ir, truth):
    return replace(ir, properties=(replace(ir.properties[0], predicate=Const(BOOL, truth)),))


def _without_steps(action):
    return replace(action, body=())


MISTRANSLATIONS = {
    "step": (
        "INVARIANT Short",
        lambda ir: replace(ir, actions=tuple(map(_without_steps, ir.actions))),
    ),
    "start": ("INVARIANT Short", lambda ir: replace(ir, start=(*ir.start, *ir.actions[1].body))),
    "false alarm": ("INVARIANT Short", lambda ir: _claiming(ir, False)),
    "missed violation": ("INVARIANT Few", lambda ir: _claiming(ir, True)),
    "constraint": ("CONSTRAINT Few", lambda ir: replace(ir, constraint=None)),
    "view": ("VIEW Senders", lambda ir: replace(ir, hidden=ir.hidden[1:])),
    "fairness": (
        "PROPERTY Ends",
        lambda ir: replace(ir, fairness=(replace(ir.fairness[0], step=ir.actions[1]),)),
    ),
}


@pytest.mark.slow
@pytest.mark.parametrize("name", sample(MISTRANSLATIONS, 3))
def test_the_evaluator_overrules_a_wrong_translation(name, tmp_path, monkeypatch):
    statements, spoil = MISTRANSLATIONS[name]
    translate = instance.translate

    def spoiled(*arguments):
        translation = translate(*arguments)
        return replace(translation, ir=spoil(translation.ir))

    monkeypatch.setattr(instance, "translate", spoiled)
    path = queue(tmp_path, statements)
    result = checked(path, confirm="none" if name == "false alarm" else "all")
    assert result.compilation.second_opinion.summary.startswith("the evaluator decides")
    assert facts(result) == facts(checked(path, engine="python"))


@pytest.mark.slow
def test_a_right_translation_is_confirmed_everywhere(tmp_path):
    result = checked(queue(tmp_path), confirm="all")
    assert result.compilation.second_opinion.whole
    assert result.compilation.second_opinion.states == result.distinct_states


@quick_cases("9-True")
@pytest.mark.parametrize(("most", "is_wrong"), [(200_000, False), (200_000, True), (9, True)])
def test_many_initial_states_are_compared_without_a_list(most, is_wrong, tmp_path, monkeypatch):
    text = "---- MODULE Many ----\nEXTENDS Naturals\nVARIABLE x\nInit == x \\in {}..{}\n"
    text += "Next == x' = x\n===="
    (tmp_path / "Many.cfg").write_text("INIT Init NEXT Next")
    instances = []
    for least in (1, 0 if is_wrong else 1):
        (tmp_path / "Many.tla").write_text(text.format(least, most))
        instances.append(api.check("Many.tla", engine="python", max_states=1).evidence.instance)
    compiled = instances[1].translator(None).translated([(0,), (most,)])
    own = instances[0].ir.semantics
    inputs = replace(compiled.inputs, semantics=own, specification=own.specification)
    compiled = replace(compiled, machine=own.machine, inputs=inputs)
    monkeypatch.setattr(comparison, "MANY_STARTS", 1)
    monkeypatch.setattr(time, "thread_time", itertools.count().__next__)
    if not is_wrong:
        monkeypatch.delattr(comparison._InitialStates, "all")
    opinion = comparison.TranslationCrossCheck(compiled, 50).searched(100)
    assert opinion.difference.startswith("at the start") == is_wrong
    assert opinion.lacks_starts != is_wrong
    assert is_wrong or "only some of the initial states" in replace(opinion, states=1).summary


@pytest.mark.slow
def test_the_start_of_a_claim_about_steps_gets_a_second_opinion(tmp_path, monkeypatch):
    monkeypatch.setattr(CompiledSearch, "_fails_at_start", lambda _: False)
    result = checked(queue(tmp_path, "PROPERTY Late"), confirm="all")
    assert (result.engine, result.verdict) == ("python", Verdict.VIOLATED)
    assert result.compilation.second_opinion.difference


@pytest.mark.slow
def test_workers_and_disk(tmp_path, monkeypatch):
    squeeze(monkeypatch, most=16)
    result = require_agreement(queue(tmp_path), workers=2)
    assert result.resources.workers == 2
    assert result.resources.disk_bytes


@pytest.mark.slow
def test_an_edit_keeps_the_hints_as_long_as_the_states_fit(tmp_path, monkeypatch, translations):
    compiled = choice.OutlineCheck._compiled

    def after_a_pilot(check, _):
        return compiled(check, list(check.instance.ir.semantics.machine.initial_states()))

    monkeypatch.setattr(choice.OutlineCheck, "_compiled", after_a_pilot)
    path = queue(tmp_path)
    require_agreement(path)
    hints = translations.call_args.args[2]
    path.write_text(QUEUE.replace("queue # <<>>", "Len(queue) > 0"))
    with monkeypatch.context() as patch:
        patch.delattr(samples.RandomRuns, "walk")
        require_agreement(path)
    assert translations.call_args.args[2] == hints
    path.write_text(QUEUE.replace("sent < Most", "sent < 8 * Most"))
    require_agreement(path)


def test_a_checkpoint_resumes_without_the_cache_and_with_other_hints(tmp_path, monkeypatch):
    path = queue(tmp_path, most=12)
    with monkeypatch.context() as patch:
        patch.setattr(samples, "_RUN", 2)
        assert checked(path, checkpoint=tmp_path / "saved", max_depth=3).search.checkpoint
    for entry in tmp_path.glob("*.ir"):
        entry.write_bytes(b"damaged")
    require_agreement(path, resume=tmp_path / "saved")


@on_two_nodes
def _on_ray(folder):
    with mock.patch.dict(os.environ, QUORATE_COMPILE="always"):
        path = queue(folder, "INVARIANT Short VIEW Senders")
        assert require_agreement(path, cluster="local", actors=2).resources.exchanged_bytes


@pytest.mark.parametrize("team", ["in this process", *when_deep("on Ray")])
def test_a_cluster(team, tmp_path, monkeypatch):
    if team == "on Ray":
        _on_ray(folder=tmp_path)
        return
    monkeypatch.setattr(connection, "connect", lambda _: contextlib.nullcontext())
    monkeypatch.setattr(actors, "RayShardHosts", Hosts)
    assert require_agreement(queue(tmp_path), cluster="local", actors=2).resources.exchanged_bytes


@pytest.mark.slow
@pytest.mark.parametrize(
    "options",
    [
        {"engine": "swarm", "runs": 100},
        {"engine": "bmc", "max_depth": 7},
        *when_deep({"engine": "swarm", "runs": 100, "seeds": 2}),
    ],
)
def test_other_engines(options, tmp_path):
    result = checked(queue(tmp_path, "INVARIANT Few PROPERTY Drains VIEW Senders"), **options)
    assert (result.engine, result.compilation.refusal) == (options["engine"], "")
    assert result.compilation.second_opinion is not None
    assert [(found.property, len(found.trace)) for found in result.violations] == [("Few", 6)]
    assert result.properties["Drains"] is PropertyVerdict.INCONCLUSIVE
    is_left_out = OmissionKind.UNJUDGED_PROPERTY.of("Drains") in result.omissions
    assert is_left_out == (result.engine == "swarm")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("statement", "verdict"), [("", "inconclusive"), ("CHECK_DEADLOCK FALSE", "holds")]
)
def test_bmc_passes_no_configuration_that_asks_for_deadlocks(tmp_path, statement, verdict):
    module = tmp_path / "Once.tla"
    module.write_text(
        "---- MODULE Once ----\nVARIABLE x\nInit == x = FALSE\nNext == ~x /\\ x' = TRUE\n===="
    )
    module.with_suffix(".cfg").write_text(f"INIT Init NEXT Next {statement}")
    result = api.check(str(module), engine="bmc", trace_dir=tmp_path).evidence.result
    assert result.verdict.value == verdict


def test_random_runs_stay_compiled_if_values_grow_for_ever(tmp_path, monkeypatch):
    monkeypatch.setattr(samples, "_RUN", 2)
    monkeypatch.setattr("quorate.checkers.specs.stateful.swarm.search._WIDENINGS", 0)
    result = checked(queue(tmp_path, most=10**9), engine="swarm", runs=50)
    assert not result.compilation.refusal
    assert "runs in which a value does not fit the inferred types" in result.not_checked


@pytest.mark.parametrize(("test", "is_roomy"), [("x > y", True), ("ToString(<<x, y>>) = s", False)])
def test_a_pilot_gives_roomy_types_unless_they_keep_a_module_from_compiling(
    test, is_roomy, tmp_path
):
    (tmp_path / "Room.cfg").write_text("INIT Init NEXT Next")
    (tmp_path / "Room.tla").write_text(
        '---- MODULE Room ----\nEXTENDS Naturals, TLC\nVARIABLES x, y\ns == ""\n'
        "Init == x = 0 /\\ y = 0\n"
        f"Next == x < 14 /\\ ~({test}) /\\ x' = x + 1 /\\ y' = y + 1\n===="
    )
    instance = api.check("Room.tla", engine="python", max_states=1).evidence.instance
    compiled = instance.translator(None).translated([(0, 0), (14, 14)])
    assert compiled.hints.is_roomy == is_roomy
    restored = instance.translator(None).restored(compiled.capacities)
    assert restored.translation.shapes == compiled.translation.shapes
