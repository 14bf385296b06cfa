"""`manifest.toml`: the instances of a model and their expected results.

Built-in and user models share this format. Reading it imports nothing: specs, properties and
adapters remain names until they are needed.
"""

from __future__ import annotations

import dataclasses
import functools
import typing
from collections.abc import Callable, Collection, Iterator, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from quorate.harness.nodes.options import OPTION_NAMES, NodeOptions
from quorate.language.base.kinds import Kind
from quorate.language.declare.flaws import MANIFEST as MANIFEST
from quorate.language.roles.table import Role, SpecRoles
from quorate.support import toml
from quorate.support.errors import FileError
from quorate.support.omissions.acceptances import ACCEPTED_DOUBTS, AcceptedDoubt, require_subjects
from quorate.support.suggestions import unknown
from quorate.traces.trace import Outcome, Setting

from .built_in import adapter_of, is_built_in

T = typing.TypeVar("T")

_ADAPTER = "adapter:adapter"
_MOST_LISTED = 30  # names in an error
SURVIVORS = "survivors.toml"
EXPECTED = ("holds", "violated", "error")
TEST_LANGUAGES = "go", "rust", "java", "typescript"
CODE_EXPECTED = ("conforms", "diverges")
RATE_TABLES = ("rates", "choices", "counters", "dependencies", "bounds")
"""The tables of a file of rates, which may also stand in a manifest."""
DEADLOCK = "deadlock"
"""The name under which the absence of deadlocks is asked for among the properties."""

_OF_MODULES = ("kinds", "actors", "data", "module_path", "grow", "cfg", "view")
_OF_CLASSES = (
    "flaws",
    "flawed",
    "no_code",
    "invariants",
    "without",
    "own_bounds",
    "lifts",
    "measures",
)

SMALL = 1_000
"""The number of distinct states that an implementation can be driven through in seconds."""


class ManifestError(FileError):
    """A manifest that cannot be used; the message says which file, which entry and why."""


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
    adapter: str = _ADAPTER
    """`module:name` of its adapter, or of its class of free nodes."""
    package: str = ""
    """The code's name on PyPI, which enables `--against NAME@VERSION`."""
    instance: str = ""
    """The instance to test the code in, even a large one. Small instances that differ from it only
    in node counts and bounds are tested too. The default is every instance without flaws that holds
    and has at most 5,000 states."""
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
    """If true, the code is asked for every step that the spec forbids, as with `--beyond`."""

    def validate(self) -> None:
        """Raise ManifestError unless the invariants hold."""
        if self.other_instances and not self.instance:
            raise ManifestError("`other_instances` needs an `instance`")
        if self.command and (self.adapter != _ADAPTER or self.package):
            raise ManifestError("`command` cannot be combined with `adapter` or `package`")
        for key in "build", "folder", "language":
            if getattr(self, key) and not self.command:
                raise ManifestError(f"`{key}` needs the `command` that runs the program")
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


@dataclass(frozen=True)
class Manifest:
    """A validated manifest. The code it names has not been imported.

    Names are unique within each table, and instances name only listed implementations. Without
    properties of its own, a model inherits those of its base specs. `flaws` maps each flaw to its
    source. `asked_for` lists properties that are checked only by name or by an instance, since they
    depend on parameters. `inductive` lists invariants that are inductive together. The first
    instance is the default and has no flaws. `no_code` maps flaws that no code can have to reasons.
    """

    path: Path
    name: str
    spec: str
    title: str
    source: str = ""
    asked_for: tuple[str, ...] = ()
    inductive: tuple[str, ...] = ()
    properties: tuple[PropertyEntry, ...] = ()
    instances: tuple[InstanceEntry, ...] = ()
    implementations: tuple[ImplementationEntry, ...] = ()
    flaws: Mapping[str, str] = dataclasses.field(default_factory=dict)
    out_of_reach: tuple[OutOfReachEntry, ...] = ()
    logs: tuple[LogEntry, ...] = ()
    runs: tuple[RunEntry, ...] = ()
    defects: tuple[DefectEntry, ...] = ()
    survivors: tuple[SurvivorEntry, ...] = ()
    flawed: str = ""
    invariants: tuple[str, ...] = ()
    without: tuple[str, ...] = ()
    own_bounds: bool = False
    lifts: tuple[RefiningCodeEntry, ...] = ()
    no_code: Mapping[str, str] = dataclasses.field(default_factory=dict)
    measures: tuple[MeasureEntry, ...] = ()
    limits: tuple[LimitEntry, ...] = ()
    extends: str = ""
    nodes: NodesEntry = dataclasses.field(default_factory=NodesEntry)
    node_options: Mapping[str, object] = dataclasses.field(default_factory=dict)
    module_path: tuple[str, ...] = ()
    grow: tuple[str, ...] = ()
    kinds: Mapping[str, Kind] = dataclasses.field(default_factory=dict)
    accepted_doubts: tuple[AcceptedDoubt, ...] = ()
    data: tuple[str, ...] = ()
    actors: Mapping[str, str] = dataclasses.field(default_factory=dict)
    roles: SpecRoles = dataclasses.field(default_factory=SpecRoles)

    @property
    def module(self) -> Path | None:
        """The file of the spec, if it is a TLA+ module."""
        return self.path.parent / self.spec if self.spec.lower().endswith(".tla") else None

    def require_roles(self, candidates: Callable[[Role], Collection[str]]) -> None:
        """Raise ManifestError for a name under `[roles]` that cannot play its role in the spec."""
        for role, names in self.roles.declared.items():
            for name in names:
                if name not in (known := candidates(role)):
                    error = unknown("name", name, known, only_close=len(known) > _MOST_LISTED)
                    raise ManifestError(f"{self.path}: [roles] {role.value}: {error}")

    def lift(self, name: str | None) -> RefiningCodeEntry | None:
        """The lift of that name, if there is one."""
        return next((lift for lift in self.lifts if lift.name == name), None)

    def explained_mutants(self) -> tuple[SurvivorEntry, ...]:
        """Read the model's entries in `survivors.toml` beside the manifest, and add its own."""
        path = self.path.with_name(SURVIVORS)
        if not path.is_file():
            return self.survivors
        table = toml.read(path, ManifestError).table()
        return self.survivors + _entries(table, self.name, SurvivorEntry)

    def instance(self, name: str) -> InstanceEntry:
        """The instance of that name; UsageError where there is none."""
        for entry in self.instances:
            if entry.name == name:
                return entry
        raise unknown(f"instance of {self.name}", name, [entry.name for entry in self.instances])

    def instance_for(self, implementation: str) -> str:
        """The instance that an implementation names, or else the first that is to hold."""
        named = (x.instance for x in self.implementations if x.name == implementation)
        holding = (x.name for x in self.instances if x.expected == "holds")
        return next(filter(None, (*named, *holding)), "")

    def driven_on(self, code: ImplementationEntry) -> InstanceEntry:
        """The instance for an implementation that is tested in only one, as with `--cover`.

        That is the one it names, else the largest that is small: of those without flaws that hold
        and have at most `SMALL` distinct states, the one with the most. Where all are larger, it is
        the smallest, and where nothing is counted, or there are other `parameters`, the first.
        """
        if code.instance or code.parameters:
            return self.instance(code.instance or self.instances[0].name)
        usual = [entry for entry in self.instances if entry.is_promise]
        usual = [entry for entry in usual if entry.distinct is not None and not entry.is_reduced]
        sizes = {entry.name: _size(entry) for entry in usual}
        small = {name: size for name, size in sizes.items() if size <= SMALL}
        if small:
            return self.instance(max(small, key=small.__getitem__))
        return self.instance(min(sizes, key=sizes.__getitem__, default=self.instances[0].name))


def _size(entry: InstanceEntry) -> int:
    """Estimate the unreduced state count: three symmetric nodes have six permutations."""
    return (entry.distinct or 0) * (6 if entry.symmetry else 1)


def describes_a_model(path: Path) -> bool:
    """Return True if the file has `[model]`; other tools also use the name `manifest.toml`.

    Raises ManifestError for a file that is not TOML.
    """
    return "model" in read_table(path)


def read_table(path: Path) -> dict[str, Any]:
    """Parse a TOML file. Raises ManifestError."""
    return dict(toml.read(path, ManifestError).value)


def entry_of(row: Mapping[str, Any], kind: type[T], where: str) -> T:
    """A table that comes from no file as the dataclass `kind`. Raises ManifestError."""
    return toml.TomlEntry(dict(row), where, raises=ManifestError).decoded(kind)


def load(path: Path) -> Manifest:
    """Read and check a manifest. Raises ManifestError."""
    return _manifest(path, toml.text_of(path, ManifestError))


@functools.lru_cache(maxsize=512)  # a manifest may be asked for under several paths
def _manifest(path: Path, text: str) -> Manifest:
    """Parse a manifest. Cached, because each replayed trace looks manifests up."""
    whole = toml.parse(path, text, ManifestError)
    tables = "model", "flaws", "no_code", "kinds", "actors", "nodes", "roles"
    table = whole.table((*tables, *FAMILIES, *RATE_TABLES))
    if not isinstance(whole.value.get("model"), dict):
        raise whole.error("no [model] table")
    about = table["model"].decoded(ManifestSpecEntry)
    entries: dict[str, Any] = {key: _entries(table, key, kind) for key, kind in FAMILIES.items()}
    entries["implementations"] = _with_adapters(entries["implementations"], about.name, path)
    nodes, node_options = _nodes(table)
    manifest = Manifest(
        path=path,
        **dataclasses.asdict(about),
        **entries,
        flaws=_by_flaw(table, "flaws", "source"),
        no_code=_by_flaw(table, "no_code", "reason"),
        nodes=nodes,
        node_options=node_options,
        kinds=_kinds(table),
        actors=_actors(table),
        roles=_roles(table),
    )
    _require_language(manifest, table)
    _require_targets(manifest, table)
    _require_references(manifest, table)
    if manifest.instances and manifest.instances[0].flaws:
        first = table["instances"].rows()[0].table()["flaws"]
        raise first.error("the first instance is the default and cannot have flaws")
    return manifest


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
    """`module:Class` of a subclass with the known mistakes; the module is beside the manifest."""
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


def _nodes(table: toml.TomlTable) -> tuple[NodesEntry, dict[str, object]]:
    """Split `[nodes]` into its own keys and the options of the nodes."""
    own_keys = [field.name for field in dataclasses.fields(NodesEntry)]
    nodes = table.entry("nodes", {}).table([*own_keys, *OPTION_NAMES])
    options = {key: entry.value for key, entry in nodes.items() if key not in own_keys}
    for key, value in options.items():
        with nodes[key].blamed():
            NodeOptions().updated({key: value})
    own = {key: entry.value for key, entry in nodes.items() if key in own_keys}
    return table.whole.child("nodes", own).decoded(NodesEntry), options


def _with_adapters(
    listed: tuple[ImplementationEntry, ...], model: str, path: Path
) -> tuple[ImplementationEntry, ...]:
    """Add the adapter of a built-in model, which is found without an entry."""
    found = adapter_of(model) if is_built_in(path) else None
    if found is None:
        return listed
    return tuple(
        dataclasses.replace(code, adapter=found) if code.adapter == _ADAPTER else code
        for code in listed or [ImplementationEntry(model)]
    )


def _kinds(table: toml.TomlTable) -> dict[str, Kind]:
    allowed = [kind.value for kind in Kind]
    kinds = {}
    for action, entry in table.entry("kinds", {}).table().items():
        if entry.value not in allowed:
            raise entry.error(unknown("kind of step", str(entry.value), allowed))
        kinds[action] = Kind(entry.value)
    return kinds


def _roles(table: toml.TomlTable) -> SpecRoles:
    entries = table.entry("roles", {}).table([role.value for role in Role])
    return SpecRoles({Role(key): entry.typed(tuple[str, ...]) for key, entry in entries.items()})


def _actors(table: toml.TomlTable) -> dict[str, str]:
    actors = {}
    for action, entry in table.entry("actors", {}).table().items():
        if not (isinstance(entry.value, str) and entry.value.strip()):
            raise entry.error('expected a parameter of the action or a role, such as "coordinator"')
        actors[action] = entry.value
    return actors


def _require_language(manifest: Manifest, table: toml.TomlTable) -> None:
    """Refuse the keys that have a meaning only in the other language."""
    foreign = _OF_CLASSES if manifest.module else _OF_MODULES
    other = "a spec in Python" if manifest.module else "a TLA+ module"
    for part in (table.whole, table["model"], *table.entry("instances", []).rows()):
        for key, entry in part.table().items():
            is_family = part is table.whole and key == "properties" and manifest.module
            if (key in foreign or is_family) and entry.value not in ([], {}):
                raise entry.error(f"this is only for {other}")
    for row in table.entry("instances", []).rows():
        if manifest.module is None and "parameters" not in row.value:
            raise row.error("'parameters' is missing")


def _require_targets(manifest: Manifest, table: toml.TomlTable) -> None:
    """Validate the names of code."""
    model = table["model"].table()
    targets = []
    if not model.take("extends", str, ""):
        if manifest.module is None:
            targets.append(model["spec"])
        model.take("title", str)
    if model.take("flawed", str, ""):
        targets.append(model["flawed"])
    for family, key in (("properties", "target"), ("implementations", "adapter"), ("logs", "map")):
        targets += [row.table().entry(key, _ADAPTER) for row in table.entry(family, []).rows()]
    for target in targets:
        module, colon, name = target.value.partition(":")
        if not (module and colon and name.isidentifier()):
            raise target.error(f"{target.value!r} is not `module:name`")


def _require_references(manifest: Manifest, table: toml.TomlTable) -> None:
    """Validate the names by which entries refer to each other."""

    def rows(family: str) -> Iterator[tuple[toml.TomlEntry, Any]]:
        return zip(table.entry(family, []).rows(), getattr(manifest, family), strict=False)

    def require(row: toml.TomlEntry, key: str, what: str, allowed: list[str]) -> None:
        if key in row.value and row.value[key] not in allowed:
            raise row.table()[key].error(unknown(what, row.value[key], allowed))

    known = sorted(entry.name for entry in manifest.implementations)
    shown = [entry.name for entry in manifest.instances] + [run.name for run in manifest.runs]
    for row, _ in rows("defects"):
        require(row, "name", "instance or run", shown)
        require(row, "implementation", "implementation", known)
    for row, code in rows("implementations"):
        with row.blamed():
            _judged_on(manifest, code)
    for row, lift in rows("lifts"):
        if lift.name in known:
            raise row.error(f"{lift.name!r}: the name is taken by an implementation")
        known.append(lift.name)
    for row, _ in rows("instances"):
        require(row, "implementation", "implementation", known)
    for row, doubt in rows(ACCEPTED_DOUBTS):
        require(row, "implementation", "implementation", known)
        require_subjects(row)
        with row.blamed():
            for name in doubt.instances:
                manifest.instance(name)


def _judged_on(manifest: Manifest, code: ImplementationEntry) -> None:
    """Validate the instances that an implementation refers to."""
    for name in code.mistakes:
        if manifest.instance(name).expected == "holds":
            raise ManifestError(f"mistakes: {name!r} is expected to hold")
    is_inherited = manifest.extends and not manifest.instances
    if code.instance and not is_inherited and manifest.instance(code.instance).flaws:
        raise ManifestError(f"instance = {code.instance!r}: it has flaws")
    for entry in map(manifest.instance, code.other_instances):
        if entry.flaws or entry.violates:
            raise ManifestError(f"other_instances: {entry.name!r} has flaws, or does not hold")


def _by_flaw(table: toml.TomlTable, key: str, what: str) -> dict[str, str]:
    whole = table.entry(key, {})
    if not isinstance(whole.value, dict):
        raise whole.error(f'write the flaws as one table [{key}], with FLAW = "{what}"')
    for name, text in whole.value.items():
        if not isinstance(text, str) or not text.strip():
            raise whole.table()[name].error(f"must be its {what}, not {text!r}")
    return whole.value


def _entries(table: toml.TomlTable, family: str, kind: type[T]) -> tuple[T, ...]:
    rows = table.entry(family, [])
    if not isinstance(rows.value, list):
        raise rows.error(f"write each of the {family} as [[{family}]]")
    found: dict[str | int, T] = {}
    for number, row in enumerate(rows.rows()):
        entry = row.decoded(kind)
        if (name := row.value.get("name", number)) in found:  # survivors have no names
            raise row.error(f"{name!r}: the name is taken")
        found[name] = entry
    return tuple(found.values())
