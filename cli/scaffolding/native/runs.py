"""Samples a spec for its types, and writes the runs that a native test replays without Python.

A run is the lines that Quorate would send, each with the changes that the answer must show.
`outcomes.py` adds what the spec allows besides.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Hashable, Iterable, Iterator, Sequence
from itertools import pairwise
from random import Random
from typing import Any, NamedTuple

import numpy as np

from quorate.api.running import replay
from quorate.api.saved_runs import VERSION
from quorate.checkers.code.conformance.graph import SpecGraph
from quorate.checkers.code.conformance.inputs import explore
from quorate.checkers.code.conformance.moves import edge_coverage
from quorate.checkers.code.conformance.plan.states import spread
from quorate.checkers.code.conformance.planning import ShortestPathTree, plan_walks
from quorate.checkers.code.conformance.runner.cases import LabelFollower
from quorate.harness.lockstep.steps import BY_ENVIRONMENT
from quorate.harness.programs.channel import encode
from quorate.harness.programs.program import require_own_actions
from quorate.harness.programs.values import json_values
from quorate.language.instance import Instance
from quorate.language.observable import observable
from quorate.language.values.core import State, Value
from quorate.language.values.labels import Label, call_of
from quorate.support.errors import UsageError, abridged
from quorate.traces.formatting import step_text
from quorate.traces.spec_run import SpecRun

from .outcomes import RunOutcomes
from .shapes import Shape, ShapeKind, SpecTypes, TypedAction, shape_of

_STATES = 3000  # that are explored
_TRANSITIONS = 400  # that are covered
_LONGEST_EXAMPLE = 50
_SECONDS = 10
_STRIDES = [round(0.01 * 2.5**power, 2) for power in range(16)]  # seconds; four hours in all
_NEEDS_QUORATE = "Only its steps run here. Its crash, overlap or time needs `quorate ci`."


class SavedRun(NamedTuple):
    """A run of an instance. After it, the code must not take the step that is `forbidden`."""

    name: str
    note: str
    instance: Instance
    run: SpecRun
    forbidden: Label | None = None


class SpecSample:
    """The first states of an instance."""

    def __init__(self, instance: Instance) -> None:
        self._instance = instance
        self._graph = graph = explore(instance, _STATES, None).graph
        self._spec = SpecGraph(graph, edge_coverage(graph), beyond=False)
        self._values = json_values(instance.reference(), plain=True)
        if not len(graph.initial):
            raise UsageError(f"{instance.name} has no initial state")

    def types(self, background: Collection[str] = ()) -> SpecTypes:
        """The types that the sample shows. The glue is not asked for the `background`."""
        require_own_actions(background, self._instance.ir)
        spec = self._spec
        labels = defaultdict[str, set[Label]](set)
        choosing = set()
        for state in range(self._graph.expanded):
            targets = defaultdict[Hashable, set[int]](set)
            for label, target in spec.steps(state, None):
                labels[label.action].add(label)
                targets[call_of(label)].add(target)
                if label.choices or len(targets[call_of(label)]) > 1:
                    choosing.add(label.action)
        semantics = observable(self._instance)
        actions = []
        for action in (x for x in self._instance.ir.actions if x.name not in background):
            given = {x: list(some) for x, some in semantics.argument_values(action.name).items()}
            for label in sorted(labels[action.name], key=step_text):
                for name, value in label.parameters:
                    given.setdefault(name, []).append(value)
            shapes = {str(name): self._shape(some) for name, some in given.items()}
            has_result = semantics.returns(action.name)
            actions.append(TypedAction(action.name, shapes, action.name in choosing, has_result))
        constants = self._values.constant_values().items()
        fields = tuple((name, self._shape([x])) for name, x in constants)
        first = {name: encode(self._values.written(x)) for name, x in spec.state(0).items()}
        examples = {name: abridged(text, _LONGEST_EXAMPLE) for name, text in first.items()}
        return SpecTypes(Shape(ShapeKind.RECORD, fields), tuple(actions), examples)

    def _shape(self, values: Iterable[Value]) -> Shape:
        sets = (x for x in self._values.constant_values().values() if isinstance(x, frozenset))
        return shape_of(map(self._values.marked, values), set(sets))

    def cover(self, background: Collection[str] = ()) -> Iterator[SavedRun]:
        """Runs through all transitions or, if those are many, through some of each kind.

        The code may leave a run at a step of the `background`, so the first runs have none.
        """
        spec = self._spec
        moves = spec.moves
        kinds = ((self._kind(move), move) for move in range(moves.number))
        wanted = np.isin(np.arange(moves.number), spread(kinds, Random(0))[:_TRANSITIONS])
        asked = np.array(
            [spec.label(x).action not in background for x in range(moves.number)], bool
        )
        tree = ShortestPathTree.of(moves, asked, moves.initial)
        is_plain = asked & tree.reached()[moves.source]
        walks = list(plan_walks(tree, wanted & is_plain))
        walks += plan_walks(ShortestPathTree.over_all(moves), wanted & ~is_plain)
        covered = len({move for walk in walks for move in walk})
        whole = f"{moves.number:,}"
        if self._graph.expanded < self._graph.states:
            whole = f"more than {whole}"
        note = f"The cover takes {covered:,} of the spec's {whole} transitions."
        for number, walk in enumerate(walks, 1):
            positions = moves.source[walk[0]], *moves.target[walk]
            states = tuple(spec.values(moves.state.item(position)) for position in positions)
            run = SpecRun(states, tuple(map(spec.label, walk)))
            yield SavedRun(f"cover_{number:02}", note, self._instance, run)

    def _kind(self, move: int) -> Hashable:
        moves = self._spec.moves
        before, after = (self._spec.at(ends.item(move)) for ends in (moves.source, moves.target))
        return self._spec.label(move).action, *(before[name] != after[name] for name in before)


def counterexample(name: str, loaded: replay.LoadedTrace, against: str) -> SavedRun:
    """The run of the correct design along a trace, up to where the two part. Raises UsageError."""
    trace = loaded.trace
    about = trace.meta
    design = replay.correct_design(loaded, against) or loaded.design(frozenset())
    paths = LabelFollower(design)
    states = [x for x in design.evaluator().initial_states() if x == trace.states[0]][:1]
    if not states:
        raise UsageError("the correct design does not have its first state")
    labels = []
    forbidden = None
    ends = *trace.states[1:], None
    for label, end in zip(filter(None, (*trace.labels, about.forbidden)), ends, strict=False):
        steps = [x for x in paths.successors(states[-1]) if call_of(x[0]) == call_of(label)]
        if not steps:
            is_asked = not (label.kind in BY_ENVIRONMENT or paths.is_cut(states[-1], label))
            forbidden = label if is_asked else None
            break
        taken, state = next((step for step in steps if step[1] == end), steps[0])
        labels.append(taken)
        states.append(state)
        if state != end:
            break
    needs_quorate = about.overlap or about.keys or about.time_passes
    note = _NEEDS_QUORATE if needs_quorate else "A saved counterexample."
    return SavedRun(name, note, design, SpecRun(tuple(states), tuple(labels)), forbidden)


def runs_text(
    runs: Sequence[SavedRun],
    with_states: Sequence[str],
    background: Sequence[str],
    digest: str,
    inputs: Sequence[str],
) -> str:
    """The file of some runs, with a line for each step. `inputs` are for a test runner's cache."""
    texts = []
    for at, saved in enumerate(runs):
        if not at or runs[at - 1].instance is not saved.instance:
            outcomes = RunOutcomes(saved.instance, background)
        lines = ",\n".join(map(encode, _lines(saved, outcomes, with_states, background)))
        texts.append(f'{{"name":"{saved.name}","note":{encode(saved.note)},"lines":[\n{lines}]}}')
    listed = ",\n".join(texts)
    return (
        f'{{"version":{VERSION},"spec":"{digest}","inputs":{encode(inputs)},"runs":[\n{listed}]}}\n'
    )


def _lines(
    saved: SavedRun, outcomes: RunOutcomes, with_states: Sequence[str], background: Sequence[str]
) -> Iterator[dict[str, Any]]:
    values = outcomes.values
    states, labels = saved.run

    def applying(number: int, label: Label, before: State, after: State) -> dict[str, Any]:
        arguments = {name: values.written(value) for name, value in label.parameters}
        line = {"text": f"{number}. {step_text(label)}\n", "type": "apply", "action": label.action}
        told = outcomes.told(label, before, after) if label.action in with_states else {}
        changes = outcomes.changes(before, after)
        if label.action in background:
            text = f"{number}. time passes, for {step_text(label)}\n"
            return {
                "text": text,
                "type": "advance",
                "seconds": _STRIDES[0],
                "further": _STRIDES[1:],
                "project": True,
                "changes": changes,
            }
        return {**line, "arguments": arguments, **told, "project": True, "changes": changes}

    yield {"type": "start", "constants": values.constants, "flaws": [], "seconds": _SECONDS}
    first = {"state": outcomes.written(states[0]), "changes": outcomes.changes(None, states[0])}
    yield {"type": "begin", **first, "project": True, **outcomes.at_start(states[0])}
    for number, (label, (before, after)) in enumerate(
        zip(labels, pairwise(states), strict=True), 1
    ):
        allowed = outcomes.of_step(label, after, is_told=label.action in with_states)
        yield applying(number, label, before, after) | allowed
    if saved.forbidden is not None and saved.forbidden.action not in background:
        line = applying(len(states), saved.forbidden, states[-1], states[-1])
        text = f"{line['text'].rstrip()}, which the spec forbids\n"
        yield {**line, "text": text, "forbidden": True}
    yield {"type": "close"}
