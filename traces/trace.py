"""The trace: one run of a spec, in memory.

It has states, step labels and the metadata for a replay: spec, parameters, flaws, property and
expected outcome.
"""

from __future__ import annotations

import dataclasses
from collections.abc import Mapping
from dataclasses import dataclass
from enum import Enum
from typing import Any

from quorate.language.base.kinds import Verbatim
from quorate.language.declare.processes import ProcessStep, ProcessTable, move_of
from quorate.language.roles.table import Role, SpecRoles
from quorate.language.values.core import State
from quorate.language.values.labels import Label, Trap
from quorate.support.errors import FileError
from quorate.support.omissions import SourceLine

from .formatting import numbered_from_one, readable

NODES_ENGINE = "nodes"
"""The engine of a run of free nodes."""
Setting = int | bool | str
"""The value of a parameter as it is stored: a node set by its size, an enumeration by member."""


def stored(parameters: Mapping[str, Any]) -> dict[str, Setting]:
    """Parameters of an instance as they are shown and saved: enumerations by member."""
    return {n: v.name if isinstance(v, Enum) else v for n, v in parameters.items()}


def setting_text(value: Setting) -> str:
    """A value as `--set` takes it. Truth values and members of enumerations are in lower case."""
    text = str(value)
    return text.lower() if text.isidentifier() and not isinstance(value, Verbatim) else text


TEMPORAL = "temporal"
OF_RUNS = ("eventually", "always_eventually", "eventually_always", "leads_to", TEMPORAL)
"""The kinds of claim that a lasso refutes. A finite run can refute only the last."""

PROPERTY_KINDS = (
    "always",
    "sometimes",
    "step",
    "sometimes_step",
    "always_possible",
    "deadlock",
    "bounds",
    "assertion",
    "refinement",
    "inductive",
    *OF_RUNS,
)
"""The kinds of claim. A `sometimes` trace ends in a witness state, a `sometimes_step` trace in a
witness step. In an `inductive` trace the last step breaks an invariant that held until then, and
the first state need not be reachable.
"""


AT_THE_END = "in the last state"
"""The part of a claim that a report without the trace replaces by the number of steps."""

_CLAIMS = {
    "always": "{} is violated " + AT_THE_END,
    "sometimes": "{} holds " + AT_THE_END,
    "step": "{} is violated by the last step",
    "sometimes_step": "{} holds on the last step",
    "always_possible": "{} is out of reach from the last state",
    "deadlock": "no step is possible " + AT_THE_END,
    "assertion": "an assertion fails " + AT_THE_END,
    "bounds": "a claim or the constraint cannot be evaluated " + AT_THE_END,
    "refinement": "the last step is not a step of {}",
    "inductive": "{} is broken by the last step, out of a state that need not be reachable",
}

DATA = "#data"
"""The key in `TraceMeta.roles` of the node sets that are only data, with spaces between them."""
ROLE_KEYS = {role: f"#{role.value}" for role in (Role.NODES, Role.SENDERS, Role.RECEIVERS)}
"""Its keys for the declared roles that diagrams need, in the same form."""


def role_entries(roles: SpecRoles) -> dict[str, str]:
    """The entries of `TraceMeta.roles` for some declarations."""
    return {ROLE_KEYS[x]: " ".join(names) for x, names in roles.declared.items() if x in ROLE_KEYS}


def declared_in(entries: Mapping[str, str]) -> SpecRoles:
    """The declarations among the entries of `TraceMeta.roles`."""
    keys = ROLE_KEYS.items()
    return SpecRoles({role: tuple(entries[key].split()) for role, key in keys if key in entries})


class TraceError(FileError):
    """A trace cannot be read, written or used. The message gives the location and the reason."""


class Outcome(Enum):
    """The possible outcomes of a replay. Each calls for a different response from the user."""

    REPRODUCED = "reproduced"
    NOT_REPRODUCED = "not_reproduced"
    STATE_MISMATCH = "state_mismatch"
    STEP_REFUSED = "step_refused"
    UNEXPECTED_EFFECT = "unexpected_effect"
    RAISED = "raised"
    INCONCLUSIVE = "inconclusive"
    ADAPTER_ERROR = "adapter_error"
    DIVERGED_ON_SPEC = "diverged_on_spec"

    @property
    def words(self) -> str:
        """The outcome for a person. An error need not be the adapter's, so it blames nobody."""
        return self.value.removeprefix("adapter_").removesuffix("_on_spec").replace("_", " ")


@dataclass(frozen=True)
class TrapStep:
    """A step that traps after the last state: its label and the trap."""

    label: Label
    trap: Trap


@dataclass(frozen=True)
class StepOverlap:
    """Steps that code has run at the same time, from the state with the index `start`.

    1. The steps of each of the `lanes` follow each other. With `strict`, a forbidden step had to be
       refused. `schedule` is the saved schedule, as JSON.
    2. The other lanes begin at that `moment` of the first step, counted from 1; else with it.
    3. At that moment a `fault` may strike the first step instead: `crash`, `cancel` or
       `lost-answer`. The moments of the last are the commits of the step.
    4. The steps of `then` follow once all has ended. `messages` are the variables of the network.
    5. The moments are the step's awaits, or else the points of a `resource`, such as `files`.
    6. Unless `second_key` is 0, a second key has come the same way. The lane with that number,
       counted from 1, is that key's, if there is one.
    7. With `threaded`, threads were switched, although the adapter does not ask for that.
    8. `queries` are requests that change nothing. They follow the lanes or the recovery.
    """

    start: int
    lanes: tuple[tuple[Label, ...], ...]
    strict: bool
    schedule: Mapping[str, Any]
    moment: int = 0
    fault: str = ""
    then: tuple[Label, ...] = ()
    messages: tuple[str, ...] = ()
    resource: str = ""
    second_key: int = 0
    threaded: bool = False
    queries: tuple[Label, ...] = ()


@dataclass(frozen=True)
class KeyedSteps:
    """Steps that code has taken for `count` keys, each with the number of its key.

    The trace itself is the run of the key that is `failing`.
    """

    count: int
    failing: int
    steps: tuple[tuple[int, Label], ...]


@dataclass(frozen=True)
class TraceMeta:
    """The origin and claim of a trace.

    `model` is a registered name or `path.py:Class`, instantiated with `parameters` and `flaws`.
    `outcome` is the expected result of a replay, `command` reproduces the trace, and `versions`
    lists the packages involved. `explored` counts the distinct states of the search, if known.
    `processes` say which actions and variables belong to a `@process`. `roles` name the lifelines
    that are no nodes (see `participants/`); they come from the spec, and are not stored.
    Nor are `failed_at`, the line at which a claim has no value, and `may_lie_beyond`, which says
    that a bound may hide the goal that is out of reach.

    1. `property` and `property_kind` are given both or not at all (a path without a claim).
    2. `property_kind` is one of `PROPERTY_KINDS`.
    3. With `trap`, the kind is `bounds` or `assertion`; without one, `note` says what fails.
    4. `forbidden` is a step that the spec does not have after the last state, and code has taken.
    5. With `overlap`, the steps after its start are one order of those that overlapped in the code.
    6. With `keys`, the code took these steps for one key, among those of others.
    7. With `needs_result`, code has returned a wrong result from the last step.
    8. `time_passes` has the indices of the states in which the code's timers have fired.
    """

    model: str
    instance: str = ""
    parameters: Mapping[str, Setting] = dataclasses.field(default_factory=dict)
    flaws: tuple[str, ...] = ()
    property: str = ""
    property_kind: str = ""
    outcome: Outcome = Outcome.REPRODUCED
    engine: str = ""
    versions: Mapping[str, str] = dataclasses.field(default_factory=dict)
    command: str = ""
    note: str = ""
    trap: TrapStep | None = None
    explored: int | None = None
    forbidden: Label | None = None
    processes: tuple[ProcessTable, ...] = dataclasses.field(default=(), compare=False)
    overlap: StepOverlap | None = None
    roles: Mapping[str, str] = dataclasses.field(default_factory=dict, compare=False)
    failed_at: SourceLine | None = dataclasses.field(default=None, compare=False)
    keys: KeyedSteps | None = None
    needs_result: bool = False
    may_lie_beyond: bool = dataclasses.field(default=False, compare=False)
    time_passes: tuple[int, ...] = ()

    def validate(self) -> None:
        """Raise TraceError unless the invariants hold."""
        if bool(self.property) != bool(self.property_kind):
            raise TraceError("a trace names a property and its kind, or neither")
        if self.property_kind and self.property_kind not in PROPERTY_KINDS:
            allowed = ", ".join(PROPERTY_KINDS)
            raise TraceError(f"unknown property kind {self.property_kind!r}; allowed: {allowed}")
        if self.trap is not None and self.property_kind not in ("bounds", "assertion"):
            raise TraceError("a trace that ends in a trap is about 'bounds' or an assertion")
        for name, value in self.parameters.items():
            if not isinstance(value, int | bool | str):
                message = f"parameter {name!r} is {value!r}; a trace stores int, bool and str"
                raise TraceError(message)


@dataclass(frozen=True)
class Trace:
    """A run: `labels[i]` leads from `states[i]` to `states[i + 1]`. Its length is in states.

    1. There is at least one state.
    2. There is one label fewer than there are states.
    3. Every state has one value for each variable, in their order; names are distinct.
    4. `loop`, where given, is the index of the state that a lasso returns to: the last state
       repeats it. If it is the last index, the run stays there for ever.
    """

    variables: tuple[str, ...]
    states: tuple[State, ...]
    labels: tuple[Label, ...]
    meta: TraceMeta
    loop: int | None = None

    def __len__(self) -> int:
        return len(self.states)

    @property
    def is_lasso(self) -> bool:
        """True if the trace has a loop, and its last state closes it."""
        return self.loop is not None and self.states[self.loop] == self.states[-1]

    @property
    def stops(self) -> bool:
        """True if the run stays in its last state for ever."""
        return self.loop == len(self.labels)

    def repeats(self, step: int) -> bool:
        """True if the step to the state of this index belongs to the loop."""
        return self.loop is not None and step > self.loop

    def remark(self, step: int) -> str:
        """A suffix for a step's text, which marks a lasso in formats that have no loops."""
        if self.stops and step == self.loop:
            return " (then nothing more happens)"
        return " (in the loop, repeated for ever)" if self.repeats(step) else ""

    @property
    def ending(self) -> str:
        """The course of a lasso, as in "a run that ..."; empty for other traces."""
        if self.loop is None:
            return ""
        if self.stops:
            return f"stays in state {self.loop} for ever"
        first = self.loop + 1
        last = len(self.labels)
        steps = f"step {last}" if first == last else f"steps {first} to {last}"
        return f"repeats {steps} for ever"

    @property
    def claim(self) -> str:
        """The trace's claim as a sentence; empty if it has none."""
        meta = self.meta
        if meta.trap is not None:
            return f"{meta.trap.label.action} fails: {meta.trap.trap.message}"
        if meta.property_kind in ("refinement", "step") and len(self) == 1:
            return f"{meta.property} does not allow the initial state"
        if meta.property_kind in OF_RUNS:
            if self.loop is None and meta.property_kind == TEMPORAL:
                return f"{meta.property} is violated by this run, whatever follows"
            if self.loop is None:
                return f"{meta.property} is not met by the last state"
            return f"{meta.property} is violated by a run that {self.ending}"
        return _CLAIMS.get(meta.property_kind, "").format(meta.property)

    def named(self, index: int) -> dict[str, object]:
        """The state at an index, as variable -> value."""
        return dict(zip(self.variables, self.states[index], strict=True))

    def shown(self, index: int) -> dict[str, object]:
        """The same, for display only. Free nodes report indexes that count from 1."""
        if self.meta.engine == NODES_ENGINE:
            return {name: numbered_from_one(value) for name, value in self.named(index).items()}
        return dict(zip(self.variables, readable(self.states[index]), strict=True))

    def move(self, step: int) -> ProcessStep | None:
        """The process that takes the step to the state of this index, if one does.

        The index after the last stands for the step that fails, or that the spec forbids.
        """
        meta = self.meta
        if step < len(self):
            return move_of(meta.processes, self.labels[step - 1], self.named(step))
        last = meta.trap.label if meta.trap else meta.forbidden
        return move_of(meta.processes, last) if last else None

    def validate(self) -> None:
        """Raise TraceError unless the invariants hold, those of `meta` included."""
        if not self.states:
            raise TraceError("a trace has at least one state")
        if len(self.labels) != len(self.states) - 1:
            raise TraceError(
                f"{len(self.states)} states need {len(self.states) - 1} labels, "
                f"not {len(self.labels)}"
            )
        if len(set(self.variables)) != len(self.variables):
            raise TraceError(f"a variable occurs twice: {', '.join(self.variables)}")
        for index, state in enumerate(self.states):
            if len(state) != len(self.variables):
                raise TraceError(
                    f"state {index} has {len(state)} values for {len(self.variables)} variables"
                )
        if self.loop is not None and not 0 <= self.loop < len(self.states):
            raise TraceError(f"the loop returns to state {self.loop}, which does not exist")
        if self.meta.overlap is not None and self.meta.overlap.start >= len(self.states):
            raise TraceError(
                f"steps overlap from state {self.meta.overlap.start}, which does not exist"
            )
        if (last := max(self.meta.time_passes, default=0)) >= len(self.states):
            raise TraceError(f"time passes in state {last}, which does not exist")
        self.meta.validate()
