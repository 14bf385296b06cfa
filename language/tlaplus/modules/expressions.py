"""Resolves the names of an expression, which makes it a term."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import assert_never

from quorate.support.suggestions import suggestion

from ...base.diagnostics import Code, SpecErrors
from ...base.kinds import SourceSpan
from ..core import terms
from ..core.terms import Name, Term
from ..core.values import FALSE, TRUE
from ..syntax import tree
from ..syntax.errors import MAX_NESTING, Recovery, error, too_deep
from .scope import (
    FAULTY,
    LANGUAGE,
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
from .selectors import selected
from .tlc import builtin_of

_BOOLEANS = {"TRUE": TRUE, "FALSE": FALSE}


def passed_on(name: Name, span: SourceSpan) -> Term:
    """A parameter as the argument of another operator."""
    if not name.arity:
        return terms.Reference(name, (), span)
    parameters = fresh_names((0,) * name.arity)
    arguments = tuple(passed_on(parameter, span) for parameter in parameters)
    return terms.Lambda(parameters, terms.Reference(name, arguments, span), span)


def fresh_names(arities: Iterable[int]) -> tuple[Name, ...]:
    """Parameters for an operator that has no names for them."""
    return tuple(Name(f"arg{index}", arity) for index, arity in enumerate(arities, 1))


class ExpressionResolver(ABC):
    """Resolves expressions in a `scope`.

    Each definition has its own copies of the parameters of the instances around it, in `copies`.
    """

    def __init__(self, notation: Notation, library: str, recovery: Recovery) -> None:
        self.recovery = recovery
        self.scope = dict(LANGUAGE)
        self.copies: dict[Name, Name] = {}
        self.library = library
        self.depth = 0
        self._notation = notation
        self._shadowed: list[tuple[str, Meaning | None]] = []

    @abstractmethod
    def let(self, node: tree.Let) -> Term:
        """The term of a `LET`."""

    @abstractmethod
    def advice_for(self, name: str) -> str:
        """The advice for a name that is not in scope."""

    def mark(self) -> int:
        """The state of the scope, for `restore`."""
        return len(self._shadowed)

    def restore(self, mark: int) -> None:
        """Forget the names that were bound since a `mark`."""
        while len(self._shadowed) > mark:
            name, meaning = self._shadowed.pop()
            if meaning is None:
                del self.scope[name]
            else:
                self.scope[name] = meaning

    @contextmanager
    def scoped(self) -> Iterator[None]:
        """Forget the names that a block binds."""
        mark = self.mark()
        try:
            yield
        finally:
            self.restore(mark)

    def bind(self, head: tree.Declared, meaning: Meaning) -> None:
        """Give a new name its meaning."""
        earlier = self.scope.get(head.name)
        # A spec may be older than an operator of the library that has the same name.
        if earlier is not None and not (
            self.library or head.name == "@" or is_from_library(earlier)
        ):
            message = f"`{head.name}` is already defined"
            if place := place_of(earlier):
                message += f", in line {place.line} of {Path(place.file).name}"
            advice = "choose another name: in TLA+, no name may hide another"
            self.recovery.note(error(Code.DECLARATION, message, head.span, advice))
            meaning = FAULTY
        self._shadowed.append((head.name, earlier))
        self.scope[head.name] = meaning

    def bind_all(self, heads: Sequence[tree.Declared]) -> tuple[Name, ...]:
        """Bind parameters or bound variables."""
        names = tuple([Name(head.name, head.arity) for head in heads])
        for head, name in zip(heads, names, strict=True):
            self.bind(head, name)
        return names

    def term(self, node: tree.Expression, arity: int = 0) -> Term:
        """The term of an expression or an operator. After an error, a constant takes its place."""
        if self.depth >= MAX_NESTING:
            raise too_deep(node.span)
        self.depth += 1
        before = self.recovery.count
        try:
            return self.operator(node, arity) if arity else self._term(node)
        except SpecErrors as errors:
            has_faulty_part = self.recovery.count > before
            self.recovery.note(errors, before)
            if isinstance(node, tree.Use) and not has_faulty_part:
                self._find_errors(node.arguments)
            return terms.Literal(FALSE, node.span)
        finally:
            self.depth -= 1

    def _find_errors(self, arguments: Iterable[tree.Expression]) -> None:
        """Resolve the arguments of a faulty use, any of which may be an operator."""
        for node in arguments:
            is_name = isinstance(node, tree.Use) and not node.arguments and node.name in self.scope
            if not (is_name or isinstance(node, tree.Selection)):
                self.term(node, len(node.parameters) if isinstance(node, tree.Lambda) else 0)

    def _terms(self, nodes: Iterable[tree.Expression]) -> tuple[Term, ...]:
        return tuple([self.term(node) for node in nodes])

    def _term(self, node: tree.Expression) -> Term:
        match node:
            case tree.Use():
                meaning = self.meaning_of(node)
                return self.applied(meaning, self._arguments(meaning, node), {}, node.span)
            case tree.Construct():
                builtin = self.builtin(node.name, self._terms(node.arguments), node.span)
                if node.is_chain:
                    self._notation.chains.add(builtin)
                return builtin
            case tree.Atom():
                return terms.Literal(node.value, node.span)
            case tree.Binding():
                return self._binding(node)
            case tree.Except():
                return self._except(node)
            case tree.Record():
                fields = [(name, self.term(value)) for name, value in node.fields]
                return terms.Record(tuple(fields), node.is_set, node.span)
            case tree.Case():
                return self._case(node)
            case tree.Let():
                return self.let(node)
            case tree.Selection():
                return self._selection(node)
            case tree.Label():
                return self._label(node)
            case tree.Lambda():
                advice = "pass it for a parameter that is declared like `Op(_)`"
                raise error(Code.CALL, "a LAMBDA is not a value", node.span, advice)
            case _:
                assert_never(node)

    def meaning_of(self, use: tree.Use) -> Meaning:
        """The meaning of a name, which must have one."""
        meaning = self.scope.get(use.name)
        if meaning is None:
            message = f"`{use.name}` is not defined"
            raise error(Code.NAME, message, use.span, self.advice_for(use.name))
        return _sound(meaning)

    def _arguments(self, meaning: Meaning, use: tree.Use) -> tuple[Term, ...]:
        arities = arities_of(meaning)
        count = len(use.arguments)
        if len(arities) != count:
            message = (
                f"`{use.name}` takes {arguments_text(len(arities))}, but gets {count or 'none'}"
            )
            advice = "" if arities else f"a function is applied with brackets: `{use.name}[x]`"
            raise error(Code.CALL, message, use.span, advice)
        pairs = zip(use.arguments, arities, strict=True)
        return tuple([self.term(node, arity) for node, arity in pairs])

    def operator(self, node: tree.Expression, arity: int) -> terms.Lambda:
        """The term of an argument that must be an operator."""
        if isinstance(node, tree.Lambda) and len(node.parameters) == arity:
            with self.scoped():
                return terms.Lambda(self.bind_all(node.parameters), self.term(node.body), node.span)
        if isinstance(node, tree.Use | tree.Selection):
            parameters = fresh_names((0,) * arity)
            arguments = tuple(passed_on(name, node.span) for name in parameters)
            if body := self._named_operator(node, arguments):
                return terms.Lambda(parameters, body, node.span)
        message = f"this must be an operator that takes {arguments_text(arity)}"
        raise error(Code.CALL, message, node.span, "give the name of one, or a LAMBDA")

    def _named_operator(
        self, node: tree.Use | tree.Selection, arguments: tuple[Term, ...]
    ) -> Term | None:
        """Apply `Op`, `I!Op` or `Op!@`, if it fits. Parameters take the arguments from the left."""
        use, *selectors = (node,) if isinstance(node, tree.Use) else node.parts
        if any(part.arguments for part in (use, *selectors)):
            return None
        meaning = self.meaning_of(use)
        outer: list[Name] = []
        while isinstance(meaning, NamedInstance) and selectors:
            outer += meaning.parameters
            meaning = _member(meaning, selectors.pop(0))
        arities = [*(name.arity for name in outer), *arities_of(meaning)]
        count = len(arities)
        if any(arities) or count > len(arguments) or (count < len(arguments) and not selectors):
            return None
        given = dict(zip(outer, arguments, strict=False))
        whole = self.applied(meaning, arguments[len(outer) : count], given, node.span)
        if not selectors:
            return whole
        if not isinstance(whole, terms.Call):
            return None
        part = selected(whole.definition, selectors, self._notation, is_applied=False)
        passed = whole.arguments + arguments[count:]
        fits = len(passed) == len(part.parameters)
        return _use_of(part, passed, node.span) if fits else None

    def builtin(self, name: str, arguments: tuple[Term, ...], span: SourceSpan) -> terms.Builtin:
        """The term of a built-in operator."""
        return builtin_of(name, arguments, span)

    def applied(
        self,
        meaning: Meaning,
        arguments: tuple[Term, ...],
        given: Mapping[Name, Term],
        span: SourceSpan,
    ) -> Term:
        """The term of a use. `given` has the arguments of the instances before its `!`."""
        match meaning:
            case Name():
                return terms.Reference(self.copies.get(meaning, meaning), arguments, span)
            case Primitive():
                if meaning.wrapper is not None and not self.library:
                    return terms.Call(meaning.wrapper.definition, arguments, span)
                if meaning.name in _BOOLEANS:
                    return terms.Literal(_BOOLEANS[meaning.name], span)
                return self.builtin(meaning.name, arguments, span)
            case terms.Variable():
                return terms.Variable(meaning.name, meaning.index, span)
            case Defined():
                hidden = [
                    given.get(name) or passed_on(self.copies[name], span) for name in meaning.hidden
                ]
                return terms.Call(meaning.definition, (*hidden, *arguments), span)
            case NamedInstance():
                message = f"this is an instance of {meaning.module}, which has no value"
                raise error(Code.NAME, message, span, "name one of its definitions after a `!`")
            case Unusable():
                raise SpecErrors(list(meaning.diagnostics))
            case _:
                assert_never(meaning)

    def _selection(self, node: tree.Selection) -> Term:
        use, *selectors = node.parts
        meaning = self.meaning_of(use)
        given: dict[Name, Term] = {}
        while isinstance(meaning, NamedInstance) and selectors:
            given.update(zip(meaning.parameters, self._arguments(meaning, use), strict=True))
            use = selectors.pop(0)
            meaning = _member(meaning, use)
        whole = self.applied(meaning, self._arguments(meaning, use), given, node.span)
        if not selectors:
            return whole
        if not isinstance(whole, terms.Call):
            raise error(Code.NAME, f"`{use.name}` is no instance and no definition", use.span)
        part = selected(whole.definition, selectors, self._notation)
        arguments = self._terms(node for selector in selectors for node in selector.arguments)
        return _use_of(part, whole.arguments + arguments, node.span)

    def _label(self, node: tree.Label) -> Term:
        names = []
        for argument in self._terms(node.head.arguments):
            if not isinstance(argument, terms.Reference):
                raise error(Code.NAME, "a label takes only bound variables", argument.span)
            names.append(argument.name)
        body = self.term(node.body)
        self._notation.labels[body, node.head.name] = tuple(names)
        return body

    def _binding(self, node: tree.Binding) -> Term:
        domains = [
            None if bound.domain is None else self.term(bound.domain) for bound in node.bounds
        ]
        bounds = []
        with self.scoped():
            for bound, domain in zip(node.bounds, domains, strict=True):
                names = self.bind_all(bound.names)
                if bound.is_tuple:
                    bounds.append(terms.Bound(names, domain, is_tuple=True))
                else:
                    bounds += [terms.Bound((name,), domain) for name in names]
            return terms.Binding(node.binder, tuple(bounds), self.term(node.body), node.span)

    def _case(self, node: tree.Case) -> Term:
        arms = [(self.term(guard), self.term(result)) for guard, result in node.arms]
        other = None if node.other is None else self.term(node.other)
        term = terms.Case(tuple(arms), other, node.span)
        if node.is_if:
            self._notation.conditionals.add(term)
        return term

    def _except(self, node: tree.Except) -> Term:
        function = self.term(node.function)
        path = self._terms(node.path)
        old = Name("@")
        with self.scoped():
            self.bind(tree.Declared("@", node.span), old)
            return terms.Except(function, path, old, self.term(node.value), node.span)


def _use_of(part: terms.Definition, arguments: tuple[Term, ...], span: SourceSpan) -> Term:
    call = terms.Call(part, arguments, span)
    return terms.Let((part,), call, span) if part.is_local else call


def _member(instance: NamedInstance, use: tree.Use) -> Meaning:
    if use.name not in instance.members:
        message = f"the module {instance.module} exports no definition `{use.name}`"
        raise error(Code.NAME, message, use.span, suggestion(use.name, instance.members))
    return _sound(instance.members[use.name])


def _sound(meaning: Meaning) -> Meaning:
    if meaning is FAULTY:
        raise SpecErrors([])
    return meaning
