"""A spec with its manifest, whatever its language: instances, properties and implementations."""

from __future__ import annotations

import abc
import functools
import inspect
import os
import sys
import typing
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass
from pathlib import Path
from types import FunctionType, MethodType, ModuleType
from typing import TYPE_CHECKING, Any, ClassVar

from quorate.harness.adapter import Adapter, Control
from quorate.harness.log_map import LogMap
from quorate.harness.nodes.base import FreeNode, node_system
from quorate.harness.nodes.events import NodeSystem
from quorate.harness.nodes.options import NodeOptions
from quorate.harness.user_errors import error_line
from quorate.language.base.diagnostics import SpecErrors
from quorate.language.base.kinds import Kind, SourceSpan
from quorate.language.declare.flaws import with_flaws
from quorate.language.declare.processes import ProcessExpansion
from quorate.language.declare.temporal import refined_claims
from quorate.language.inspection import MutationSite, SourceEditor
from quorate.language.instance import Instance
from quorate.language.ir.nodes import PropertyKind
from quorate.language.spec import Spec
from quorate.support.errors import UsageError
from quorate.support.omissions import SourceLine
from quorate.support.results import TestedCode
from quorate.support.suggestions import unknown
from quorate.traces.trace import Setting

from ..programs import EXEC, kept_for_call, program_of
from . import loading
from .built_in import CODE_PACKAGES
from .manifest import (
    MANIFEST,
    InstanceEntry,
    Manifest,
)
from .objects import held, module_of
from .properties import PropertyInfo, module_beside
from .releases.packages import installed
from .releases.remote import RemoteAdapter

if TYPE_CHECKING:
    from quorate.language.bound_parameters import SizeAttributes
    from quorate.reports.contents import SpecGlossary

    from .texts.contents import SpecTexts

_WITNESSES = (PropertyKind.SOMETIMES.value, PropertyKind.SOMETIMES_STEP.value)


@dataclass(frozen=True)
class Parameter:
    """A parameter of a spec as the command line sees it.

    `kind` is `nodes` (given by size), `int`, `bool`, or the names that an enumeration allows.
    A constant of a module that is none of these is a `value`.
    """

    name: str
    kind: str | tuple[str, ...]
    type: Any
    default: Any
    at_least: int | None = None
    at_most: int | None = None
    parse: Callable[[Setting], Setting] | None = None
    """Validates and normalises a value, if the kind does not say which are allowed."""


@dataclass(frozen=True)
class SpecLanguage:
    """What is true of all specs of one language."""

    compiles_ahead: bool
    """False if only a long search compiles a spec, and all other work interprets it."""
    has_layers: bool
    """True if a model can extend another, and add options to it."""
    is_python: bool
    """True if reading a spec runs the user's Python."""
    start: str
    """What has the conditions on initial states."""
    no_symmetry: str
    """Why the plain engine has used no symmetry."""
    plain_options: tuple[str, ...] = ()
    """The options of `check` that the plain engine takes only in this language."""
    more_claims: str = ""
    """How to get a claim that the model lacks."""
    allowing_deadlock: tuple[str, ...] = ()
    """How to switch off a check for deadlock that nobody has asked for."""


@dataclass(frozen=True)
class Model(abc.ABC):
    """A spec and what is known of it. `name` is as the user wrote it."""

    name: str
    manifest: Manifest | None
    outside: Mapping[str, Callable[..., Any]]
    """Properties that live outside the spec class, by name."""

    language: ClassVar[SpecLanguage]

    @property
    @abc.abstractmethod
    def spec_name(self) -> str:
        """The name that the spec gives itself."""

    @property
    @abc.abstractmethod
    def origin(self) -> str:
        """The place of the spec, for a description."""

    @property
    @abc.abstractmethod
    def fairness(self) -> Mapping[str, str]:
        """Each fairness in words."""

    @property
    @abc.abstractmethod
    def ingredients(self) -> tuple[object, ...] | None:
        """All that the meaning of the spec depends on, for a digest; None if that is not known."""

    @property
    @abc.abstractmethod
    def parameters(self) -> dict[str, Parameter]:
        """The parameters, flaws left out."""

    @abc.abstractmethod
    def settable(self, name: str) -> Parameter | None:
        """The parameter that another name becomes when it is given a value. Raises UsageError."""

    @property
    @abc.abstractmethod
    def properties(self) -> dict[str, PropertyInfo]:
        """Every property that a check may be asked for, `deadlock` left out."""

    @abc.abstractmethod
    def parts_of(self, names: Iterable[str]) -> list[str]:
        """The further properties that are checked when some are named."""

    @property
    @abc.abstractmethod
    def files(self) -> tuple[Path, ...]:
        """The files in which the spec is written."""

    @property
    @abc.abstractmethod
    def action_places(self) -> Mapping[str, SourceLine]:
        """The line of each action."""

    @abc.abstractmethod
    def place_of(self, claim: str) -> SourceLine:
        """The line of a property."""

    @abc.abstractmethod
    def declaration_of(self, variable: str) -> SourceLine | None:
        """The line of a variable, if the spec has it."""

    @abc.abstractmethod
    def runnable(self, parameters: Mapping[str, Any], flaws: tuple[str, ...]) -> Instance:
        """The instance that commands work on. Raises UsageError, SpecErrors."""

    def interpreted(
        self,
        parameters: Mapping[str, Any],
        flaws: tuple[str, ...],
        refused: SpecErrors | None = None,
    ) -> Instance:
        """An instance that is not compiled. `refused` are the compiler's errors, if it has some."""
        del refused  # Unless a language compiles ahead, only a search compiles.
        return self.runnable(parameters, flaws)

    def prepared(
        self, parameters: Mapping[str, Any], flaws: tuple[str, ...], *, followed: bool = False
    ) -> Instance:
        """The instance, compiled if the language compiles ahead. Raises UsageError, SpecErrors.

        It is `followed` if the steps will come from a log instead of being enumerated.
        """
        return self.runnable(parameters, flaws)

    def require_instance(self, parameters: Mapping[str, Any]) -> None:
        """Raise UsageError or SpecErrors unless there is an instance with these parameters."""
        self.runnable(parameters, ())

    @property
    @abc.abstractmethod
    def sizes(self) -> SizeAttributes:
        """The node sets and the bounds that a review may change."""

    @property
    def fixed_sizes(self) -> tuple[str, ...]:
        """The parameters that may be sizes, although the spec does not say so."""
        return ()

    @property
    @abc.abstractmethod
    def sizes_for_code(self) -> tuple[str, ...]:
        """The node sets and the bounds that a campaign may change."""

    @abc.abstractmethod
    def step_kinds(self, instance: Instance) -> Mapping[str, Kind | None]:
        """The kind of each action."""

    @abc.abstractmethod
    def glossary(self, instance: Instance) -> SpecGlossary:
        """The author's words on the steps and the variables."""

    @abc.abstractmethod
    def texts(self, instance: Instance) -> SpecTexts:
        """What a report quotes of the spec."""

    @abc.abstractmethod
    def objection_to_file(self, file: Path) -> str | None:
        """The reason why further claims cannot be written to a file of that name, if any."""

    def meaning_of(self, claim: str) -> str:
        """The author's summary of a claim, if there is one."""
        return ""

    def require_class(self, purpose: str) -> None:
        """Raise UsageError unless the spec is written in Python."""
        raise UsageError(f"{purpose} needs a spec in Python, but {self.name} is a TLA+ module")

    @functools.cached_property  # A field of a subclass cannot override a plain property.
    def spec(self) -> type[Spec]:
        """The spec's class. Raises UsageError if it has none."""
        self.require_class("this command")
        return self.classes[0]

    @property
    def flawed(self) -> type[Spec]:
        """The class combined with the classes of flaws that stand beside it. Raises UsageError."""
        return with_flaws(self.spec)

    def definition(self, name: str) -> Callable[..., Any]:
        """The function that defines a property. Raises UsageError without a class."""
        if name in self.outside:
            return self.outside[name]
        mapped = refined_claims(self.spec).get(name)
        found: Callable[..., Any] = inspect.unwrap(mapped) if mapped else getattr(self.spec, name)
        return found

    @property
    def classes(self) -> tuple[type, ...]:
        """The spec's class and its bases, if it has one. Do not tell the language by them."""
        return ()

    @property
    def data_files(self) -> tuple[Path, ...]:
        """The files of data that the spec is known to read."""
        return ()

    @property
    def python_modules(self) -> tuple[ModuleType, ...]:
        """The modules that define the spec, its flaws and its claims."""
        return ()

    @property
    def processes(self) -> ProcessExpansion:
        """The methods with `@process`."""
        return ProcessExpansion()

    @property
    def fault_steps(self) -> Mapping[str, set[str]]:
        """The names that each fault mentions, where a parameter may switch a fault on."""
        return {}

    @property
    def fault_switches(self) -> Mapping[str, Kind | None]:
        """The parameters that allow a fault, each with its kind if it is one of messages."""
        return {}

    @property
    def is_in_notebook(self) -> bool:
        """True if the spec is defined in a cell, beside which no manifest can stand."""
        return False

    @property
    def has_no_action(self) -> bool:
        """True if the spec consists of initial states alone, which may be a mistake."""
        return False

    @property
    def flaws(self) -> dict[str, str]:
        """The flaws, each with what it does wrong."""
        return {}

    @property
    def unclaimed(self) -> tuple[str, ...]:
        """Properties of base specs that this model's manifest leaves out."""
        return ()

    @property
    def roles(self) -> Mapping[str, str]:
        """The names of the lifelines that are no nodes."""
        return {}

    @property
    def engines(self) -> tuple[str, ...] | None:
        """The engines that take the spec; None means all."""
        return None

    @property
    def checks_deadlock(self) -> bool:
        """True if a deadlock is a violation where no properties are listed."""
        return False

    @property
    def reads_inputs(self) -> bool:
        """True if the spec is known to read files or the environment."""
        return False

    @property
    def seed_parameter(self) -> str | None:
        """The parameter that `--seed` sets, if the spec itself draws at random."""
        return None

    @property
    def declares_symmetry(self) -> bool:
        """True if the spec itself asks for the reduction by symmetry."""
        return False

    @property
    def options(self) -> tuple[str, ...]:
        """The options of `check` that lead from the model's name to this model."""
        return ()

    def for_instance(self, name: str | None, set_: Iterable[str] = ()) -> Model:
        """The model with the configuration of an instance, and the values of `--set`."""
        return self

    @property
    def deadlock_engines(self) -> tuple[str, ...]:
        """The engines that can tell if there is a deadlock."""
        return "explore", "python"

    def with_claims(self, names: Iterable[str]) -> Model:
        """The model that also claims these definitions, which its configuration need not name."""
        return self

    def name_with(self, cfg: Path) -> str:
        """The name of the model with another configuration. Raises UsageError."""
        raise UsageError(f"--cfg {cfg} is for a TLA+ module, which {self.name} is not")

    def failing_instance(self, found_in: Instance, claim: str) -> str | None:
        """The instance of a module that has the same constants, and is meant to violate a claim."""
        return None

    def for_code(self, implementation: str = "") -> Model:
        """The model with the configuration in which an implementation is tested."""
        return self

    def unpinned(self) -> Model:
        """The model whose instances may have other configurations than the one that was named."""
        return self

    def correct_designs(self, failing: Instance, implementation: str) -> Iterable[Instance]:
        """The counterparts of an instance whose mistake is its configuration, the best first."""
        return ()

    def site_of(self, span: SourceSpan) -> MutationSite:
        """A piece of the spec's text, as the reasons for surviving mutants name it."""
        from quorate.checkers.specs.mutation.sites import place_of

        return place_of(span)

    def editor(self, parameters: Mapping[str, Any]) -> SourceEditor[Instance] | None:
        """The means to mutate the text of an instance; None where that is done on the IR."""
        return None

    def without_symmetry(self) -> Model:
        """The model for single runs, which may have too many nodes to list their permutations."""
        return self

    def without_view(self) -> Model:
        """The model that tells states apart by all their variables. Raises UsageError."""
        raise UsageError(f"--no-view is for a TLA+ module, which {self.name} is not")

    @property
    def nearest(self) -> Manifest | None:
        """The model's manifest, or else that of the nearest spec that it extends."""
        return self.manifest

    @property
    def lineage(self) -> tuple[Manifest, ...]:
        """The model's manifest, and then those of the specs that it extends, the nearest first."""
        return (self.manifest,) if self.manifest else ()

    @property
    def usual(self) -> tuple[str, ...] | None:
        """The properties checked by default; None means all.

        `settle` also drops the witnesses if parameters or flaws differ from an instance's.
        """
        if self.manifest is None:
            return None
        return tuple(name for name in self.properties if name not in self.manifest.asked_for)

    @property
    def inductive(self) -> tuple[str, ...]:
        """The invariants that the manifest says are inductive together; none without one."""
        return self.manifest.inductive if self.manifest else ()

    def is_witness(self, name: str) -> bool:
        """Return True for a reachability property."""
        found = self.properties.get(name)
        return found is not None and found.kind in _WITNESSES

    @property
    def instances(self) -> tuple[InstanceEntry, ...]:
        """The instances of the manifest; none without one."""
        return self.manifest.instances if self.manifest else ()

    @property
    def all_instances(self) -> tuple[InstanceEntry, ...]:
        """The instances that `--instance` can name."""
        return self.nearest.instances if self.nearest else ()

    @property
    def default_instances(self) -> tuple[InstanceEntry, ...] | None:
        """The instances that are meant where none is named; None if the spec implies its own."""
        return self.instances

    @property
    def omits_instances(self) -> bool:
        """True if the choice of a configuration leaves out some instances of the manifest."""
        return False

    def instance(self, name: str) -> InstanceEntry:
        """The instance of that name; UsageError where there is none."""
        if self.nearest is None:
            raise UsageError(f"{self.name} has no instances: there is no {MANIFEST} beside it")
        return self.nearest.instance(name)

    @property
    def node_options(self) -> NodeOptions:
        """The options under `[nodes]`, on top of those of the specs that this one extends."""
        options = self._implied_node_options
        for manifest in reversed(self.lineage):
            options = options.updated(manifest.node_options)
        return options

    @property
    def _implied_node_options(self) -> NodeOptions:
        return NodeOptions()

    @property
    def node_parameters(self) -> dict[str, Setting]:
        """The parameters in which nodes run: the first instance's, and then those of `[nodes]`."""
        instances = self.nearest.instances if self.nearest else ()
        found = dict(instances[0].parameters) if instances else {}
        for manifest in reversed(self.lineage):
            for name, value in manifest.nodes.parameters.items():
                if manifest is self.manifest or name in self.parameters:
                    found[name] = value
        return found

    def adapter_module(self, name: str) -> ModuleType:
        """The module that has an implementation's adapter; an empty one for a program."""
        if self.is_program(name):
            return ModuleType("program")
        if (adapter := held(name)) is not None:
            return module_of(adapter)
        return self._place("implementation", name, self.adapters, "adapter")[0]

    @property
    def adapters(self) -> dict[str, str]:
        """The `module:name` of each implementation's adapter."""
        if self.nearest is None:
            return {}
        return {entry.name: entry.adapter for entry in self.nearest.implementations}

    def only_implementation(self) -> str:
        """The implementation that is meant where none is named. Raises UsageError."""
        if len(self.adapters) == 1:
            return next(iter(self.adapters))
        if self.adapters:
            names = ", ".join(self.adapters)
            raise UsageError(f"{self.name} has several implementations, for --against: {names}")
        raise UsageError(
            f"{self.name} lists no implementation: name an adapter with --against FILE.py:NAME, "
            f"or under [[implementations]] in a {MANIFEST}"
        )

    def _program(self, name: str) -> object | None:
        """The program of `exec:COMMAND`, or of an entry with a `command`."""
        if name.startswith(EXEC):
            return program_of(name.removeprefix(EXEC), (), os.getcwd(), {})
        if self.nearest is not None:
            for entry in self.nearest.implementations:
                if entry.name == name and entry.command:
                    folder = os.path.abspath(self.nearest.path.parent / entry.folder)
                    given = {"background": entry.background, "folders": entry.folders}
                    options = {key: value for key, value in given.items() if value}
                    is_test = bool(entry.language)
                    return program_of(entry.command, entry.build, folder, options, is_test=is_test)
        return None

    def is_program(self, name: str) -> bool:
        """True if an implementation is given by its command."""
        return self._program(name) is not None

    def program_files(self, name: str) -> list[str]:
        """The files that the command of an implementation names; none for code in Python."""
        program: Any = self._program(name) or held(name)
        return program.named_files() if hasattr(program, "named_files") else []

    def program_code(self, name: str) -> TestedCode | None:
        """The same files for a result, with the doubts about them; None for code in Python."""
        program: Any = self._program(name) or held(name)
        return program.tested_code() if hasattr(program, "tested_code") else None

    def nodes(self, name: str) -> NodeSystem | None:
        """The free nodes that a name stands for. Raises UsageError for a program that fails.

        None stands for everything else, of which `adapter` says if something is wrong with it.
        """
        if (program := self._program(name)) is not None:
            return node_system(program)
        try:
            code = self._named("implementation", name, self.adapters, "adapter")
            if not isinstance(code, type) or issubclass(code, NodeSystem):
                code = _made(name, code)
        except UsageError:
            return None
        return node_system(code)

    def adapter(self, name: str) -> Adapter:
        """The adapter for an implementation: a name of the manifest, or `module:name`.

        `NAME@VERSION` is a version from the package index, which runs in a process of its own.
        """
        if "@" in name and ":" not in name:
            name, _, version = name.partition("@")
            if name not in self.packages:
                raise unknown(f"implementation of {self.name} with versions", name, self.packages)
            return _of_version(self.name, name, self.packages[name], version)
        try:
            program = self._program(name)
            adapter = program or self._named("implementation", name, self.adapters, "adapter")
        except UsageError as error:
            if name not in self.packages:
                raise
            raise UsageError(f"{error}\n  `{name}@VERSION` installs one to replay on") from None
        made = _made(name, adapter)
        if node_system(made) is not None:
            raise needs_adapter(name)
        if not callable(getattr(made, "start", None)) or not hasattr(made, "control"):
            raise UsageError(f"{name}: an adapter has `control` and `start(parameters, flaws)`")
        if not isinstance(made.control, Control):
            allowed = ", ".join(map(str, Control))
            raise UsageError(f"{name}: `control` is {made.control!r}; allowed: {allowed}")
        return typing.cast(Adapter, made)

    def log_map(self, name: str) -> tuple[LogMap, Mapping[str, Setting]]:
        """Load a log map and the parameters that go with it.

        `name` is one of the manifest's, or `module:name`.
        """
        logs = {log.name: log for log in self.nearest.logs} if self.nearest else {}
        maps = {log.name: log.map for log in logs.values()}
        found = self._named("log", name, maps, "log map")
        if not isinstance(found, LogMap):
            raise UsageError(f"{name}: is not a LogMap (quorate.harness.LogMap)")
        parameters = logs[name].parameters if name in logs else {}
        return found, parameters

    def _named(self, family: str, name: str, entries: Mapping[str, str], what: str) -> Any:
        """Load the object for a manifest name or `module:name`."""
        if (given := held(name)) is not None:
            return given
        module, attribute = self._place(family, name, entries, what)
        return loading.member(module, attribute, what)

    def _place(
        self, family: str, name: str, entries: Mapping[str, str], what: str
    ) -> tuple[ModuleType, str]:
        """Return that object's module and attribute name."""
        if self.nearest is not None and name in entries:
            place, attribute = loading.split(entries[name])
            place = module_beside(self.nearest, place, *CODE_PACKAGES)
        elif ":" in name:
            place, attribute = loading.split(name)
        else:
            hint = f"{what} of your own: `path/to/file.py:name`, `package.module:name`"
            if self.manifest and what == "adapter":
                for lift in self.manifest.lifts:
                    hint += f"\n  for replay only: {lift.name}, the code of the model {lift.model}"
            raise unknown(f"{family} of {self.name}", name, entries, hint)
        return _resolved(place), attribute

    @property
    def packages(self) -> dict[str, str]:
        """The implementations that have versions, and what they are called in the package index."""
        entries = self.nearest.implementations if self.nearest else ()
        return {entry.name: entry.package for entry in entries if entry.package}


class AdapterNeeded(UsageError):
    """Free nodes were given where only a step-by-step adapter can run."""


def needs_adapter(name: str) -> AdapterNeeded:
    """The error of a command that cannot run free nodes."""
    return AdapterNeeded(
        f"{name} has free nodes, but this needs a step-by-step adapter: test the nodes with "
        "`quorate conform`, or steer them along a trace with `quorate replay`"
    )


def _resolved(place: str) -> ModuleType:
    """The module of some code. A call looks for it once, and all its steps get that very module.

    Only a process that has dropped the module, as that of a mutant does, imports it again.
    """
    module = typing.cast(ModuleType, kept_for_call(place, lambda: loading.load_code(place)))
    return module if sys.modules.get(module.__name__) is module else loading.load_code(place)


def _made(name: str, code: Any) -> Any:
    """The object that a class or a function makes once in a call, or else `code` itself.

    Raises UsageError.
    """
    is_factory = isinstance(code, type | FunctionType | MethodType | functools.partial)
    if not is_factory or (isinstance(code, type) and issubclass(code, FreeNode)):
        return code
    try:
        return kept_for_call((name, code), code)
    except Exception as error:  # noqa: BLE001 - the user's code raises anything
        raise UsageError(f"{name}: {error_line(error)}") from None


@functools.lru_cache(maxsize=2)
def _of_version(model: str, implementation: str, package: str, version: str) -> Adapter:
    """Share one process among all replays on a version; it ends when evicted from the cache."""
    try:
        return RemoteAdapter(model, implementation, installed(package, version))
    except AdapterNeeded:
        raise AdapterNeeded(
            f"{implementation} has free nodes, but `bisect` and NAME@VERSION need a step-by-step "
            f"adapter: install {package}=={version}, and test it with `--against {implementation}`"
        ) from None
