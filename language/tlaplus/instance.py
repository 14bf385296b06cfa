"""A module with its configuration as an `Instance`, whose semantics is the evaluator."""

from __future__ import annotations

import os
from collections.abc import Collection, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, fields, replace
from functools import cached_property, partial
from pathlib import Path
from typing import TYPE_CHECKING, Any

from quorate.support.errors import UsageError
from quorate.support.omissions import Omission, SourceLine, Variant

from ..base.kinds import Kind
from ..inspection import SpecVariants
from ..instance import Instance
from ..ir import nodes
from ..machine import Alternative
from ..outline import OBJECT, UNSEEN, FairnessFormula, SpecOutline, UncompiledProperty
from ..roles.table import Role, SpecRoles
from ..translated import TranslatableInstance, Translator
from ..values.labels import Trapped
from .constants import (
    MOST_MODEL_VALUES,
    Setting,
    is_node_set,
    is_string_set,
    parsed_setting,
    resized,
    setting_of,
)
from .core.order import ValueOrder
from .core.printing import shown
from .core.specification import ConfiguredModule, Input, Specification
from .core.symmetry import Symmetry
from .core.terms import Builtin, Literal
from .core.uses import Level, UseTable
from .core.values import ModelValue, State, Value
from .evaluation.evaluator import Evaluator
from .formulas.alternatives import alternatives_of
from .formulas.naming import unique
from .formulas.specifying import specification_of
from .formulas.tlc import draws_in
from .modules.finding import text_of
from .modules.reading import Amendments, read_module
from .public import exact_state
from .semantics import ModuleSemantics
from .syntax.configuration import Assignment, parse_configuration
from .syntax.errors import deep_stack

if TYPE_CHECKING:
    from ..bound_parameters import SizeAttributes
    from ..guards import DropRule, UnguardedSemantics
    from ..observable.reported.protocol import ReportedSemantics, ReportStyle
    from ..reduction import Reducer
    from ..semantics import ObservableSemantics
    from .reported.cluster import ModuleCluster

SEED = "TLCSeed"
"""The parameter that random operators follow. Traces and caches have it as they have any other."""


@dataclass(frozen=True)
class ModuleSource:
    """The files of a spec, and what TLA+ cannot say about it.

    `kinds` are those of its actions. Tests of code may raise the `growing` constants.
    The definitions among the `claims` are checked as if the configuration named them too.
    `texts` are read in place of their files.
    """

    path: Path
    cfg: Path | None = None
    search_path: tuple[Path, ...] = ()
    kinds: Mapping[str, Kind] = field(default_factory=dict)
    growing: tuple[str, ...] = ()
    uses_view: bool = True
    uses_symmetry: bool = True
    claims: tuple[str, ...] = ()
    roles: SpecRoles = field(default_factory=SpecRoles)
    texts: Mapping[Path, str] = field(default_factory=dict, repr=False)

    def __reduce__(self) -> tuple[Any, ...]:
        return ModuleSource, tuple(getattr(self, each.name) for each in fields(self))

    @cached_property
    def _configured(self) -> ConfiguredModule:
        return self.read({})

    def read(self, overrides: Mapping[str, str], seed: int = 0) -> ConfiguredModule:
        """Read the files, with other values for some constants. Raises SpecErrors."""
        amendments = Amendments(formulas=partial(_with_claims, names=self.claims), texts=self.texts)
        return read_module(self.path, self.cfg, overrides, self.search_path, seed, amendments)

    @cached_property
    def inputs(self) -> set[Input]:
        """The files and variables of the environment that all its instances so far have read."""
        return set()

    @property
    def cfg_file(self) -> Path:
        """The configuration."""
        return self.cfg or self.path.with_suffix(".cfg")

    @cached_property
    def _assignments(self) -> list[Assignment]:
        """The configuration's entries. They need not be complete, since parameters add to them."""
        if not os.path.exists(self.cfg_file):  # The reader says so.
            return []
        return parse_configuration(text_of(self.cfg_file), str(self.cfg_file)).assignments

    @cached_property
    def words(self) -> list[str]:
        """The model values and strings of the configuration, as they are written."""
        return [word for entry in self._assignments for word in entry.words]

    @cached_property
    def constants(self) -> dict[str, Value]:
        """The values that the configuration assigns, and those of the growing constants."""
        entries = [entry for entry in self._assignments if not (entry.arguments or entry.module)]
        replaced = {entry.name for entry in entries if entry.replacement}
        assigned = {entry.name: entry.value for entry in entries if entry.name not in replaced}
        assigned |= {name: self._evaluated(name) for name in self.growing if name not in assigned}
        return {n: value for n, value in assigned.items() if value not in (None, ModelValue(n))}

    @cached_property
    def defaults(self) -> dict[str, Setting]:
        """The `constants` as parameters."""
        order = ValueOrder(self.words)
        given = self.constants.items()
        return {n: len(x) if self.is_sized(n) else setting_of(x, order) for n, x in given}

    def is_sized(self, name: str) -> bool:
        """True for a set that is given by its size: of model values, or of strings that grow."""
        value = self.constants.get(name)
        return is_node_set(value) or (name in self.growing and is_string_set(value))

    def _evaluated(self, name: str) -> Value | None:
        """The value of a constant that is replaced with a definition, if it has a small one."""
        if all(entry.name != name for entry in self._assignments):
            return None
        definition = self._configured.constants.get(name)
        if definition is None or definition.parameters:
            return None
        return Evaluator(self._configured).constant_or_none(definition.body, MOST_MODEL_VALUES)

    def overrides(self, parameters: Mapping[str, Setting]) -> dict[str, Setting]:
        """The parameters that differ from the configuration."""
        given = {name: parsed_setting(value) for name, value in parameters.items()}
        # The texts are compared, since True equals 1.
        return {n: value for n, value in given.items() if repr(value) != repr(self.defaults.get(n))}

    def _override_text(self, name: str, setting: Setting) -> str:
        if isinstance(setting, bool):
            return str(setting).upper()
        if isinstance(setting, str):
            return str(setting)
        value = self.constants[name] if name in self.constants else self._evaluated(name)
        if is_node_set(value) or self.is_sized(name):
            order = ValueOrder(self.words)
            members = [x if isinstance(x, str) else x.name for x in order.sorted(value or ())]
            taken = {*self.words, *members}
            if is_node_set(value):
                return resized(name, members, setting, taken)
            return resized(name, members, setting, taken, lambda text: shown(text, order))
        if type(value) is frozenset:
            raise UsageError(
                f"{name}={setting}: only a set of model values is given by its size; "
                f"write the members of {name} in braces"
            )
        return str(setting)

    def _overridden(self, overrides: Mapping[str, Setting]) -> ConfiguredModule:
        texts = {name: self._override_text(name, value) for name, value in overrides.items()}
        if type(seed := overrides.get(SEED)) is int:
            others = {name: text for name, text in texts.items() if name != SEED}
            module = self.read(others, seed)
            if draws_in(module) and SEED not in module.definitions:
                return module
        return self.read(texts)

    def instance(self, parameters: Mapping[str, Setting] | None = None) -> ModuleInstance:
        """The instance with some constants overridden. Raises UsageError, SpecErrors."""
        overrides = self.overrides(parameters or {})
        module = self._overridden(overrides) if overrides else self._configured
        module = replace(module, roles=self.roles)
        if not self.uses_symmetry:
            module = replace(module, symmetry=None)
        evaluator = Evaluator(module)
        specification = specification_of(module, evaluator)
        self.inputs.update(specification.inputs)
        if not self.uses_view:
            specification = replace(specification, view=None)
        semantics = ModuleSemantics(specification, evaluator, self.kinds)
        return ModuleInstance(
            spec=None,
            name=module.name,
            parameters=self.defaults | overrides,
            flaws=(),
            ir=_outline(semantics),
            universe=semantics.form.universe,
            roles=semantics.form.with_nodes(self.roles),
            source=self,
            specification=specification,
            module_evaluator=evaluator,
        )


@dataclass(frozen=True, kw_only=True)
class ModuleInstance(TranslatableInstance):
    """An instance of a module. Its IR is always an outline."""

    source: ModuleSource
    specification: Specification = field(compare=False, repr=False)
    module_evaluator: Evaluator = field(compare=False, repr=False)

    @property
    def interpreter(self) -> str:
        """See `Instance`."""
        return "the evaluator"

    @property
    def is_translatable(self) -> bool:
        """See `Instance`."""
        return self.specification.init is not None

    def translator(
        self,
        properties: Sequence[str] | None,
        *,
        remembers: bool = False,
        view: bool = False,
        fairness: bool = False,
        symmetry: bool = False,
        automata: bool = False,
    ) -> Translator:
        """See `TranslatableInstance`."""
        from .compiled.translator import ModuleTranslator, restricted

        semantics = self.evaluator()
        assert isinstance(semantics, ModuleSemantics)
        part = restricted(
            self.specification,
            properties,
            view=view,
            fairness=fairness,
            symmetry=symmetry,
            automata=automata,
        )
        remembers = remembers and not part.is_confidential
        return ModuleTranslator(self, semantics, part, remembers=remembers)

    def simulated(self) -> tuple[list[Alternative], Translator]:
        """The alternatives of a simulation, and a translator whose actions are their parts."""
        from .compiled.translator import ModuleTranslator

        semantics = self.evaluator()
        assert isinstance(semantics, ModuleSemantics)
        with deep_stack():
            parts = list(alternatives_of(self.specification, self.module_evaluator))
        names = unique([part.name for part in parts])
        actions = tuple(replace(part, name=name) for part, name in zip(parts, names, strict=True))
        split = replace(
            self.specification, actions=actions, view=None, symmetry=Symmetry(), fairness=()
        )
        translator = ModuleTranslator(self, semantics, split, remembers=False)
        return list(semantics.machine.alternatives(parts)), translator

    def reducer(self, *, symmetry: bool, derives: bool = True) -> Reducer:
        """See `TranslatableInstance`."""
        from .reduction.reducer import ModuleReducer

        parts = self.specification, self.module_evaluator, self.with_specification
        return ModuleReducer(*parts, symmetry, derives)

    def asymmetry(self, near: Sequence[State]) -> list[Omission]:
        """See `TranslatableInstance`."""
        from .reduction.declared import asymmetric_action

        semantics = self.evaluator()
        assert isinstance(semantics, ModuleSemantics)
        machine = semantics.machine
        source = self.specification.module.symmetry
        group = self.specification.symmetry
        if not (source and group) or self.specification.evaluator_need:
            return []  # With draws or registers, one state has other steps each time anyway.
        action = ""
        with suppress(Trapped), machine.entered(), machine.hooks.printer.redirected(None):
            action = asymmetric_action(machine, group, map(exact_state, near))
        if not action:
            return []
        why = f"{action} leads to other states once the values are renamed"
        place = SourceLine(source.span.file, source.span.line)
        return [Variant.UNSOUND_SYMMETRY.of(source.name, why, place=place)]

    def starting_in(self, state: State) -> ModuleInstance:
        """See `TranslatableInstance`."""
        values = (
            Builtin("=", (variable, Literal(value, variable.span)), variable.span)
            for variable, value in zip(self.specification.module.variables, state, strict=True)
        )
        assert self.specification.init is not None
        init = Builtin("/\\", tuple(values), self.specification.init.span)
        return self.with_specification(replace(self.specification, init=init))

    def with_claims_of(self, other: ConfiguredModule) -> ModuleInstance:
        """The instance with the invariants and properties that another configuration names."""
        own = self.specification.module
        module = replace(
            own,
            invariants=tuple(own.definitions[claim.name] for claim in other.invariants),
            properties=tuple(own.definitions[claim.name] for claim in other.properties),
        )
        return self.with_specification(specification_of(module, self.module_evaluator))

    def with_invariants(self, formulas: Mapping[str, str]) -> ModuleInstance:
        """The instance with further invariants, given as text by name. Raises SpecErrors."""
        own = self.specification.module
        module = replace(own, invariants=own.invariants + own.defined(formulas))
        return self.with_specification(specification_of(module, self.module_evaluator))

    def own_observable(self) -> ObservableSemantics:
        """See `Instance`."""
        from .observable import ObservableModule

        return ObservableModule(self.specification, self.module_evaluator, self.source.kinds)

    def own_cluster(self, named: Collection[str]) -> ModuleCluster:
        """See `Instance`."""
        from .reported.cluster import ModuleCluster

        return ModuleCluster(self.specification, self.module_evaluator, self.source.kinds, named)

    @deep_stack()
    def host_doubts(self, named: Collection[str], running: Collection[str]) -> list[Omission]:
        """See `Instance`."""
        return list(self.own_cluster(named).host_doubts(self.roles, running))

    def own_reported(self, style: ReportStyle) -> ReportedSemantics:
        """See `JudgingInstance`."""
        from .reported.semantics import ReportedModule

        running = (node.sort.name for nodes in style.hosts.values() for node in nodes)
        cluster = self.own_cluster(dict.fromkeys((*running, *style.fresh)))
        return ReportedModule(cluster, style, self.source.growing)

    def own_unguarded(self, may_drop: DropRule) -> UnguardedSemantics:
        """See `Instance`."""
        from .unguarded import UnguardedModule

        kinds = self.source.kinds
        return UnguardedModule(self.specification, self.module_evaluator, kinds, may_drop)

    def declared_sizes(self) -> SizeAttributes:
        """The growing constants. A number is a bound by its role, or if a constraint has it."""
        from ..bound_parameters import BoundNames, SizeAttributes
        from .observable import in_constraints

        source = self.source
        node_sets = [name for name in source.growing if source.is_sized(name)]
        numbers = [name for name in source.growing if name not in node_sets]
        names = BoundNames(
            in_guards=frozenset(numbers) & in_constraints(self.specification),
            in_sizes=frozenset(numbers),
            named=frozenset(self.roles.names(Role.BOUNDS, numbers)),
        )
        return SizeAttributes(node_sets, numbers, {}, names)

    def candidates(self, role: Role) -> list[str]:
        """The names of the module that can be declared to play a role."""
        module = self.specification.module
        defined = {**module.constants, **module.definitions}.items()
        values = [name for name, definition in defined if not definition.parameters]
        parameters = [name for action in self.specification.actions for name in action.parameters]
        match role:
            case Role.NETWORK:
                return [variable.name for variable in module.variables]
            case Role.NODES:
                return [*values, *parameters]
            case Role.BOUNDS | Role.TYPE_INVARIANTS:
                return values
        return [*module.order.names, *parameters]

    def value_names(self) -> list[str]:
        """See `Instance`. A configuration can put a model value in the place of a definition."""
        module = self.specification.module
        others = {*module.definitions, *(variable.name for variable in module.variables)}
        others.difference_update(self.source.words)
        return [name for name in module.order.names if name not in others]

    def variants(self) -> SpecVariants[Instance]:
        """See `Instance`."""
        from .inspection.variants import ModuleVariants

        return ModuleVariants(self.specification, self.with_specification)

    def with_specification(self, specification: Specification) -> ModuleInstance:
        """The instance with other actions or claims over the same variables."""
        semantics = ModuleSemantics(specification, self.module_evaluator, self.source.kinds)
        return replace(self, ir=_outline(semantics), specification=specification)


def _with_claims(module: ConfiguredModule, names: Sequence[str]) -> ConfiguredModule:
    """A formula about a state becomes an invariant, and a temporal one a property."""
    for name in names:
        definition = module.definitions.get(name)
        if definition is None or definition.parameters:
            continue
        level = UseTable().of_definition(definition).level
        if level is Level.TEMPORAL:
            module = replace(module, properties=(*module.properties, definition))
        elif level <= Level.STATE:
            module = replace(module, invariants=(*module.invariants, definition))
    return module


def _outline(semantics: ModuleSemantics) -> SpecOutline:
    specification = semantics.specification
    form = semantics.form
    variables = (
        nodes.Variable(name, OBJECT, UNSEEN, span=variable.span)
        for name, variable in zip(form.variables, specification.module.variables, strict=True)
    )
    actions = (
        nodes.Action(
            name=action.name,
            kind=form.kinds.get(action.name, Kind.INTERNAL),
            parameters=tuple(
                nodes.Parameter(name, OBJECT) for name in form.parameters[action.name]
            ),
            body=(),
            span=action.span,
        )
        for action in specification.actions
    )
    fairness = {
        formula.name: FairnessFormula(formula.name, formula.is_strong, (), (), formula.span)
        for formula in specification.fairness
    }
    assumed = tuple((formula.name, formula.span) for formula in specification.assumed)
    claims = (
        UncompiledProperty(
            name=claim.name,
            kind=claim.kind,
            predicate=UNSEEN,
            span=claim.span,
            when=UNSEEN if claim.when else None,
            fairness=tuple(fairness) if claim.kind.of_runs else (),
            cases=tuple(map(form.values, claim.cases.values)),
            initially=claim.initially is not None,
            assumed=assumed if claim.kind.of_runs else (),
        )
        for claim in specification.claims
    )
    return SpecOutline(
        name=specification.module.name,
        sorts=form.sorts,
        variables=tuple(variables),
        actions=tuple(actions),
        constraint=UNSEEN if specification.constraint else None,
        properties=tuple(claims),
        fairness=tuple(fairness.values()),
        semantics=semantics,
        about_search=tuple(part.source for part in specification.unchecked if part.of_search),
        added_variables=(level.name,) if (level := specification.module.level) else (),
    )
