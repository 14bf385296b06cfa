"""The tables of a manifest, each as a class whose fields are its keys."""

from __future__ import annotations

import dataclasses
from collections.abc import Collection, Mapping
from dataclasses import dataclass

from quorate.support.errors import FileError
from quorate.support.omissions.acceptances import ACCEPTED_DOUBTS, AcceptedDoubt
from quorate.traces.trace import Outcome, Setting

ADAPTER = "adapter:adapter"
EXPECTED = ("holds", "violated", "error")
TEST_LANGUAGES = "go", "rust", "java", "typescript"
CODE_EXPECTED = ("conforms", "diverges")
DEADLOCK = "deadlock"
"""The name under which the absence of deadlocks is asked for among the properties."""


class ManifestError(FileError):
    """A manifest that cannot be used; the message says which file, which entry and why."""


@dataclass(frozen=True)
class ManifestSpecEntry:
    """The spec that the manifest is about."""

    name: str
    """The name in commands."""
    spec: str = ""
    """`module:Class`, or a TLA+ module as `File.tla`. Required without `extends`."""
    title: str = ""
    """One line about the model. Required without `extends`."""
    source: str = ""
    """The paper that describes the protocol."""
    asked_for: tuple[str, ...] = ()
    """Claims that are checked only where an instance or `--property` names them."""
    inductive: tuple[str, ...] = ()
    """Invariants that the engines `induction` and `prove` prove together."""
    flawed: str = ""
    """`module:Class` of a subclass with the known mistakes; the module is beside the manifest.

    Its variables are always part of the state. Its methods run if a flaw is on, if one of its
    parameters is changed, or if a subclass of the spec calls a method that only it has.
    """
    invariants: tuple[str, ...] = ()
    """Modules whose claims are all checked. `@named` can give a function another name.

    With `module:Class`, only the functions whose first parameter has that type are added, and the
    spec keeps its inherited claims.
    """
    without: tuple[str, ...] = ()
    """Claims to leave out of `invariants`. A class name leaves out all functions whose first
    parameter has that type."""
    own_bounds: bool = False
    """For a spec that extends a built-in one. `check --flaw` normally takes its parameters from an
    instance that has the flaw, and looks in the built-in spec's manifest too. If true, it does not
    look there.
    """
    extends: str = ""
    """A built-in model, in place of `spec`. This model gets its spec, claims, `[nodes]` and
    counterexamples, and `quorate ci` does not check its instances again."""
    module_path: tuple[str, ...] = ()
    """Folders with further TLA+ modules, from the manifest's folder."""
    grow: tuple[str, ...] = ()
    """Constants of a TLA+ module that tests of code may raise: numbers, and sets of names."""
    data: tuple[str, ...] = ()
    """Sets of model values of a TLA+ module that take no part in diagrams, such as keys."""

    def validate(self) -> None:
        """Raise ManifestError unless the invariant holds."""
        if self.extends and (self.spec or self.flawed):
            raise ManifestError("`extends` cannot be combined with `spec` or `flawed`")


@dataclass(frozen=True)
class PropertyEntry:
    """A property that lives outside the spec."""

    name: str
    """The name in commands and reports."""
    target: str
    """`module:function`; the function takes the spec as its first parameter."""


@dataclass(frozen=True)
class ImplementationEntry:
    """An implementation of the model, which `quorate ci` tests."""

    name: str
    """The name for `--against`."""
    adapter: str = ADAPTER
    """`module:name` of its adapter, or of its class of free nodes."""
    package: str = ""
    """The code's name on PyPI, which enables `--against NAME@VERSION`."""
    instance: str = ""
    """The instance to test the code in, even a large one. Small instances that differ from it only
    in node counts and bounds are tested too. The default is every instance without flaws that holds
    and has at most 5,000 states. A TLA+ module has the configuration of this instance, or else of
    the first that is to hold, without its `SYMMETRY` and `VIEW`."""
    parameters: Mapping[str, Setting] = dataclasses.field(default_factory=dict)
    """Values that replace those of each instance while this code is tested."""
    expected: str = "conforms"
    """`conforms`, or `diverges` for a known bug."""
    because: str = ""
    """The reason for `diverges`."""
    divergences: tuple[str, ...] = ()
    """The known divergences, as `ci` prints them: `"action: variable"`, or a failure of nodes."""
    mistakes: Mapping[str, Setting] = dataclasses.field(default_factory=dict)
    """Known bugs, as `{ instance = "reason" }`: the code follows that instance's counterexample."""
    fast: bool = True
    """If false, it is tested only with `--slow`."""
    command: tuple[str, ...] = ()
    """A program that speaks JSON lines, in place of `adapter`. It runs in the manifest's folder."""
    build: tuple[str, ...] = ()
    """A command that runs once before `command`, in the same folder."""
    folder: str = ""
    """Another folder for both commands, from that of the manifest."""
    language: str = ""
    """`go`, `rust`, `java` or `typescript` if `command` runs a test from `init --language`."""
    other_instances: tuple[str, ...] = ()
    """The instances to test beside `instance`, in place of the small ones that resemble it."""
    beyond: bool = False
    """If true, each step is asked for in every state that forbids it, as with `--beyond`."""
    background: tuple[str, ...] = ()
    """The actions that a program takes by itself, when a timer fires or a worker wakes."""
    folders: Mapping[str, Setting] = dataclasses.field(default_factory=dict)
    """The folders of a program that each crash strikes, as `{ Crash = "{n}, {n}-log" }`."""

    def validate(self) -> None:
        """Raise ManifestError unless the invariants hold."""
        if self.other_instances and not self.instance:
            raise ManifestError("`other_instances` needs an `instance`")
        if self.command and (self.adapter != ADAPTER or self.package):
            raise ManifestError("`command` cannot be combined with `adapter` or `package`")
        for key in "build", "folder", "language", "background", "folders":
            if getattr(self, key) and not self.command:
                raise ManifestError(f"`{key}` needs the `command` that runs the program")
        if not all(isinstance(names, str) and names.strip() for names in self.folders.values()):
            raise ManifestError('folders: give each crash its names, as in `Crash = "{n}, logs"`')
        if self.language:
            _require_among("language", self.language, TEST_LANGUAGES)
        _require_among("expected", self.expected, CODE_EXPECTED)
        if (self.expected == "diverges") != bool(self.because.strip()):
            raise ManifestError("`because` and expected = 'diverges' must be given together")
        if self.divergences and self.expected != "diverges":
            raise ManifestError("`divergences` needs expected = 'diverges'")
        _require_reasons("mistakes", self.mistakes)


@dataclass(frozen=True)
class RefiningCodeEntry:
    """The code of a model that refines this one, on which counterexamples are replayed."""

    name: str
    """The name for `--against` and for an instance's `implementation`."""
    model: str
    """The model with the code: a name, or `file.py:Class` from the manifest's folder."""
    implementation: str = ""
    """One of that model's implementations; by default its first."""
    parameters: Mapping[str, Setting] = dataclasses.field(default_factory=dict)
    """The parameters of the detailed model. With `{ participants = "rms" }`, `participants` gets
    the value of this model's `rms`. Parameters with the same name need no entry."""
    flaws: Mapping[str, Setting] = dataclasses.field(default_factory=dict)
    """`{ abstract = "concrete, another" }`; by default the flaw of the same name."""
    through: tuple[str, ...] = ()
    """The refinement mappings that lead from `model` to this model. By default Quorate takes the
    shortest chain, if only one is shortest."""
    ignore: tuple[str, ...] = ()
    """Abstract variables that the run need not follow."""
    detour: bool = False
    """If no run follows every step, follow as many as possible and then any way to the
    violation."""
    max_states: int = 20_000
    """The most states to expand."""


@dataclass(frozen=True)
class LogEntry:
    """Logs that `quorate validate` reads."""

    name: str
    """The name for `--map`."""
    map: str
    """`module:name` of a `LogMap`."""
    parameters: Mapping[str, Setting] = dataclasses.field(default_factory=dict)
    """An instance as large as real runs are."""
    model: str = ""
    """Another model that judges these logs, if this one covers only some real runs."""
    skip: tuple[str, ...] = ()
    """The claims that are not judged on these logs, such as those that real runs need not keep."""


@dataclass(frozen=True)
class OutOfReachEntry:
    """A known flaw that no instance of the model shows. No field is empty."""

    name: str
    """The flaw's name."""
    about: str
    """A description of the mistake."""
    source: str
    """The paper or report that it is known from."""
    reason: str
    """The reason why no instance shows it."""
    tried: str
    """The bounds, states and time spent."""

    def validate(self) -> None:
        """Raise ManifestError unless the invariant holds."""
        for field in dataclasses.fields(self):
            if not getattr(self, field.name).strip():
                raise ManifestError(f"{field.name!r} is empty")


@dataclass(frozen=True)
class LimitEntry:
    """A known limit of the design, beyond which `quorate review` does not check it."""

    parameters: tuple[str, ...]
    """The bounds and node sets that are not raised, and the faults that are not switched on."""
    because: str
    """The reason why the claims fail beyond the instances."""
    claims: tuple[str, ...] = ()
    """The claims that have this limit; by default all."""

    def validate(self) -> None:
        """Raise ManifestError unless there is a reason."""
        if not self.because.strip():
            raise ManifestError("'because' is empty")


@dataclass(frozen=True)
class SurvivorEntry:
    """A mutant that no check detects, named as `quorate mutate` prints it."""

    within: str
    """`Class.method`, or in a module the definition or the label."""
    text: str
    """The mutated expression, or its first line."""
    because: str
    """The reason why it is harmless."""
    mistake: str = ""
    """The change; by default all mutants of the expression."""
    implementation: str = ""
    """The implementation, for a mutant of code."""

    def validate(self) -> None:
        """Raise ManifestError unless there is a reason."""
        if not self.because.strip():
            raise ManifestError("'because' is empty")


@dataclass(frozen=True)
class InstanceEntry:
    """A bounded instance and what a check of it must say."""

    name: str
    """The name for `--instance`."""
    parameters: Mapping[str, Setting] = dataclasses.field(default_factory=dict)
    """Values of the parameters; a node set is given by its size. Required for a class. For a TLA+
    module, they override constants, and a string has the syntax of a `.cfg`."""
    flaws: tuple[str, ...] = ()
    """The flaws that are switched on."""
    properties: tuple[str, ...] | None = None
    """The claims to check; the list may include `deadlock`. The default is all claims
    except those under `asked_for`."""
    expected: str = "holds"
    """`holds`, `violated` or `error`."""
    violates: str | None = None
    """The claim that must fail. Give it exactly when `expected` is not `holds`."""
    length: int | None = None
    """The number of states in the shortest counterexample. For a lasso, count the states of the one
    that `check` finds, including the state that closes the loop. Needs `violates`."""
    distinct: int | None = None
    """The expected number of distinct states."""
    generated: int | None = None
    """The expected number of generated states."""
    depth: int | None = None
    """The expected depth."""
    provenance: str = ""
    """The source of the counts, such as TLC. Required with any count."""
    symmetry: bool | None = None
    """Search with `--symmetry`; the counts are then those of the reduced search."""
    fast: bool = True
    """If false, it is checked only with `--slow`."""
    witnesses: tuple[str, ...] = ()
    """Witnesses that must be reached."""
    implementation: str | None = None
    """The implementation or lift on which the counterexample is replayed."""
    replay: str | None = None
    """The expected outcome of that replay, such as `reproduced`. Needs `implementation`.

    `inconclusive` also admits `not_reproduced`, with a warning.
    """
    control: str = ""
    """A note for readers, on an instance that has a flaw and still holds. It says why."""
    loop: int | None = None
    """For a lasso, the index of the state that its loop returns to; less than `length`."""
    partial_order: bool = False
    """Search with `--partial-order`; the counts are then those of the reduced search."""
    empty: Mapping[str, Setting] = dataclasses.field(default_factory=dict)
    """Claims that `quorate review` finds empty here, each with the reason to list it anyway."""
    cfg: str = ""
    """The configuration of a TLA+ module, from the manifest's folder. The default is the `.cfg`
    with the module's name."""
    view: bool = True
    """If false, the `VIEW` of that configuration is ignored."""
    deadlock: bool | None = None
    """Turns the check for deadlock on or off, in place of what a `@process` or a `.cfg` implies."""
    reduce: bool = False
    """Search with `--reduce`; the counts are then those of the reduced search."""

    @property
    def is_reduced(self) -> bool:
        """True if more than symmetry keeps its counts below those of a full search."""
        return self.partial_order or self.reduce

    @property
    def is_promise(self) -> bool:
        """True if the manifest says that the correct design keeps its claims here."""
        return self.expected == "holds" and not self.flaws

    def validate(self) -> None:
        """Raise ManifestError unless the invariants hold."""
        if self.deadlock is False and DEADLOCK in (self.violates, *(self.properties or ())):
            raise ManifestError("`deadlock` is false, but `violates` or `properties` names it")
        _require_among("expected", self.expected, EXPECTED)
        if (self.expected == "holds") != (self.violates is None):
            raise ManifestError("`violates` goes with an expected verdict other than 'holds'")
        for key in "length", "loop":
            if getattr(self, key) is not None and self.violates is None:
                raise ManifestError(f"`{key}` needs `violates`: no counterexample is expected")
        if self.loop is not None and self.length is not None and self.loop >= self.length:
            raise ManifestError(f"loop = {self.loop}: the last state is {self.length - 1}")
        if self.replay is not None and self.implementation is None:
            raise ManifestError("`replay` needs an `implementation`")
        if self.replay is not None:
            _require_among("replay", self.replay, [outcome.value for outcome in Outcome])
        counts = (self.distinct, self.generated, self.depth)
        if any(count is not None for count in counts) and not self.provenance:
            raise ManifestError("counts need a `provenance`: who measured them")
        if self.control and self.expected != "holds":
            raise ManifestError("a `control` is expected to hold")
        _require_reasons("empty", self.empty)


def _require_among(key: str, value: str, allowed: Collection[str]) -> None:
    if value not in allowed:
        raise ManifestError(f"{key} = {value!r} (allowed: {', '.join(allowed)})")


def _require_reasons(key: str, reasons: Mapping[str, Setting]) -> None:
    for name, reason in reasons.items():
        if not isinstance(reason, str) or not reason.strip():
            raise ManifestError(f"{key}: {name!r} needs a reason, not {reason!r}")


@dataclass(frozen=True)
class RunEntry:
    """A scripted run, for a violation that a search would take too long to find."""

    name: str
    """The run's name."""
    parameters: Mapping[str, Setting]
    """Values of the parameters."""
    steps: tuple[str, ...]
    """The steps as a trace shows them, from the initial state."""
    violates: str
    """The claim that the last state breaks."""
    flaws: tuple[str, ...] = ()
    """The flaws that are switched on."""


@dataclass(frozen=True)
class DefectEntry:
    """A defect of an implementation that has versions, shown by a trace."""

    name: str
    """The instance or run whose trace shows it."""
    implementation: str
    """An implementation with a `package`."""
    about: str
    """A description of the defect."""
    since: str
    """The first version that reproduces the trace."""
    shown: str
    """A version to see it in."""
    fixed: str = ""
    """The first later version that does not reproduce it, if there is one."""
    report: str = ""
    """The report that it is known from, if there is one."""


@dataclass(frozen=True)
class MeasureEntry:
    """A question for `quorate measure` and the report. The keys are that command's options."""

    name: str
    """The name in the report."""
    rates: str = ""
    """A file of rates, from the manifest's folder; by default the manifest itself."""
    instance: str = ""
    """The instance; by default the first."""
    parameters: Mapping[str, Setting] = dataclasses.field(default_factory=dict)
    """Overrides of that instance's parameters."""
    share: str = ""
    """A method of the spec. Asks for the share of time in which it is true, in the long run."""
    recovery: str = ""
    """A method of the spec. Asks how long it takes to become true again."""
    reach: str = ""
    """A method of the spec. Asks how long it takes to become true for the first time."""
    by: str = ""
    """A duration. Asks for the probability that `reach` has become true by then."""
    per: str = ""
    """A counter, action, method or duration. Asks for costs per unit: `commit` gives the cost of
    each commit."""
    sensitivity: bool = False
    """If true, the rates are ranked by their effect."""
    sweep: str = ""
    """`NAME=A,B,C` or `NAME=A..B`: a parameter or rate, and its values."""
    fast: bool = True
    """If false, the report has it only with `--slow`."""
    mean: str = ""
    """A method or a variable. Asks for its mean in the long run."""


@dataclass(frozen=True)
class NodesEntry:
    """The cluster in which free nodes are tested. Its other keys are the options of the nodes."""

    parameters: Mapping[str, Setting] = dataclasses.field(default_factory=dict)
    """Values that replace those of the first instance, such as the number of servers."""
    model: str = ""
    """Another model that judges the nodes, if this one is too abstract to have any."""
    traces: tuple[str, ...] = ()
    """Files or folders of further traces that steer runs, from the manifest's folder."""
    runs: int | None = None
    """The number of runs in a campaign, unless `--runs` gives another."""

    def validate(self) -> None:
        """Raise ManifestError unless the invariant holds."""
        if self.runs == 0:
            raise ManifestError("runs = 0 (allowed: 1 or more)")


FAMILIES: dict[str, type] = {
    "properties": PropertyEntry,
    "instances": InstanceEntry,
    "implementations": ImplementationEntry,
    "out_of_reach": OutOfReachEntry,
    "logs": LogEntry,
    "runs": RunEntry,
    "defects": DefectEntry,
    "survivors": SurvivorEntry,
    "lifts": RefiningCodeEntry,
    "measures": MeasureEntry,
    "limits": LimitEntry,
    ACCEPTED_DOUBTS: AcceptedDoubt,
}
"""The arrays of tables in a manifest, each with the class whose fields are its keys."""
