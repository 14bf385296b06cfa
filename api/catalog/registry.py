"""Finds models and their instances, properties, flaws and implementations.

Built-in models are the manifests in `models/*`. A user's spec is named by file or module, and a
manifest beside it adds instances and implementations.

A model of the project goes before a built-in one of the same name. Saved traces of the built-in
model, `extends` and `corpus:NAME` still mean the built-in one.
"""

from __future__ import annotations

import ast
import contextlib
import dataclasses
import difflib
import functools
import inspect
import os
import re
import sys
import typing
from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass
from enum import Enum
from pathlib import Path
from types import ModuleType
from typing import TYPE_CHECKING, Any

from quorate.language.base.diagnostics import SpecErrors, read_source, syntax_tree
from quorate.language.base.kinds import Kind
from quorate.language.base.sources import class_file, in_notebook
from quorate.language.cpython_fallback import under_cpython
from quorate.language.declare.declarations import ParameterDeclaration
from quorate.language.declare.flaws import GENERATED, manifest_beside
from quorate.language.declare.members import DeclarationError, DeclarationErrors, node_class_of
from quorate.language.declare.processes import ProcessExpansion, expansion_of
from quorate.language.declare.temporal import fairness_of, refined_claims
from quorate.language.implicit_parameters import with_parameters
from quorate.language.instance import Instance, instantiate, require_annotations
from quorate.language.roles.switches import fault_switches
from quorate.language.roles.table import Role, SpecRoles
from quorate.language.schema.shape import flaws_of, parameter_attributes, shape_of
from quorate.language.spec import Spec
from quorate.support.errors import UsageError
from quorate.support.files import partition_place
from quorate.support.installation import ROOT
from quorate.support.omissions import SourceLine
from quorate.support.suggestions import unknown
from quorate.traces.participants.actors import roles_of, step_kinds, summary
from quorate.traces.participants.nodes import names_in_use
from quorate.traces.trace import role_entries

from . import loading
from .built_in import is_built_in, manifests_in
from .loading import split_module
from .locations import actions_in, declaration_in, place_of
from .manifest import (
    DEADLOCK,
    MANIFEST,
    InstanceEntry,
    Manifest,
    ManifestError,
    describes_a_model,
    load,
)
from .model import AdapterNeeded, Parameter, SpecLanguage, needs_adapter
from .model import Model as AnyModel
from .notebooks import require_present_classes
from .objects import held, module_of
from .projects import project_of
from .properties import PropertyInfo, listed_properties, module_beside, properties_in, property_info

if TYPE_CHECKING:
    from quorate.language.bound_parameters import SizeAttributes
    from quorate.reports.contents import SpecGlossary

    from .texts.contents import SpecTexts

_LIBRARY = re.compile(r"typing$|quorate\.(language|models\.environment)\.")


@dataclass(frozen=True, init=False)
class ClassModel(AnyModel):
    """A spec in Python."""

    spec: type[Spec] = dataclasses.field()

    language = SpecLanguage(
        compiles_ahead=True,
        has_layers=True,
        is_python=True,
        start="@start",
        no_symmetry="the spec runs under CPython",
        allowing_deadlock=(
            "if processes may wait for ever, --no-deadlock, or deadlock = false in the instance",
        ),
    )

    def __init__(
        self,
        name: str,
        spec: type[Spec],
        manifest: Manifest | None,
        outside: Mapping[str, Callable[..., Any]],
    ) -> None:
        super().__init__(name, manifest, outside)
        object.__setattr__(self, "spec", spec)

    def __reduce__(self) -> tuple[Callable[[str], AnyModel], tuple[str]]:
        """Pickle the name alone: the process that gets it loads the spec from its own files."""
        return find, (self.name,)

    @property
    def classes(self) -> tuple[type, ...]:
        """See `Model`."""
        return self.spec.__mro__

    def require_class(self, purpose: str) -> None:
        """See `Model`."""

    @property
    def python_modules(self) -> tuple[ModuleType, ...]:
        """See `Model`."""
        parts = *self.flawed.__mro__, *self.outside.values()
        return tuple(
            filter(None, dict.fromkeys(sys.modules.get(part.__module__) for part in parts))
        )

    @property
    def processes(self) -> ProcessExpansion:
        """See `Model`."""
        return expansion_of(self.flawed)

    @property
    def checks_deadlock(self) -> bool:
        """True for a spec with processes, whose end can be told from a deadlock."""
        return bool(self.processes.tables)

    @property
    def fault_steps(self) -> dict[str, set[str]]:
        """See `Model`."""
        from .texts.of_classes import fault_steps

        return fault_steps(self.spec)

    @functools.cached_property
    def fault_switches(self) -> dict[str, Kind | None]:
        """See `Model`."""
        return fault_switches(self.spec)

    def objection_to_file(self, file: Path) -> str | None:
        """See `Model`."""
        if file.is_dir() or file.suffix != ".py":
            return "is not the name of a Python file (*.py)"
        return None

    @property
    def is_in_notebook(self) -> bool:
        """See `Model`."""
        return in_notebook(self.spec)

    @property
    def has_no_action(self) -> bool:
        """See `Model`."""
        return not self.action_places

    @functools.cached_property
    def sizes(self) -> SizeAttributes:
        """See `Model`."""
        from quorate.language.bound_parameters import size_attributes

        return size_attributes(self.spec, self.declared_roles)

    @property
    def sizes_for_code(self) -> tuple[str, ...]:
        """See `Model`."""
        is_bound = self.sizes.names.is_bound
        given = (name for entry in self.instances for name in entry.parameters)
        sizes = []
        for name in dict.fromkeys([*self.parameters, *given]):
            parameter = self.parameters.get(name) or self.settable(name)
            if parameter is None:
                continue
            if parameter.kind == "nodes" or (parameter.kind == "int" and is_bound(name)):
                sizes.append(name)
        return tuple(sizes)

    def step_kinds(self, instance: Instance) -> dict[str, Kind | None]:
        """Also those of the actions that the instance's parameters switch off."""
        return step_kinds(self.spec)

    def glossary(self, instance: Instance) -> SpecGlossary:
        """See `Model`."""
        from .texts.of_classes import class_glossary

        return class_glossary(self.spec, instance)

    def texts(self, instance: Instance) -> SpecTexts:
        """See `Model`."""
        from .texts.of_classes import class_texts

        return class_texts(self.spec, {name: self.definition(name) for name in self.properties})

    def meaning_of(self, claim: str) -> str:
        """See `Model`."""
        return summary(self.definition(claim).__doc__ or "")

    @property
    def spec_name(self) -> str:
        """See `Model`."""
        return self.spec.__name__

    @property
    def origin(self) -> str:
        """See `Model`."""
        return f"{self.spec.__module__}:{self.spec_name}"

    @property
    def fairness(self) -> Mapping[str, str]:
        """See `Model`."""
        from quorate.language.compiler.declarations.fairness import as_written
        from quorate.language.progress import fairness_text

        found = fairness_of(self.spec).items()
        return {name: fairness_text(as_written(name, fairness)) for name, (fairness, _) in found}

    @property
    def ingredients(self) -> tuple[object, ...]:
        """The classes of the spec and its flaws, its external properties, and its roles."""
        return (*self.flawed.__mro__, *sorted(self.outside.items()), repr(self.declared_roles))

    @functools.cached_property
    def declared_roles(self) -> SpecRoles:
        """A class inherits each line of `[roles]` from the nearest manifest that has that line."""
        tables = (manifest.roles.declared for manifest in reversed(self.lineage))
        return SpecRoles({role: names for table in tables for role, names in table.items()})

    def _with_roles(self, instance: Instance) -> Instance:
        if self.manifest is not None:
            self.manifest.require_roles(functools.partial(self._candidates, instance))
        return instance.declaring(self.declared_roles)

    def _candidates(self, instance: Instance, role: Role) -> list[str]:
        """The names of the class that can be declared to play a role."""
        variables = [variable.name for variable in instance.ir.variables]
        match role:
            case Role.NETWORK:
                return variables
            case Role.TYPE_INVARIANTS:
                return list(self.properties)
            case Role.NODES:
                return [name for name, each in self.parameters.items() if each.kind == "nodes"]
        # Constants, strings and fields are declared in too many ways to list them exactly.
        records = (class_file(record) for record in instance.universe.records.values())
        own = (base for base in self.flawed.__mro__ if not _LIBRARY.match(base.__module__))
        files = dict.fromkeys((*map(class_file, own), *records))
        written = (name for file in filter(os.path.isfile, files) for name in _words_in(file))
        return [*written, *self.parameters, *names_in_use(instance, role)]

    @property
    def files(self) -> tuple[Path, ...]:
        """See `Model`."""
        modules = (sys.modules.get(base.__module__) for base in self.classes)
        return tuple(Path(file) for module in modules if (file := getattr(module, "__file__", "")))

    @property
    def roles(self) -> Mapping[str, str]:
        """See `Model`."""
        return roles_of(self.spec) | role_entries(self.declared_roles)

    @property
    def action_places(self) -> Mapping[str, SourceLine]:
        """See `Model`."""
        return actions_in((*self.classes, *self.flawed.__mro__))

    def place_of(self, claim: str) -> SourceLine:
        """See `Model`."""
        return place_of(self.definition(claim).__code__)

    def declaration_of(self, variable: str) -> SourceLine | None:
        """See `Model`."""
        return declaration_in(self.spec, variable)

    def parts_of(self, names: Iterable[str]) -> list[str]:
        """The claims that some refinements take over."""
        named = set(names)
        return [name for name in refined_claims(self.spec) if name.partition(".")[0] in named]

    def runnable(self, parameters: Mapping[str, Any], flaws: tuple[str, ...]) -> Instance:
        """A translated instance or, if the compiler refuses it, one that runs under CPython."""
        try:
            return self._with_roles(instantiate(self.spec, parameters, flaws, self.outside))
        except SpecErrors as errors:
            return self.interpreted(parameters, flaws, errors)

    def prepared(
        self, parameters: Mapping[str, Any], flaws: tuple[str, ...], *, followed: bool = False
    ) -> Instance:
        """See `Model`."""
        instance = instantiate(self.spec, parameters, flaws, self.outside, followed=followed)
        return self._with_roles(instance)

    def require_instance(self, parameters: Mapping[str, Any]) -> None:
        """See `Model`."""
        try:
            shape_of(with_parameters(self.spec, parameters), parameters)
        except (DeclarationError, DeclarationErrors) as error:
            raise UsageError(str(error)) from None

    def interpreted(
        self,
        parameters: Mapping[str, Any],
        flaws: tuple[str, ...],
        refused: SpecErrors | None = None,
    ) -> Instance:
        """See `Model`."""
        instance = under_cpython(self.spec, parameters, flaws, self.outside, refused=refused)
        return self._with_roles(instance)

    @functools.cached_property
    def parameters(self) -> dict[str, Parameter]:
        """The parameters, flaws left out."""
        flaws = flaws_of(self.spec)
        found = parameter_attributes(self.spec)
        return {
            attribute.name: _parameter(attribute)
            for attribute in found
            if attribute.name not in flaws
        }

    def settable(self, name: str) -> Parameter | None:
        """The parameter that an attribute becomes when it is given a value. Raises UsageError."""
        for attribute in parameter_attributes(with_parameters(self.spec, [name])):
            if attribute.name == name:
                return _parameter(attribute)
        return None

    @functools.cached_property
    def flaws(self) -> dict[str, str]:
        """The flaws, each with what it does wrong."""
        return flaws_of(self.spec)

    @functools.cached_property
    def properties(self) -> dict[str, PropertyInfo]:
        """Every property that a check may be asked for, `deadlock` left out."""
        found = {}
        for owner in reversed(self.spec.__mro__):
            for name, function in vars(owner).items():
                if (info := property_info(name, function)) is not None:
                    found[name] = info
        for name, function in {**self.outside, **refined_claims(self.spec)}.items():
            info = property_info(name, function)
            if info is None:
                raise ManifestError(f"{name}: {function!r} is not decorated as a claim")
            found[name] = info
        return found

    @functools.cached_property
    def unclaimed(self) -> tuple[str, ...]:
        """Properties of base specs that this model's manifest leaves out."""
        return tuple(name for name in _inherited(self.spec) if name not in self.properties)

    @functools.cached_property
    def nearest(self) -> Manifest | None:
        """The model's manifest, or else that of the nearest spec that it extends."""
        if self.manifest is not None and self.manifest.extends:
            instances = (*self.manifest.instances, *_base_of(self.manifest).instances)
            return dataclasses.replace(self.manifest, instances=instances)
        if self.manifest is not None:
            return self.manifest
        for base, found in _with_manifests(self.classes[1:]):
            theirs = _described(found.name, base, found)
            instances = tuple(self._inherit(entry, theirs) for entry in found.instances)
            logs = tuple(log for log in found.logs if not log.model)  # another spec's verdict
            return dataclasses.replace(found, instances=instances, logs=logs)
        return None

    def _inherit(self, entry: InstanceEntry, base: AnyModel) -> InstanceEntry:
        """An instance of a base, with this spec's further claims and without recorded results."""
        names = entry.properties or base.usual or ()
        kept = [
            name
            for name in names
            if (name in self.properties or name not in base.properties)
            and (name == entry.violates or not base.is_witness(name))
        ]
        added = [name for name in self.properties if name not in base.properties]
        parameters = {
            name: value for name, value in entry.parameters.items() if name in self.parameters
        }
        return InstanceEntry(
            name=entry.name,
            parameters=parameters,
            flaws=entry.flaws,
            properties=(*kept, *added) or None,
            symmetry=None if added else entry.symmetry,  # a further claim may rule it out
            fast=entry.fast,
            implementation=entry.implementation,
        )

    @functools.cached_property
    def lineage(self) -> tuple[Manifest, ...]:
        """The model's manifest, and then those of the specs that it extends, the nearest first."""
        own = [self.manifest] if self.manifest else []
        is_attached = self.manifest is not None and bool(self.manifest.extends)
        bases = self.classes if is_attached else self.classes[1:]
        return *own, *(manifest for _, manifest in _with_manifests(bases))


def with_class(model: AnyModel, spec: type[Spec]) -> AnyModel:
    """A model with a variant of its class."""
    return ClassModel(model.name, spec, model.manifest, model.outside)


def with_members(model: AnyModel, members: Mapping[str, object]) -> AnyModel:
    """A model whose class has further members, or others in place of its own."""
    spec = model.spec
    same = {name: getattr(spec, name) for name in ("__module__", "__qualname__", "__doc__")}
    body = {**same, GENERATED: True, **members}
    return with_class(model, type(spec.__name__, (spec,), body)) if members else model


def manifests(folder: Path = ROOT / "models") -> dict[str, Manifest]:
    """The suite's own models by name, in order. Raises ManifestError."""
    found: dict[str, Manifest] = {}
    for path in manifests_in(folder, "*"):
        manifest = load(path)
        if manifest.name in found:
            raise ManifestError(f"{path}: {found[manifest.name].path} has the same name")
        found[manifest.name] = manifest
    return dict(sorted(found.items()))


def manifest_of(name: str) -> Manifest | None:
    """Find a built-in model by name, parsing only the manifests that mention it."""
    for path in manifests_in(ROOT / "models", "*"):
        text = path.read_text(encoding="utf-8")
        if (f'"{name}"' in text or f"'{name}'" in text) and load(path).name == name:
            return load(path)
    return None


def registered() -> tuple[dict[str, Manifest], list[str]]:
    """Return the named models, the project's first, and the errors in the project's manifests.

    A built-in model whose name the project has taken is listed under its class.
    """
    project = project_of(Path())
    own = {name: one for name, one in project.manifests.items() if not is_built_in(one.path)}
    known = {model_place(one) if name in own else name: one for name, one in manifests().items()}
    return own | known, project.problems


def find(text: str, folder: Path = Path()) -> AnyModel:
    """The model that a user means: a name of this suite or of a manifest of the project, `file.py`,
    `file.py:Class`, `package.module:Class`, `Module.tla` or `Module.tla:File.cfg`. The project is
    the one of the folder.

    Raises UsageError where there is none, SpecErrors where the file is not Python.
    """
    if isinstance(spec := held(text), type):
        require_annotations(spec)
        return _of_module(text, spec, module_of(spec))
    if (files := split_module(text)) is not None:
        from .modules import find_module  # A check of a class does without the TLA+ packages.

        return find_module(*files)
    if text.endswith(".toml"):
        return from_manifest(load(Path(text)))
    if text.endswith((".cfg", ".launch")) and os.path.isfile(text):
        module = Path(text).with_suffix(".tla")
        words = module if module.is_file() else f"MODULE.tla --cfg {text}"
        raise UsageError(f"{text} is a configuration: name its module, as in `{words}`")
    if partition_place(text)[1]:
        return _from_code(text)
    if text.endswith(".py"):
        return _from_code(f"{text}:{_only_spec(text)}")
    return _from_name(text, folder)


def _from_name(text: str, folder: Path) -> AnyModel:
    """The model of that name in the folder's project, or else the built-in one."""
    known = manifest_of(text)
    project = project_of(folder)
    own = project.manifests.get(text)
    if known is not None:
        # In a trace that name means the built-in model, so the project's goes by its file.
        return from_manifest(known if own is None or is_built_in(own.path) else own)
    if own is not None:
        return dataclasses.replace(from_manifest(own), name=text)
    if os.path.isfile(f"{text}.tla"):
        raise UsageError(f"a module is named with its ending: write {text}.tla")
    hint = "a spec of your own: `path/to/file.py`, `Module.tla` or `package.module:Class`"
    names = [*project.manifests, *manifests()]
    model, _, instance = text.partition("/")
    if model in names and instance and not os.path.exists(model):
        raise UsageError(f"an instance is named by an option: write {model} --instance {instance}")
    is_brief = bool(project.problems or project.manifests)
    told = str(unknown("model", text, names, hint, only_close=is_brief))
    if project.manifests and not project.problems:
        told += f"\n  this project has: {', '.join(project.manifests)}"
        told += "\n  `quorate list` also shows the models that come with Quorate"
    if project.problems:
        told += "\n  it may be in a manifest that could not be read"
    raise UsageError("\n".join([*project.problems, told]))


def _only_spec(file: str) -> str:
    """The name of the one spec that a file defines; imported specs do not count."""
    module = loading.load_module(file)
    names = loading.members(module, Spec)
    own = [name for name in names if getattr(module, name).__module__ == module.__name__]
    if len(own) != 1:
        there = ", ".join(f"{file}:{name}" for name in own) or "there is none in it"
        advice = f"write `{file}:Class`\n  specs: {there}"
        raise UsageError(f"{file}: expected exactly one spec; {advice}")
    return own[0]


def from_manifest(manifest: Manifest) -> AnyModel:
    """The model that a manifest describes, under the name by which `find` has it: `file.py:Class`
    for one that is not the suite's, and `package.module:Class` if the project has taken its name.
    """
    if held(manifest.spec) is not None:
        return dataclasses.replace(find(manifest.spec), manifest=manifest)
    if manifest.module is not None:
        from .modules import module_model

        return module_model(manifest.module, "", manifest)
    place, name = loading.split(spec_place(manifest))
    spec = _spec_class(loading.load_module(place), name)
    if manifest.extends:
        asked_for = (*_base_of(manifest).asked_for, *manifest.asked_for)
        manifest = dataclasses.replace(manifest, asked_for=asked_for)
    known = manifest.name if _has_its_name(manifest) else model_place(manifest)
    return _described(known, spec, manifest)


def _has_its_name(manifest: Manifest) -> bool:
    """True for a built-in model, unless one of the current project has the same name."""
    if not is_built_in(manifest.path):
        return False
    return is_built_in(project_of(Path()).manifests.get(manifest.name, manifest).path)


def _base_of(manifest: Manifest) -> Manifest:
    """The manifest that another one `extends`. Raises ManifestError."""
    base = manifest_of(manifest.extends)
    if base is None:
        error = unknown("built-in model", manifest.extends, manifests())
        raise ManifestError(f"{manifest.path}: [model] extends: {error}")
    return base


def model_place(manifest: Manifest) -> str:
    """The file by which `find` has a user's model: its spec, or its manifest if it has none."""
    return str(manifest.path) if manifest.extends else spec_place(manifest)


def spec_place(manifest: Manifest) -> str:
    """The spec of a manifest, as `file.py:Class` or `package.module:Class`, or a module."""
    if manifest.module is not None:
        return str(manifest.module)
    if manifest.extends:
        return spec_place(_base_of(manifest))
    place, name = loading.split(manifest.spec)
    return f"{module_beside(manifest, place, 'models')}:{name}"


def extended(model: AnyModel) -> list[Manifest]:
    """The manifests of the suite's models whose specs this one extends, the nearest first."""
    built_in = (base for base in model.classes[1:] if base.__module__.startswith("quorate.models."))
    return [manifest for _, manifest in _with_manifests(built_in)]


def inherited_files(model: AnyModel) -> frozenset[str]:
    """The files of base specs that have their own manifest, and of everything those extend."""
    own = {class_file(spec) for spec in model.classes[:1]}
    found = set()
    for base in model.classes[1:-1]:
        file = class_file(base)
        if file and file not in own and manifest_beside(file).is_file():
            found |= {class_file(ancestor) for ancestor in base.__mro__[:-1]}
    return frozenset(filter(None, found - own))


def owners(model: AnyModel, has: Callable[[AnyModel], bool]) -> list[str]:
    """The registered models for which `has` is true, but `model`; names like its own come first.

    For hints: a model that cannot be loaded is passed over.
    """
    found = []
    for manifest in manifests().values() if model.language.has_layers else ():
        with contextlib.suppress(UsageError, SpecErrors):
            other = from_manifest(manifest)
            if other.classes != model.classes and has(other):
                found.append(other.name)
    alike = difflib.get_close_matches(model.name, found, n=len(found) or 1, cutoff=0.5)
    return [*alike, *(name for name in found if name not in alike)]


def _described(name: str, spec: type[Spec], manifest: Manifest) -> AnyModel:
    """Combine a spec and its manifest, checking that every name in the manifest exists."""
    _known_flaws(manifest, spec)
    # A manifest that lists none, or only its own promises, has those of the specs that it extends.
    whole = [place for place in manifest.invariants if ":" not in place]
    lists = manifest.properties or whole or manifest.without
    inherited = {} if lists else _inherited(spec)
    if manifest.extends:
        inherited = dict(from_manifest(_base_of(manifest)).outside)
    model = ClassModel(name, spec, manifest, inherited | listed_properties(manifest))
    for key, names in (("asked_for", manifest.asked_for), ("inductive", manifest.inductive)):
        for named in names:
            if named not in model.properties:
                error = unknown(f"claim of {name}", named, model.properties)
                raise ManifestError(f"{manifest.path}: [model] {key}: {error}")
    for named in manifest.inductive:
        kind = model.properties[named].kind
        if kind != "always":
            problem = f"{named} ({kind}) is not an invariant"
            raise ManifestError(f"{manifest.path}: [model] inductive: {problem}")
    return model


def _from_code(text: str) -> AnyModel:
    place, name = loading.split(text)
    module = loading.load_module(place)
    return _of_module(text, _spec_class(module, name), module)


def _of_module(text: str, spec: type[Spec], module: ModuleType) -> AnyModel:
    require_present_classes(spec)
    manifest = _manifest_of(spec, module)
    if manifest is not None:
        return _described(text, spec, manifest)
    # Without a manifest, the property functions that the spec's module defines or imports.
    return ClassModel(text, spec, None, {**_inherited(spec), **properties_in(module, spec)})


def _manifest_of(spec: type[Spec], module: ModuleType) -> Manifest | None:
    """The manifest beside the module of a spec, if it is about this spec."""
    file = getattr(module, "__file__", None)
    if file is None:
        return None
    beside = manifest_beside(file)
    if not (beside.is_file() and describes_a_model(beside)):
        return None
    manifest = load(beside)
    if manifest.extends or manifest.module:
        return None
    return manifest if loading.split(manifest.spec)[1] == spec.__name__ else None


def _with_manifests(classes: Iterable[type]) -> Iterator[tuple[type[Spec], Manifest]]:
    """Yield the specs among some classes that have a manifest, each with that."""
    for base in classes:
        if issubclass(base, Spec) and (manifest := _manifest_of(base, module_of(base))):
            yield base, manifest


def _inherited(spec: type[Spec]) -> dict[str, Callable[..., Any]]:
    """Collect the external properties of base specs, except witnesses and `asked_for` ones."""
    found: dict[str, Callable[..., Any]] = {}
    for base, manifest in _with_manifests(reversed(spec.__mro__[1:])):
        model = _described(base.__qualname__, base, manifest)
        usual = [name for name in model.usual or () if not model.is_witness(name)]
        found |= {name: model.outside[name] for name in usual if name in model.outside}
    return {name: claim for name, claim in found.items() if getattr(spec, name, claim) is claim}


def _spec_class(module: Any, name: str) -> type[Spec]:
    found = loading.member(module, name, "spec", Spec)
    if not (isinstance(found, type) and issubclass(found, Spec)) or found is Spec:
        raise UsageError(f"{name} in {module.__file__} is not a spec: a class that extends Spec")
    require_annotations(found)
    return found


def _known_flaws(manifest: Manifest, spec: type[Spec]) -> None:
    if manifest.flawed:
        file = Path(inspect.getfile(spec))
        if manifest_beside(file).resolve() != manifest.path.resolve():
            raise ManifestError(
                f"{manifest.path}: [model] flawed takes effect only in the manifest beside the "
                f"spec: move it to {file.with_suffix('.manifest.toml')}"
            )
    declared = flaws_of(spec)
    for key, names in (("flaws", manifest.flaws), ("no_code", manifest.no_code)):
        for name in names:
            if name not in declared:
                error = unknown(f"flaw of {spec.__name__}", name, declared)
                raise ManifestError(f"{manifest.path}: [{key}]: {error}")


def _parameter(attribute: Any) -> Parameter:
    kind: str | tuple[str, ...]
    annotation = attribute.annotation
    if typing.get_origin(annotation) is typing.Annotated:
        annotation = typing.get_args(annotation)[0]
    if node_class_of(attribute.annotation) is not None:
        kind = "nodes"
    elif isinstance(annotation, type) and issubclass(annotation, Enum):
        kind = tuple(member.name.lower() for member in annotation)
    else:
        kind = "bool" if annotation is bool else "int"
    if not isinstance(attribute.value, ParameterDeclaration):
        return Parameter(attribute.name, kind, annotation, None)
    value = attribute.value
    return Parameter(
        name=attribute.name,
        kind=kind,
        type=annotation,
        default=value.default,
        at_least=value.at_least,
        at_most=value.at_most,
    )


__all__ = [
    "DEADLOCK",
    "MANIFEST",
    "AdapterNeeded",
    "needs_adapter",
    "Parameter",
    "PropertyInfo",
    "find",
    "from_manifest",
    "manifests",
]


def _words_in(file: str) -> Iterator[str]:
    """The identifiers and strings of a file. Docstrings and comments name nothing."""
    nodes = list(ast.walk(syntax_tree(file, read_source(file))))
    statements = {node.value for node in nodes if isinstance(node, ast.Expr)}
    for node in nodes:
        if node not in statements:
            yield from (value for _, value in ast.iter_fields(node) if isinstance(value, str))
