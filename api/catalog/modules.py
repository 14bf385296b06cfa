"""A TLA+ module with one of its configurations as a `Model`."""

from __future__ import annotations

import os
import re
import time
from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass, field, fields, replace
from functools import cached_property, partial
from pathlib import Path
from typing import TYPE_CHECKING, Any

from quorate.checkers.result import POSTCONDITION, PYTHON, SWARM
from quorate.harness.nodes.options import NodeOptions
from quorate.language.base.diagnostics import Diagnostic, SpecErrors
from quorate.language.base.kinds import Kind, SourceSpan
from quorate.language.declare.flaws import manifest_beside
from quorate.language.inspection import MutationSite, SourceEditor
from quorate.language.instance import Instance
from quorate.language.progress import fairness_text
from quorate.language.roles.table import Role
from quorate.language.tlaplus.constants import is_node_set, parsed_setting
from quorate.language.tlaplus.core.specification import Specification
from quorate.language.tlaplus.formulas.tlc import draws_in
from quorate.language.tlaplus.instance import SEED, ModuleInstance, ModuleSource
from quorate.language.tlaplus.library.index import module_paths
from quorate.support.errors import UsageError
from quorate.support.files import from_here, relative_path
from quorate.support.omissions import SourceLine
from quorate.support.suggestions import suggestion, unknown
from quorate.traces.trace import DATA, Setting, role_entries

from ..observer import DoubtNote, notify
from .manifest import InstanceEntry, Manifest, ManifestError, describes_a_model, load
from .model import Model, Parameter, SpecLanguage
from .projects import project_of
from .properties import PropertyInfo

if TYPE_CHECKING:
    from quorate.language.bound_parameters import SizeAttributes
    from quorate.reports.contents import SpecGlossary

    from .texts.contents import SpecTexts


@dataclass(frozen=True)
class ModuleModel(Model):
    """A spec in TLA+. It is read on first use, with the constants in `given`.

    If the user has named the configuration, it `is_pinned`, and no instance can change it.
    """

    source: ModuleSource
    is_pinned: bool = False
    given: Mapping[str, Setting] = field(default_factory=dict)
    found_at: int = field(default_factory=time.time_ns, compare=False)

    language = SpecLanguage(
        compiles_ahead=False,
        has_layers=False,
        is_python=False,
        start="its initial predicate",
        no_symmetry="the configuration has no SYMMETRY that renames anything",
        plain_options=("--symmetry",),
        more_claims="a definition can be named too, unless it has parameters or is an action",
        allowing_deadlock=(
            "if the spec may stop there, --no-deadlock, or CHECK_DEADLOCK FALSE in the .cfg",
        ),
    )

    def __reduce__(self) -> tuple[Any, ...]:
        """Leave out what was read: the process that gets the model reads its own files."""
        return ModuleModel, tuple(getattr(self, each.name) for each in fields(self))

    @cached_property
    def _instance(self) -> ModuleInstance:
        instance = self.source.instance(self.given)
        if self.manifest is not None:
            _require_names(self.manifest, instance)
        for warning in instance.specification.module.warnings:
            notify(DoubtNote(_warning_text(warning)))
        return instance

    @property
    def specification(self) -> Specification:
        """The actions and claims. Raises UsageError, SpecErrors."""
        return self._instance.specification

    @property
    def spec_name(self) -> str:
        """See `Model`."""
        return self.source.path.stem

    @property
    def origin(self) -> str:
        """See `Model`."""
        return f"{self.source.path} with {self.source.cfg_file}"

    @property
    def fairness(self) -> Mapping[str, str]:
        """See `Model`."""
        return {formula.name: fairness_text(formula) for formula in self._instance.ir.fairness}

    @property
    def ingredients(self) -> tuple[object, ...] | None:
        """The files that were read, and the manifest's part.

        None if a file may have changed since, or if no cache may keep what the module has read.
        """
        files = self.files
        try:
            texts = [(str(file), file.read_bytes()) for file in files]
            has_changed = any(file.stat().st_ctime_ns > self.found_at for file in files)
        except OSError:
            return None
        warnings = [warning.message for warning in self.specification.module.warnings]
        if any(read.is_confidential for read in self.source.inputs):
            return None
        inputs = sorted((read.name, read.digest) for read in self.source.inputs)
        return (
            None if has_changed else (*texts, *warnings, *inputs, repr((self.source, self.roles)))
        )

    @cached_property
    def parameters(self) -> dict[str, Parameter]:
        """The constants to which the configuration gives values."""
        found = {}
        for name, default in self.source.defaults.items():
            kind = "value" if isinstance(default, str) else type(default).__name__
            if self.source.is_sized(name):
                kind = "nodes"
            found[name] = Parameter(name, kind, type(default), default, parse=parsed_setting)
        return found

    def settable(self, name: str) -> Parameter:
        """A configuration can override any definition. The reader refuses unknown names."""
        return Parameter(name, "value", str, None, parse=parsed_setting)

    @cached_property
    def properties(self) -> dict[str, PropertyInfo]:
        """The claims, and the properties of which a part cannot be decided."""
        found = {
            claim.name: PropertyInfo(claim.name, claim.kind.value, "")
            for claim in self.specification.claims
        }
        for part in self.specification.unchecked:
            kind, text = (POSTCONDITION, "") if part.of_search else ("unchecked", part.reason)
            found.setdefault(part.source, PropertyInfo(part.source, kind, text))
        return found

    def parts_of(self, names: Iterable[str]) -> list[str]:
        """The claims into which some properties are split."""
        named = set(names)
        return [claim.name for claim in self.specification.claims if claim.source in named]

    @property
    def files(self) -> tuple[Path, ...]:
        """See `Model`."""
        return self.specification.module.files

    @property
    def data_files(self) -> tuple[Path, ...]:
        """See `Model`. A path that comes from the environment is not known."""
        found = []
        for read in self.specification.inputs:
            paths = Path(read.name), self.source.path.parent / read.name
            found += [path for path in paths if path.is_file()][:1]
        return tuple(found)

    @property
    def roles(self) -> Mapping[str, str]:
        """What the manifest says about diagrams."""
        if self.manifest is None:
            return {}
        data = {DATA: " ".join(self.manifest.data)} if self.manifest.data else {}
        declared = role_entries(self._instance.roles) if self.manifest.roles.declared else {}
        return {**self.manifest.actors, **data, **declared}

    @property
    def action_places(self) -> Mapping[str, SourceLine]:
        """See `Model`."""
        return {action.name: _line(action.span) for action in self.specification.actions}

    def place_of(self, claim: str) -> SourceLine:
        """See `Model`."""
        spans = {part.source: part.span for part in self.specification.unchecked}
        spans |= {part.name: part.span for part in self.specification.claims}
        return _line(spans[claim])

    def declaration_of(self, variable: str) -> SourceLine | None:
        """See `Model`."""
        variables = self.specification.module.variables
        return next((_line(each.span) for each in variables if each.name == variable), None)

    def runnable(self, parameters: Mapping[str, Any], flaws: tuple[str, ...]) -> ModuleInstance:
        """See `Model`."""
        if flaws:
            raise unknown(f"flaw of {self.name}", flaws[0], ())
        if repr(self.source.overrides(parameters)) == repr(self.source.overrides(self.given)):
            return self._instance
        return replace(self, given=parameters)._instance

    @property
    def sizes(self) -> SizeAttributes:
        """The constants that the manifest lets grow."""
        return self._instance.declared_sizes()

    @property
    def fixed_sizes(self) -> tuple[str, ...]:
        """See `Model`."""
        found = (name for name, each in self.parameters.items() if each.kind in ("nodes", "int"))
        return tuple(name for name in found if name not in self.source.growing)

    @property
    def sizes_for_code(self) -> tuple[str, ...]:
        """See `Model`."""
        return tuple(self.source.growing)

    def step_kinds(self, instance: Instance) -> dict[str, Kind | None]:
        """See `Model`."""
        return {action.name: action.kind for action in instance.ir.actions}

    def glossary(self, instance: Instance) -> SpecGlossary:
        """See `Model`."""
        from .texts.of_modules import module_glossary

        return module_glossary(instance)

    def texts(self, instance: Instance) -> SpecTexts:
        """See `Model`."""
        from .texts.of_modules import module_texts

        assert isinstance(instance, ModuleInstance)
        return module_texts(instance)

    @property
    def engines(self) -> tuple[str, ...]:
        """See `Model`."""
        return "explore", PYTHON, SWARM, "bmc", "induction"

    @property
    def checks_deadlock(self) -> bool:
        """See `Model`."""
        return self.specification.module.check_deadlock

    @property
    def reads_inputs(self) -> bool:
        """See `Model`."""
        return bool(self.specification.inputs)

    @property
    def seed_parameter(self) -> str | None:
        """See `Model`."""
        module = self.specification.module
        return SEED if draws_in(module) and SEED not in module.definitions else None

    @property
    def declares_symmetry(self) -> bool:
        """See `Model`."""
        return self.specification.module.symmetry is not None

    @property
    def options(self) -> tuple[str, ...]:
        """See `Model`."""
        return () if self.source.uses_view else ("--no-view",)

    @property
    def _implied_node_options(self) -> NodeOptions:
        """A module may crash and restart a node in one step, which has either kind."""
        kinds = {Kind.CRASH, Kind.RESTART}.intersection(self.source.kinds.values())
        return NodeOptions(restarts=True if len(kinds) == 1 else None)

    def name_with(self, cfg: Path) -> str:
        """See `Model`. A file that is not in the current folder may be beside the module."""
        path = self.source.path
        files = [
            place for name in (cfg, Path(f"{cfg}.cfg")) for place in (name, path.parent / name)
        ]
        file = next(filter(os.path.isfile, files), cfg)
        _require_file(file)
        return _name(path, file)

    def site_of(self, span: SourceSpan) -> MutationSite:
        """See `Model`."""
        from quorate.language.tlaplus.inspection.written import written_file

        return written_file(span.file).site(span)

    def editor(self, parameters: Mapping[str, Any]) -> SourceEditor[Instance]:
        """See `Model`."""
        from quorate.language.tlaplus.editor import ModuleEditor

        return ModuleEditor(self.runnable(parameters, ()), parameters)

    @property
    def deadlock_engines(self) -> tuple[str, ...]:
        """See `Model`."""
        return "explore", PYTHON, "induction"

    def with_claims(self, names: Iterable[str]) -> ModuleModel:
        """See `Model`."""
        new = [name for name in names if name not in self.properties and not self.parts_of([name])]
        defined = [name for name in new if name in self.specification.module.definitions]
        if not defined:
            return self
        return replace(self, source=replace(self.source, claims=(*self.source.claims, *defined)))

    def objection_to_file(self, file: Path) -> str | None:
        """See `Model`."""
        if file.is_dir() or not re.fullmatch(r"\w*[A-Za-z]\w*\.tla", file.name, re.ASCII):
            return "is not the name of a TLA+ module (such as Lemmas.tla)"
        if any(file.name == own.name for own in self.files):
            return "the spec has a module of that name: name another file"
        if file.stem in module_paths():
            return "would hide a standard module: name another file"
        return None

    def without_symmetry(self) -> ModuleModel:
        """See `Model`."""
        return replace(self, source=replace(self.source, uses_symmetry=False))

    def without_view(self) -> ModuleModel:
        """See `Model`."""
        return replace(self, source=replace(self.source, uses_view=False))

    @cached_property
    def nearest(self) -> Manifest | None:
        """The manifest, with only the instances that have this configuration."""
        if self.manifest is None:
            return None
        own = (entry for entry in self.manifest.instances if self._has_configuration_of(entry))
        return replace(self.manifest, instances=tuple(own))

    @property
    def instances(self) -> tuple[InstanceEntry, ...]:
        """The instances that have this configuration."""
        return self.nearest.instances if self.nearest else ()

    @property
    def all_instances(self) -> tuple[InstanceEntry, ...]:
        """See `Model`."""
        return self.manifest.instances if self.manifest and not self.is_pinned else self.instances

    @property
    def default_instances(self) -> tuple[InstanceEntry, ...] | None:
        """A configuration that no manifest lists is an instance by itself."""
        return self.all_instances if self.instances else None

    @property
    def omits_instances(self) -> bool:
        """See `Model`."""
        return self.manifest is not None and self.all_instances != self.manifest.instances

    def instance(self, name: str) -> InstanceEntry:
        """See `Model`."""
        entry = self.manifest.instance(name) if self.manifest else super().instance(name)
        if not self._has_configuration_of(entry):
            theirs = self._configuration_of(entry)
            raise UsageError(f"the instance {name} is of {theirs}, not of {self.source.cfg_file}")
        return entry

    def for_instance(self, name: str | None, set_: Iterable[str] = ()) -> ModuleModel:
        """See `Model`."""
        parts = (text.partition("=") for text in set_)
        given = {
            constant.strip(): value for constant, equals, value in parts if equals and constant
        }
        if name is None or self.manifest is None:
            return replace(self, given={**self.given, **given}) if given else self
        entry = self.instance(name) if self.is_pinned else self.manifest.instance(name)
        model = (
            self if self._has_configuration_of(entry) else self._with(self._configuration_of(entry))
        )
        source = replace(model.source, uses_view=entry.view)
        chosen = replace(model, source=source, given={**entry.parameters, **given})
        return self if chosen == self else chosen

    def for_code(self, implementation: str = "") -> ModuleModel:
        """See `Model`."""
        name = self.manifest and self.manifest.instance_for(implementation)
        return self.for_instance(name) if name and not self.is_pinned else self

    def unpinned(self) -> ModuleModel:
        """See `Model`."""
        return replace(self, is_pinned=False)

    def failing_instance(self, found_in: Instance, claim: str) -> str | None:
        """See `Model`."""
        for entry in self.manifest.instances if self.manifest else ():
            if entry.violates and claim in (entry.violates, *self.parts_of([entry.violates])):
                source = replace(self.source, cfg=self._configuration_of(entry))
                if source.defaults | source.overrides(entry.parameters) == found_in.parameters:
                    return entry.name
        return None

    def correct_designs(self, failing: Instance, implementation: str) -> Iterator[Instance]:
        """The code's instance in the sizes of a configuration that is meant to fail.

        In the replay of a counterexample, the adapter gets the constants of the correct design. If
        the failing configuration has `Durable = FALSE`, the code still sees `Durable = TRUE`. Only
        the nodes and the `grow` constants have the failing values.

        That design may lack the counterexample's first state, as when `Init` reads a constant in
        which the two differ. So a second design follows, in which only the Boolean constants keep
        their correct values.
        """
        if not (name := self.manifest and self.manifest.instance_for(implementation)):
            return
        correct = self.unpinned().for_instance(name)
        nodes = {
            constant: "{" + ", ".join(node.name for node in members) + "}"
            for constant, members in failing.universe.nodes.items()
            if constant in correct.parameters
        }
        theirs = {x: value for x, value in failing.parameters.items() if x in correct.parameters}
        sizes = {x: value for x, value in theirs.items() if not isinstance(value, bool)}
        bounds = {x: value for x, value in sizes.items() if x in self.source.growing}
        for taken in (bounds, sizes):
            with suppress(SpecErrors):  # An assumption may rule them out.
                instance = correct.runnable({**correct.given, **taken, **nodes}, ())
                instance = instance.with_claims_of(self.specification.module)
                counts = {constant: theirs[constant] for constant in nodes.keys() & theirs}
                yield replace(instance, parameters={**instance.parameters, **counts})

    def _configuration_of(self, entry: InstanceEntry) -> Path:
        return _configuration(self.source.path, self.manifest, entry)

    def _has_configuration_of(self, entry: InstanceEntry) -> bool:
        return _is_same(self._configuration_of(entry), self.source.cfg_file)

    def _with(self, cfg: Path) -> ModuleModel:
        path = self.source.path
        name = _name(path, cfg)
        if not _is_same(cfg, path.with_suffix(".cfg")):
            return replace(self, name=name, source=replace(self.source, cfg=cfg))
        entries = self.manifest.instances[:1] if self.manifest else ()
        if all(_is_same(cfg, self._configuration_of(entry)) for entry in entries):
            name = str(path)
        return replace(self, name=name, source=replace(self.source, cfg=None))


def find_module(path: Path, cfg: str) -> ModuleModel:
    """The model of a module, with its manifest if it has one. Raises UsageError."""
    _require_file(path)
    own = (each for each in _manifests_near(path) if each.module and _is_same(each.module, path))
    return module_model(path, cfg, next(own, None))


def _manifests_near(path: Path) -> Iterator[Manifest]:
    """The manifest beside a module, and then those of its project and of the current one."""
    beside = manifest_beside(path)
    if beside.is_file() and describes_a_model(beside):
        yield load(beside)
    for folder in dict.fromkeys((path.parent, Path())):
        project = project_of(folder)
        yield from project.manifests.values()
        for problem in project.problems:
            notify(f"warning: skipped in the search for the manifest of {path}: {problem}")


def module_model(path: Path, cfg: str, manifest: Manifest | None) -> ModuleModel:
    """The model of a module. `cfg` is from its folder; the default is the first instance's."""
    _require_file(path)
    source = ModuleSource(path)
    if manifest is not None:
        own = [manifest.path.parent / folder for folder in manifest.module_path]
        for folder in own:
            if not os.path.isdir(folder):
                raise ManifestError(f"{manifest.path}: [model] module_path: {folder} is no folder")
        source = ModuleSource(
            path, None, tuple(own), manifest.kinds, manifest.grow, roles=manifest.roles
        )
    model = ModuleModel(str(path), manifest, {}, source, is_pinned=bool(cfg))
    entries = manifest.instances if manifest else ()
    if cfg:
        file = Path(os.path.normpath(path.parent / cfg))
        _require_file(file)
        model = model._with(file)
        entries = model.instances
    return model.for_instance(entries[0].name) if entries else model


def _configuration(module: Path, manifest: Manifest | None, entry: InstanceEntry) -> Path:
    if manifest is None or not entry.cfg:
        return module.with_suffix(".cfg")
    return manifest.path.parent / entry.cfg


def _name(module: Path, cfg: Path) -> str:
    place = relative_path(cfg, module.parent)
    return f"{module}:./{place}" if place.isidentifier() else f"{module}:{place}"


def _is_same(file: Path, other: Path) -> bool:
    return os.path.realpath(file) == os.path.realpath(other)


def _require_file(path: Path) -> None:
    if not os.path.isfile(path):
        others = [
            file.name
            for file in path.parent.glob("*")
            if file.suffix == path.suffix and file.is_file()
        ]
        advice = suggestion(path.name, others) or "docs/reference/tla.md says which files are read"
        raise UsageError(f"{path}: no such file\n  help: {advice}")


def _warning_text(warning: Diagnostic) -> str:
    place = f"{Path(warning.span.file).name}:{warning.span.line}: " if warning.span else ""
    advice = f"; {warning.advice}" if warning.advice else ""
    return f"warning: {place}{warning.message}{advice}"


def _require_names(manifest: Manifest, instance: ModuleInstance) -> None:
    """Raise ManifestError for a name in the manifest that the module lacks."""
    module = instance.specification.module
    actions = [action.name for action in instance.specification.actions]
    for table, names in (("kinds", manifest.kinds), ("actors", manifest.actors)):
        for name in names:
            if name not in actions and name not in _all_actions(manifest, instance.source):
                error = unknown(f"action of {module.name}", name, actions)
                raise ManifestError(f"{manifest.path}: [{table}]: {error}")
    manifest.require_roles(partial(_candidates, manifest, instance))
    sets = list(_node_sets(instance.source))
    for name in manifest.data:
        others = (_node_sets(source) for source, _ in _sources(manifest, instance.source))
        if name not in sets and not any(name in names for names in others):
            error = unknown(f"set of model values of {module.name}", name, sets)
            raise ManifestError(f"{manifest.path}: [model] data: {error}")
    for name in manifest.grow:
        if name not in instance.parameters and name not in module.constants:
            error = unknown(f"constant of {module.name}", name, module.constants)
            raise ManifestError(f"{manifest.path}: [model] grow: {error}")
        if type(instance.source.defaults.get(name, instance.parameters.get(name))) is not int:
            problem = f"{name} is neither a number nor a set of model values or strings"
            raise ManifestError(f"{manifest.path}: [model] grow: {problem}")


def _candidates(manifest: Manifest, instance: ModuleInstance, role: Role) -> list[str]:
    """The names that can play a role, under this configuration or else under any."""
    own = instance.candidates(role)
    if set(own).issuperset(manifest.roles.declared[role]):
        return own
    every = (x.instance(entry.parameters) for x, entry in _sources(manifest, instance.source))
    return list(
        dict.fromkeys(name for each in (instance, *every) for name in each.candidates(role))
    )


def _all_actions(manifest: Manifest, source: ModuleSource) -> Iterator[str]:
    """The actions of each instance, since configurations may have different ones."""
    for other, entry in _sources(manifest, source):
        yield from (action.name for action in other.instance(entry.parameters).ir.actions)


def _sources(
    manifest: Manifest, source: ModuleSource
) -> Iterator[tuple[ModuleSource, InstanceEntry]]:
    """The module with the configuration of each instance."""
    for entry in manifest.instances:
        yield replace(source, cfg=_configuration(source.path, manifest, entry)), entry


def _node_sets(source: ModuleSource) -> Iterator[str]:
    return (name for name, value in source.constants.items() if is_node_set(value))


def _line(span: SourceSpan) -> SourceLine:
    return SourceLine(from_here(span.file), span.line)
