r"""Finds the parts of the variables that can influence a guard, an assertion or a claim.

The analysis goes backwards. If `m.term` is read for `m \in msgs`, then the path `EACH, "term"` into
`msgs` is needed, and with it the field `term` of whatever is added to `msgs`. An operator that has
no rule here needs all of its arguments.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Iterator
from functools import cache
from typing import NamedTuple

from ..core import terms
from ..core.parts import EACH, OUTLINE, WHOLE, Path, Paths, below
from ..core.terms import (
    Binder,
    Builtin,
    Call,
    Literal,
    Term,
    Variable,
    behind_names,
    listed_variables,
)
from ..core.uses import UseTable
from ..core.values import Function, Value
from ..evaluation.generation.facts import lists_variables

_DEEPEST = 6  # steps of a path; all below them is needed


class _Assigned(NamedTuple):
    """Stands among the needs of an action for a variable to which it may give a value."""

    variable: int


_Need = tuple[int | terms.Name | _Assigned, Path]
"""A path into a variable, or into the value of a free name."""


class Influence:
    """The analysis of some actions. It remembers what it can from one set of claims to the next."""

    def __init__(self, actions: Iterable[Term], uses: UseTable) -> None:
        self._actions = list(actions)
        self._uses = uses
        self._needed: dict[int, set[Path]] = {}
        self._of_value = cache(lambda term, path: frozenset(self._for_value(term, path[:_DEEPEST])))
        self._of_step = cache(lambda term: frozenset(self._for_step(term)))

    def needed(self, predicates: Iterable[Term]) -> dict[int, Paths]:
        """The paths into each variable that decide some predicates, now or after any steps."""
        self._needed = defaultdict(set)
        needs = set(self._whole(predicates))
        count = -1
        while count < len(needs):
            count = len(needs)
            for root, path in needs:
                if type(root) is int:
                    self._needed[root].add(path[:_DEEPEST])
            self._of_step.cache_clear()
            needs = needs.union(*map(self._of_step, self._actions))
        return {index: frozenset(paths) for index, paths in self._needed.items() if paths}

    def _whole(self, parts: Iterable[Term | None]) -> Iterator[_Need]:
        return (need for part in parts if part for need in self._of_value(part, WHOLE))

    def _along(self, term: Term, paths: Iterable[Path]) -> Iterator[_Need]:
        """The needs for some parts of a value. One that has effects is needed in any case."""
        for path in [WHOLE] if self._uses.of(term).effects else paths:
            yield from self._of_value(term, path)

    # Actions

    def _for_step(self, term: Term) -> Iterator[_Need]:
        match term:
            case Builtin("=", (Builtin("'", (target,)), value)) if isinstance(
                variable := behind_names(target), Variable
            ):
                yield _Assigned(variable.index), WHOLE
                yield from self._along(value, self._needed[variable.index])
            case Builtin("UNCHANGED", (subscript,)) if lists_variables(subscript):
                yield from ((_Assigned(index), WHOLE) for index in listed_variables(subscript))
            case Builtin("/\\", parts):
                yield from self._in_a_row(parts)
            case Builtin("\\/", parts):
                yield from (need for part in parts for need in self._of_step(part))
            case terms.Case(arms):
                yield from self._whole(condition for condition, _ in arms)
                for result in term.results:
                    yield from self._of_step(result)
            case terms.Let() | terms.Labelled():
                yield from self._of_step(term.body)
            case terms.Binding(Binder.EXISTS):
                yield from self._around(term, self._of_step(term.body))
            case Call(definition) if _is_plain(definition):
                yield from self._passed(term, self._of_step(definition.body))
            case _:
                yield from self._whole([term])

    def _in_a_row(self, conjuncts: Iterable[Term]) -> Iterator[_Need]:
        """The second `x' = e` of a step is a test."""
        earlier: set[_Need] = set()
        for needs in map(self._of_step, conjuncts):
            again = (root for root, _ in earlier & needs if isinstance(root, _Assigned))
            earlier |= {(root.variable, WHOLE) for root in again} | needs
        yield from earlier

    # Values

    def _for_value(self, term: Term, path: Path) -> Iterator[_Need]:
        match term:
            case Variable(index=root) | terms.Reference(root, ()):
                yield root, path
            case Call(definition) if _is_plain(definition):
                yield from self._passed(term, self._along(definition.body, [path]))
            case terms.Let() | terms.Labelled():
                yield from self._along(term.body, [path])
            case terms.Case(arms):
                yield from self._whole(condition for condition, _ in arms)
                for result in term.results:
                    yield from self._along(result, [path])
            case terms.Record(fields, is_set=False):
                for name, value in fields:
                    yield from self._along(value, below([path], name))
            case terms.Except():
                yield from self._for_except(term, path)
            case terms.Binding(Binder.EXISTS | Binder.FORALL | Binder.FILTER):
                yield from self._around(term, self._whole([term.body]))
                if term.binder is Binder.FILTER and (domain := term.bounds[0].domain):
                    yield from self._along(domain, [path])
            case terms.Binding(Binder.IMAGE | Binder.FUNCTION):
                yield from self._around(term, self._along(term.body, _into_any(path)))
                if term.binder is Binder.FUNCTION:
                    yield from self._whole(term.domains)
            case Builtin():
                for argument, paths in _rule(term, path):
                    yield from self._along(argument, paths)
            case _:
                uses = self._uses.of(term)
                yield from ((root, WHOLE) for root in uses.variables | uses.names)

    def _for_except(self, term: terms.Except, path: Path) -> Iterator[_Need]:
        yield from self._along(term.function, [path])
        yield from self._whole(term.path)
        steps = tuple(map(_step, term.path))
        paths = frozenset({path})
        for step in steps:
            paths = _into_any(*paths) if step == EACH else below(paths, step)
        for root, inner in self._along(term.value, paths):
            if root is term.old:
                yield from self._along(term.function, [(*steps, *inner)])
            else:
                yield root, inner

    def _passed(self, call: Call, of_body: Iterable[_Need]) -> Iterator[_Need]:
        """The needs of a call, given those of its definition."""
        needs = set(of_body)
        parameters = call.definition.parameters
        yield from (need for need in needs if need[0] not in parameters)
        for parameter, argument in zip(parameters, call.arguments, strict=True):
            yield from self._along(argument, (path for root, path in needs if root is parameter))
        if any(self._uses.of(argument).effects for argument in call.arguments):
            yield from ((index, WHOLE) for index in self._uses.of(call).variables)

    def _around(self, term: terms.Binding, of_body: Iterable[_Need]) -> Iterator[_Need]:
        """The needs of a construct that binds names, given those of its body."""
        needs = set(of_body)
        for bound in term.bounds:
            own = {need for need in needs if need[0] in bound.names}
            needs -= own
            paths = [(EACH,) if bound.is_tuple else (EACH, *path) for _, path in own]
            if bound.domain is not None:
                yield from self._along(bound.domain, [(OUTLINE,), *paths])
        yield from needs


def _rule(term: Builtin, path: Path) -> Iterable[tuple[Term, Iterable[Path]]]:
    """The paths into each argument of an operator that give one part of its result."""
    anywhere = (EACH, *path[1:]) if path and path[0] != OUTLINE else path
    match term.name, term.arguments:
        case "'" | r"\cup" | "@@", arguments:
            return [(argument, [path]) for argument in arguments]
        case "apply", (function, key):
            return [(function, [(_step(key), *path)]), (key, [WHOLE])]
        case "DOMAIN" | "Len", (function,):
            return [(function, [(OUTLINE,)])]
        case ("=" | "#", (left, right)) if _is_flat(left) or _is_flat(right):
            return [(left, [(OUTLINE,)]), (right, [(OUTLINE,)])]
        case "tuple", items:
            return [(item, below([path], index)) for index, item in enumerate(items, 1)]
        case "set", elements:
            return [(element, _into_any(path)) for element in elements]
        case ":>", (key, value):
            return [(key, [WHOLE]), (value, _into_any(path))]
        case "Append", (items, item):
            return [(items, [path]), (item, _into_any(path))]
        case "Head", (items,):
            return [(items, [(EACH, *path)])]
        case "Tail" | r"\o", parts:
            return [(part, [anywhere]) for part in parts]
        case "SubSeq", (items, *ends):
            return [(items, [anywhere]), *((end, [WHOLE]) for end in ends)]
    return [(argument, [WHOLE]) for argument in term.arguments]


def _into_any(*paths: Path) -> Paths:
    """The paths into a part whose key is not known."""
    return frozenset(path[1:] for path in paths if path != (OUTLINE,))


def _is_plain(definition: terms.Definition) -> bool:
    return not (definition.is_recursive or any(name.arity for name in definition.parameters))


def _step(key: Term) -> Value:
    return key.value if isinstance(key, Literal) and type(key.value) in (str, int) else EACH


def _is_flat(term: Term) -> bool:
    """True for a constant that has no parts."""
    match behind_names(term):
        case Literal(value):
            return not value or type(value) not in (frozenset, tuple, Function)
        case Builtin("set" | "tuple", ()):
            return True
    return False
