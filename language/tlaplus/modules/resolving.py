"""Resolves modules. One that has constants or variables is resolved anew for each instance."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Mapping
from contextlib import AbstractContextManager, contextmanager
from dataclasses import dataclass, field, replace
from typing import NamedTuple

from quorate.support.suggestions import suggestion

from ...base.attributes import replaced
from ...base.diagnostics import Code, DefinitionAdvice, Diagnostic, SpecErrors
from ...base.kinds import SourceSpan
from ..core import terms
from ..core.terms import Definition, Name, Term
from ..core.values import FALSE
from ..library.index import PARAMETER_ARITIES
from ..syntax import tree
from ..syntax.errors import Recovery, error
from . import standard
from .expressions import ExpressionResolver, fresh_names, passed_on
from .finding import ModuleFile, ModuleFinder, definitions_of
from .levels import require_levels
from .scope import (
    FAULTY,
    Defined,
    Meaning,
    NamedInstance,
    Notation,
    Primitive,
    Unusable,
    arguments_text,
    arities_of,
    is_from_library,
    place_of,
)
from .tlc import TlcUses

MAX_MODULE_DEPTH = 100
MAX_INSTANTIATIONS = 2000


@dataclass
class Instantiation:
    """The root module or an instance, with the modules that it extends.

    `substitute` gives the meaning of a declared name, and is told whether that is a variable.
    Within a `LET`, definitions are added to `local_definitions`.
    """

    substitute: Callable[[tree.Declared, bool], Meaning]
    prefix: str = ""
    hidden: tuple[Name, ...] = ()
    copies: dict[Name, Name] = field(default_factory=dict)
    local_definitions: list[Definition] | None = None
    depth: int = 0
    modules: dict[SourceSpan, ModuleResolver] = field(default_factory=dict)


class Submodule(NamedTuple):
    """A module within another, with the names that are visible where it stands."""

    source: ModuleFile
    scope: dict[str, Meaning]
    siblings: dict[str, Submodule]


class Resolution:
    """All that the modules of a spec define. A configuration may replace the `targets`.

    Every cycle of calls passes one of the `cycle_candidates`.
    """

    def __init__(self, finder: ModuleFinder, targets: Collection[str] = ()) -> None:
        self.finder = finder
        self.targets = targets
        self.notation = Notation()
        self.tlc_uses = TlcUses()
        self.variables: list[terms.Variable] = []
        self.constants: dict[str, Definition] = {}
        self.defined: list[Defined] = []
        self.cycle_candidates: list[Definition] = []
        self.modules: list[ModuleResolver] = []
        self.warnings: list[Diagnostic] = []
        self.own_variables: dict[SourceSpan, set[SourceSpan]] = {}
        self._unfinished: list[tree.Declared] = []
        self._outermost = Instantiation(self._declare)
        self.recovery = Recovery()
        self.root = self.resolved(finder.top, self._outermost, finder.top.module.head.span)
        if self.recovery.count:
            require_levels((defined.definition for defined in self.defined), self.recovery)
        self.recovery.is_on = False  # Nobody would raise the errors of a later expression.

    @property
    def definitions(self) -> dict[str, Definition]:
        """The definitions in the scope of the root module."""
        scope = self.root.scope.items()
        return {name: meaning.definition for name, meaning in scope if isinstance(meaning, Defined)}

    def _declare(self, head: tree.Declared, is_variable: bool) -> Meaning:
        if is_variable:
            for variable in self.variables:
                if variable.name == head.name:
                    return variable
            self.variables.append(terms.Variable(head.name, len(self.variables), head.span))
            return self.variables[-1]
        blank = _blank(head.name, fresh_names((0,) * head.arity), head.span)
        constant = self.constants.setdefault(head.name, blank)
        self.defined.append(Defined(constant, (), (constant.span,)))
        return self.defined[-1]

    def resolved(
        self, found: ModuleFile | Submodule, instantiation: Instantiation, span: SourceSpan
    ) -> ModuleResolver:
        """A module as part of an instantiation. It is named at `span`."""
        source = found.source if isinstance(found, Submodule) else found
        if found is source and not self.finder.has_parameters(source):
            instantiation = self._outermost
        head = source.module.head
        if head.span in instantiation.modules:
            return instantiation.modules[head.span]
        self._require_finite(head, span)
        if source.translation.is_missing and not self.finder.translates:
            self.recovery.is_on = False  # One error is enough to read it again, translated.
        resolver = ModuleResolver(self, source, instantiation)
        if isinstance(found, Submodule):
            resolver.scope.update(found.scope)
            resolver.submodules.update(found.siblings)
        with replaced(self, "_unfinished", [*self._unfinished, head]):
            resolver.resolve()
        self.modules.append(resolver)
        instantiation.modules[head.span] = resolver
        return resolver

    def back_in(self, module: tree.Declared) -> AbstractContextManager[None]:
        """Return to an unfinished module, whose `WITH` is no part of the modules that it fills."""
        unfinished = self._unfinished
        depth = unfinished.index(module) + 1 if module in unfinished else 0
        return replaced(self, "_unfinished", unfinished[:depth])

    def _require_finite(self, head: tree.Declared, span: SourceSpan) -> None:
        if head in self._unfinished:
            circle = [*self._unfinished[self._unfinished.index(head) :], head]
            message = f"modules use each other: {' -> '.join(module.name for module in circle)}"
            raise error(Code.RECURSION, message, span, "move what they share into another module")
        if len(self._unfinished) >= MAX_MODULE_DEPTH:
            raise error(Code.SIZE, f"modules are more than {MAX_MODULE_DEPTH} levels deep", span)
        if len(self.modules) >= MAX_INSTANTIATIONS:
            message = f"the spec has more than {MAX_INSTANTIATIONS} instances of modules"
            raise error(Code.SIZE, message, span)


class ModuleResolver(ExpressionResolver):
    """Resolves one module. Its constants and variables are `parameters`, and not `exports`."""

    def __init__(
        self, resolution: Resolution, source: ModuleFile, instantiation: Instantiation
    ) -> None:
        library = source.name if source.is_library else ""
        super().__init__(resolution.notation, library, resolution.recovery)
        self.source = source
        self.exports: dict[str, Meaning] = {}
        self.parameters: dict[str, Meaning] = {}
        self.submodules: dict[str, Submodule] = {}
        self.assumptions: list[Term] = []
        self.copies = instantiation.copies
        self.depth = self._module_depth = instantiation.depth
        self._resolution = resolution
        self._within = instantiation
        self._announced: dict[str, Defined] = {}

    def resolve(self) -> None:
        """Resolve the units of the module in order."""
        for head in self.source.module.extends:
            base = self._module(head, self._within)
            self.exports.update(self._import(base.exports, head))
            self._import(base.parameters, head)
            self.scope.update(base.parameters)
            self.parameters.update(base.parameters)
            self.submodules.update(base.submodules)
            self.assumptions = list(dict.fromkeys(self.assumptions + base.assumptions))
        for unit in self.source.module.units:
            self._unit(unit)
        self._require_announced()

    def _module(self, head: tree.Declared, instantiation: Instantiation) -> ModuleResolver:
        found = self.submodules.get(head.name) or self._resolution.finder.find(head, self.source)
        return self._resolution.resolved(found, instantiation, head.span)

    def _import(self, meanings: dict[str, Meaning], module: tree.Declared) -> dict[str, Meaning]:
        """Bring names into scope. Of two that are alike, the first stays, as under TLC."""
        for name, meaning in meanings.items():
            earlier = self.scope.setdefault(name, meaning)
            if earlier is meaning or is_from_library(meaning):
                continue
            if is_from_library(earlier):
                self.scope[name] = meaning
            elif FAULTY in (earlier, meaning):
                self.scope[name] = FAULTY
            elif type(earlier) is not type(meaning) or arities_of(earlier) != arities_of(meaning):
                message = f"{module.name} has a `{name}`, which already means something else here"
                advice = "rename one of the two"
                self.recovery.note(error(Code.DECLARATION, message, module.span, advice))
                self.scope[name] = FAULTY
            elif place_of(earlier) != place_of(meaning):
                message = f"the `{name}` of {module.name} is hidden by an earlier one of that name"
                self._resolution.warnings.append(Diagnostic(Code.DECLARATION, message, module.span))
        return {name: self.scope[name] for name in meanings}

    def _unit(self, unit: tree.Unit) -> None:
        match unit:
            case tree.Local():
                self._defining(unit.unit)
            case tree.Declaration():
                for head in unit.names:
                    self._declaration(head, unit.is_variable)
            case tree.Assumption():
                self._assumption(unit)
            case tree.Theorem():
                self._theorem(unit)
            case tree.Module():
                source = replace(self.source, module=unit)
                submodule = Submodule(source, dict(self.scope), dict(self.submodules))
                self.submodules[source.name] = submodule
            case _:
                self.exports.update(self._defining(unit))

    def _declaration(self, head: tree.Declared, is_variable: bool) -> None:
        if self.library and not is_variable:
            self.scope[head.name] = self.exports[head.name] = self._primitive(head)
            return
        meaning = self._within.substitute(head, is_variable)
        if self.parameters.get(head.name) != meaning:
            self.bind(head, meaning)
            self.parameters[head.name] = meaning

    def _primitive(self, head: tree.Declared) -> Primitive:
        arities = PARAMETER_ARITIES.get(head.name, (0,) * head.arity)
        if head.name not in self._resolution.targets:
            return Primitive(head.name, arities)
        wrapper = self._new(head.name, head.span, arities)
        arguments = tuple(passed_on(name, head.span) for name in wrapper.definition.parameters)
        wrapper.definition.body = terms.Builtin(head.name, arguments, head.span)
        return Primitive(head.name, arities, wrapper)

    def _assumption(self, unit: tree.Assumption) -> None:
        defined = self._formula(unit.head.name if unit.head else "ASSUME", unit.body)
        if unit.head is not None:
            self.bind(unit.head, defined)
            self.exports[unit.head.name] = defined
        if not unit.is_axiom:
            self.assumptions.append(defined.definition.body)

    def _theorem(self, unit: tree.Theorem) -> None:
        name = unit.head.name
        message = f"`{name}` is used as a formula, but ASSUME ... PROVE has no value"
        meaning: Meaning = Unusable((Diagnostic(Code.NAME, message, unit.head.span),))
        if unit.body is not None:
            try:
                with replaced(self.recovery, "is_on", False):
                    meaning = self._formula(name, unit.body)
            except SpecErrors as errors:  # It may use a module of the prover, which we lack.
                meaning = Unusable(errors.diagnostics)
        self.bind(unit.head, meaning)
        self.exports[name] = meaning

    def _formula(self, name: str, body: tree.Expression) -> Defined:
        defined = self._new(name, body.span)
        with self._inside(defined):
            defined.definition.body = self.term(body)
        self._finish(defined)
        return defined

    def _new(self, name: str, span: SourceSpan, arities: tuple[int, ...] = ()) -> Defined:
        """A definition whose body is yet to be set."""
        within = self._within
        copies = tuple([Name(hidden.text, hidden.arity) for hidden in within.hidden])
        definition = _blank(within.prefix + name, copies + fresh_names(arities), span)
        definition.library = self.library
        definition.is_local = within.local_definitions is not None
        defined = Defined(definition, within.hidden, (span,))
        self._resolution.defined.append(defined)
        return defined

    def _finish(self, defined: Defined) -> None:
        if self._within.local_definitions is not None:
            self._within.local_definitions.append(defined.definition)

    @contextmanager
    def _inside(self, defined: Defined) -> Iterator[None]:
        own = dict(zip(defined.hidden, defined.definition.parameters, strict=False))
        with self.scoped(), replaced(self, "copies", self.copies | own):
            yield

    @contextmanager
    def _nested(self, within: Instantiation) -> Iterator[None]:
        with self.scoped(), replaced(self, "_within", within), replaced(self, "_announced", {}):
            yield

    def _defining(self, unit: tree.Defining) -> dict[str, Meaning]:
        """Bind the names that a unit defines, and return them."""
        if isinstance(unit, tree.Instance):
            return self._instance(unit)
        if isinstance(unit, tree.Definition):
            self._definition(unit)
            return {unit.head.name: self.scope[unit.head.name]}
        for head in unit.names:
            self._announce(head)
        return {}

    def _announce(self, head: tree.Declared) -> None:
        defined = self._new(head.name, head.span, (0,) * head.arity)
        self.bind(head, defined)
        self._announced[head.name] = defined
        self._resolution.cycle_candidates.append(defined.definition)

    def _require_announced(self) -> None:
        for name, defined in self._announced.items():
            message = f"`{name}` is declared RECURSIVE, but never defined"
            self.recovery.note(error(Code.DECLARATION, message, defined.definition.span))

    def _definition(self, unit: tree.Definition) -> None:
        head = unit.head
        arities = tuple([parameter.arity for parameter in unit.parameters])
        if (ours := self._our_version(head, arities)) is not None:
            self.bind(head, ours)
            return
        if unit.is_function and head.name not in self._announced:
            self._announce(head)
        announced = self._announced.pop(head.name, None)
        if announced is not None and (count := len(arities_of(announced))) != len(arities):
            message = f"RECURSIVE declares `{head.name}` with {arguments_text(count)}"
            self.recovery.note(error(Code.DECLARATION, message, head.span))
            self.scope[head.name] = FAULTY
            announced = self._new(head.name, unit.span)
        defined = announced or self._new(head.name, unit.span)
        definition = defined.definition
        definition.span = unit.span
        with self._inside(defined):
            copies = definition.parameters[: len(defined.hidden)]
            definition.parameters = copies + self.bind_all(unit.parameters)
            definition.body = self.term(unit.body)
        self._finish(defined)
        if announced is None:
            self.bind(head, defined)

    def _our_version(self, head: tree.Declared, arities: tuple[int, ...]) -> Meaning | None:
        """Our operator, if this is a copy of a module in which TLC replaces it with Java."""
        if self.library or not standard.is_overridden(self.source.name, head.name):
            return None
        source = self._resolution.finder.in_library(self.source.name)
        if source is None or self.depth > self._module_depth:
            return None
        ours = self._resolution.resolved(source, self._within, head.span).exports.get(head.name)
        if ours is None or arities_of(ours) != arities or head.name in self._announced:
            return None
        if source.name not in standard.MODULES:
            message = (
                f"Quorate uses its own version of each operator that TLC replaces in {source.name}"
            )
            advice = "if this is no copy of that community module, rename it"
            span = self.source.module.head.span
            self._resolution.warnings.append(Diagnostic(Code.IMPORT, message, span, advice))
        return ours

    def let(self, node: tree.Let) -> Term:
        """The term of a `LET`."""
        definitions: list[Definition] = []
        with self._nested(Instantiation(self._within.substitute, local_definitions=definitions)):
            for unit in node.units:
                self._defining(unit)
            self._require_announced()
            return terms.Let(tuple(definitions), self.term(node.body), node.span)

    def _instance(self, unit: tree.Instance) -> dict[str, Meaning]:
        substitution = _Substitution(self._resolution, self, unit)
        inner = replace(self._within, substitute=substitution.meaning, modules={})
        inner.copies = self.copies
        inner.depth = self.depth
        if unit.head is not None:
            inner.prefix += f"{unit.head.name}!"
        with self._nested(inner):
            parameters = self.bind_all(unit.parameters)
            inner.hidden += parameters
            module = self._module(unit.module, inner)
            substitution.require_all_used()
            members = dict(module.exports)
            if module.parameters:
                for name in self._resolution.targets:
                    if isinstance(member := members.get(name), Defined):
                        members[name] = self._seen_from_outside(member, unit.module.span)
        if unit.head is None:
            return self._import(members, unit.module)
        instance = NamedInstance(unit.module.name, parameters, members, unit.head.span)
        self.bind(unit.head, instance)
        return {unit.head.name: instance}

    def _seen_from_outside(self, member: Defined, instance: SourceSpan) -> Defined:
        """A copy of a member, since TLC replaces it apart from its uses within the instance."""
        if member.definition.library:
            return member
        copy = Defined(replace(member.definition), member.hidden, (*member.origin, instance))
        self._resolution.defined.append(copy)
        if copy.definition.is_local:
            self._finish(copy)
        return copy

    def builtin(self, name: str, arguments: tuple[Term, ...], span: SourceSpan) -> terms.Builtin:
        """See `ExpressionResolver`."""
        if name in ("ENABLED", "WF_", "SF_"):
            for meaning in self.parameters.values():
                if isinstance(meaning, Defined) and (variable := meaning.definition.substitutes):
                    self._resolution.own_variables.setdefault(span, set()).add(variable)
        return super().builtin(name, arguments, span)

    def applied(
        self,
        meaning: Meaning,
        arguments: tuple[Term, ...],
        given: Mapping[Name, Term],
        span: SourceSpan,
    ) -> Term:
        """See `ExpressionResolver`."""
        return self._resolution.tlc_uses.noted(super().applied(meaning, arguments, given, span))

    def substituted_variable(
        self, head: tree.Declared, node: tree.Expression, taken: Collection[Meaning]
    ) -> Meaning:
        """The meaning of an instance's variable. Unless it is only renamed, it stays distinct."""
        if isinstance(node, tree.Use) and not node.arguments:
            meaning = self.meaning_of(node)
            if isinstance(meaning, terms.Variable) and meaning not in taken:
                return meaning
        defined = self._formula(head.name, node)
        defined.definition.substitutes = head.span
        return defined

    def substituted_constant(self, head: tree.Declared, node: tree.Expression) -> Meaning:
        """The meaning of a constant that an instance replaces with an expression."""
        if isinstance(node, tree.Use) and not node.arguments:
            meaning = self.meaning_of(node)
            if arities_of(meaning) == (0,) * head.arity:
                return meaning
        if not head.arity:
            return self._formula(head.name, node)
        defined = self._new(head.name, node.span)
        with self._inside(defined):
            operator = self.operator(node, head.arity)
        defined.definition.parameters += operator.parameters
        defined.definition.body = operator.body
        self._finish(defined)
        return defined

    def advice_for(self, name: str) -> str:
        """The advice for a name that is not in scope."""
        if name == "@":
            return "`@` stands for the old value, and only on the right side of an EXCEPT clause"
        if later := definitions_of(self.source.module).get(name):
            return (
                f"line {later.span.line} has it, but a name must be defined before it is used, "
                "or be declared RECURSIVE"
            )
        if module := self._resolution.finder.library_module_with(name):
            return DefinitionAdvice(f"add {module} to EXTENDS")
        return suggestion(name, self.scope) or suggestion(name.upper(), self.scope, cutoff=1)


class _Substitution:
    """The `WITH` of an instance. A name that it leaves out stands for itself."""

    def __init__(
        self, resolution: Resolution, resolver: ModuleResolver, unit: tree.Instance
    ) -> None:
        self._resolution = resolution
        self._resolver = resolver
        self._unit = unit
        self._meanings: dict[str, Meaning] = {}
        self._given: dict[str, tree.Expression] = {}
        for target, expression in unit.substitutions:
            if target.name in self._given:
                message = f"`{target.name}` is substituted twice"
                resolver.recovery.note(error(Code.DECLARATION, message, target.span))
            self._given[target.name] = expression

    def meaning(self, head: tree.Declared, is_variable: bool) -> Meaning:
        if head.name not in self._meanings:
            try:
                self._meanings[head.name] = self._substituted(head, is_variable)
            except SpecErrors as errors:
                self._resolution.recovery.note(errors)
                self._meanings[head.name] = FAULTY
        return self._meanings[head.name]

    def _substituted(self, head: tree.Declared, is_variable: bool) -> Meaning:
        module = self._unit.module
        if head.name not in self._given and head.name not in self._resolver.scope:
            kind = "variable" if is_variable else "constant"
            message = f"nothing is substituted for the {kind} `{head.name}` of {module.name}"
            raise error(Code.NAME, message, module.span, f"add `WITH {head.name} <- ...`")
        node = self._given.get(head.name, tree.Use(head.name, (), module.span))
        resolver = self._resolver
        with self._resolution.back_in(resolver.source.module.head):
            if is_variable:
                return resolver.substituted_variable(head, node, self._meanings.values())
            return resolver.substituted_constant(head, node)

    def require_all_used(self) -> None:
        left_out = (self._meanings[name] for name in self._meanings if name not in self._given)
        if FAULTY in left_out:  # Its name may be misspelt, which is one mistake and not two.
            return
        for target, _ in self._unit.substitutions:
            if target.name not in self._meanings:
                message = f"{self._unit.module.name} has no constant or variable `{target.name}`"
                advice = suggestion(target.name, self._meanings)
                self._resolution.recovery.note(error(Code.NAME, message, target.span, advice))


def _blank(name: str, parameters: tuple[Name, ...], span: SourceSpan) -> Definition:
    return Definition(name, parameters, terms.Literal(FALSE, span), span)
