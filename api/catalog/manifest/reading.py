"""Reads a manifest, and checks how its tables refer to each other."""

from __future__ import annotations

import dataclasses
import functools
import typing
from collections.abc import Callable, Collection, Iterator, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from quorate.harness.nodes.options import OPTION_NAMES, NodeOptions
from quorate.language.base.kinds import Kind, with_a_crash
from quorate.language.roles.table import Role, SpecRoles
from quorate.support import toml
from quorate.support.omissions.acceptances import ACCEPTED_DOUBTS, AcceptedDoubt, require_subjects
from quorate.support.suggestions import unknown

from ..built_in import adapter_of, is_built_in
from .entries import (
    ADAPTER,
    FAMILIES,
    DefectEntry,
    ImplementationEntry,
    InstanceEntry,
    LimitEntry,
    LogEntry,
    ManifestError,
    ManifestSpecEntry,
    MeasureEntry,
    NodesEntry,
    OutOfReachEntry,
    PropertyEntry,
    RefiningCodeEntry,
    RunEntry,
    SurvivorEntry,
)

T = typing.TypeVar("T")

_MOST_LISTED = 30  # names in an error
SURVIVORS = "survivors.toml"
RATE_TABLES = ("rates", "choices", "counters", "dependencies", "bounds")
"""The tables of a file of rates, which may also stand in a manifest."""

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
        dataclasses.replace(code, adapter=found) if code.adapter == ADAPTER else code
        for code in listed or [ImplementationEntry(model)]
    )


def _kinds(table: toml.TomlTable) -> dict[str, Kind]:
    allowed = [kind.value for kind in Kind]
    kinds = {}
    for action, entry in table.entry("kinds", {}).table().items():
        if entry.value not in allowed:
            raise entry.error(unknown("kind of step", str(entry.value), allowed))
        kinds[action] = Kind(entry.value)
    return with_a_crash(kinds)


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
            raise row.error(
                "'parameters' is missing; if all have defaults, write `parameters = {}`"
            )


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
        targets += [row.table().entry(key, ADAPTER) for row in table.entry(family, []).rows()]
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
