r"""Splits the next-state relation into named actions.

A definition that only chooses among others is replaced by them. One that does a part of a step for
its caller, such as `Send`, is a helper and stays inside the caller. The choice affects only names:
the disjunction of the actions is always the relation, with its conjuncts in their order.

An action has the parameters of its definition that stand for values. If the definition has none,
they are the names that an `\E` binds around all its effects.
"""

from __future__ import annotations

import re
from collections import Counter, defaultdict
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field, replace
from typing import NamedTuple, TypeVar

from ...base.kinds import SourceSpan
from ..core import terms
from ..core.specification import Action
from ..core.terms import Binder, Builtin, Call, Definition, Labelled, Name, Term, operands
from ..core.uses import UseTable
from ..core.values import FALSE
from .naming import unique
from .rewriting import AND, OR, copied, joined, unfolded

_Key = TypeVar("_Key")
_MOST_UNFOLDINGS = 5000  # Definitions that call each other twice have exponentially many.


@dataclass(frozen=True)
class _Heading:
    """Identifies an action. It `is_plain` if its caller adds no guard and computes no argument."""

    name: str
    span: SourceSpan
    parameters: tuple[str, ...]
    is_plain: bool = field(default=False, compare=False)


_Parts = dict[_Heading | None, Term]
"""Disjuncts of a term. The one under None has no name yet."""


class _Position(NamedTuple):
    """The place of a term in its definition, which `is_root` if every step passes through it."""

    is_root: bool
    is_alternative: bool = False
    is_guarded: bool = False


def actions_of(relation: Term, uses: UseTable) -> tuple[Action, ...]:
    """The actions of a next-state relation, in the order of the text."""
    splitter = _Splitter(relation, uses)
    parts = splitter.parts(relation, _Position(is_root=True))
    unnamed = Call(Definition("Next", (), relation, relation.span), (), relation.span)
    parts = splitter.completed(parts, unnamed)
    headings = [heading for heading in parts if heading]
    return tuple(
        Action(name, tuple(unique(heading.parameters)), copied(parts[heading]), heading.span)
        for name, heading in zip(_names(headings), headings, strict=True)
    )


def _names(headings: Sequence[_Heading]) -> list[str]:
    """Identifiers for actions. The name of an instance is kept only where it is needed."""
    short = {heading.name: _unqualified(heading.name) for heading in headings}
    counts = Counter(short.values())
    chosen = {name: own if counts[own] == 1 else name for name, own in short.items()}
    return unique([re.sub(r"\W+|^(?=\d)", "_", chosen[heading.name]) for heading in headings])


class _Splitter:
    def __init__(self, relation: Term, uses: UseTable) -> None:
        self._uses = uses
        self._callers: dict[Definition, set[Definition | None]] = defaultdict(set)
        self._primed: dict[Definition, frozenset[int | Name]] = {}
        self._unfoldings = 0
        self._note_callers(relation, None)

    def parts(self, term: Term, position: _Position) -> _Parts:
        """Split a term. Its named parts are labelled."""
        found: _Parts = {}
        match term:
            case Builtin("/\\" | "\\/", (only,)):
                return self.parts(only, position)
            case Builtin("\\/"):
                inner = position._replace(is_alternative=True)
                found = _merged([self.parts(part, inner) for part in term.arguments])
            case Builtin("/\\"):
                found = self._of_conjunction(operands(AND, term), position)
            case terms.Binding(Binder.EXISTS) | terms.Let():
                found = _inside(term, self.parts(term.body, position))
            case terms.Case():
                inner = position._replace(is_alternative=True, is_guarded=True)
                found = _by_arm(term, lambda result: self.parts(result, inner))
            case Call() if not term.definition.library:
                found = self._of_call(term, position)
            case terms.Literal() if term.value is FALSE:
                return {}
        return found if any(found) else {None: term}

    def completed(self, parts: _Parts, call: Call) -> _Parts:
        """The parts of a call's body, with the name of the call for the one that has none."""
        named: list[_Parts] = [
            {heading: part} if heading else self._labelled(call, part)
            for heading, part in parts.items()
        ]
        return _merged(named)

    def _of_call(self, call: Call, position: _Position) -> _Parts:
        definition = call.definition
        is_root = position.is_root and not position.is_alternative
        self._unfoldings += 1
        is_opaque = definition.is_recursive or self._unfoldings > _MOST_UNFOLDINGS
        body = call if is_opaque else unfolded(call)
        if not is_opaque and any(map(self._uses.is_action, call.arguments)):
            wrapped = self.parts(body, position)  # as in `Logged(Timeout(i))`
            if None not in wrapped:
                return wrapped
        inner = {} if is_opaque else self.parts(body, _Position(is_root))
        headings = [heading for heading in inner if heading]
        is_choice = len(inner if is_root else headings) > 1
        if is_choice or any(own.is_plain or (is_root and own.parameters) for own in headings):
            found = self.completed(inner, call)
        elif not position.is_root and self._is_helper(definition, position):
            return {}
        else:
            found = self._labelled(call, call if call.arguments else body)
            if len(found) > 1 and not is_root:
                whole = _Heading(definition.name, definition.span, ())
                found = {whole: Labelled((), call, call.span)}
        only_passes = all(isinstance(argument, terms.Reference) for argument in call.arguments)
        is_plain = only_passes and not position.is_guarded
        return {key and replace(key, is_plain=is_plain): part for key, part in found.items()}

    def _is_helper(self, definition: Definition, position: _Position) -> bool:
        is_listed = position.is_alternative and not position.is_guarded
        return definition.is_local or (len(self._callers[definition]) > 1 and not is_listed)

    def _of_conjunction(self, conjuncts: list[Term], position: _Position) -> _Parts:
        """Split the conjunct that does the main work, if there is one."""
        inner = position._replace(is_guarded=True)
        effects = {at: part for at, part in enumerate(conjuncts) if self._uses.is_action(part)}
        has_guard = position.is_guarded or len(effects) < len(conjuncts)
        best: _Parts = {}
        for at, effect in effects.items():
            others = [other for index, other in effects.items() if index != at]
            own = self._determined(effect)
            earlier = (self._determined(other) for index, other in effects.items() if index < at)
            if own and not own.difference(*earlier):
                continue  # It only tests the step, so it may rely on the order of its disjuncts.
            rest = frozenset[int | Name]().union(*map(self._determined, others))
            is_framed = all(map(_is_frame, others)) and (position.is_root or not has_guard)
            is_joint = all(_are_namesakes(effect, other) for other in others)
            is_main = is_joint or is_framed or len(own) > len(rest)
            if is_main or (position.is_root and not position.is_alternative):
                parts = self.parts(effect, inner)
                if len(parts) > len(best) and (is_main or len(parts) > 1):
                    best = _among(conjuncts, at, parts)
        return best

    def _labelled(self, call: Call, body: Term) -> _Parts:
        """A term under the name of a call. Operators and actions are no arguments of a step."""
        definition = call.definition
        if not definition.parameters:
            groups = self._by_bound_names(body, ()).items()
            return {_Heading(definition.name, definition.span, key): part for key, part in groups}
        shown = {
            parameter: argument
            for parameter, argument in zip(definition.parameters, call.arguments, strict=True)
            if not parameter.arity and not self._uses.is_action(argument)
        }
        heading = _Heading(definition.name, definition.span, tuple(name.text for name in shown))
        return {heading: Labelled(tuple(shown.values()), body, call.span)}

    def _by_bound_names(self, term: Term, names: tuple[Name, ...]) -> dict[tuple[str, ...], Term]:
        r"""Label the disjuncts of a term with the names that `\E` binds around all effects."""
        found: dict[tuple[str, ...], Term] = {}
        match term:
            case terms.Binding(Binder.EXISTS):
                found = _inside(term, self._by_bound_names(term.body, names + term.names))
            case terms.Let():
                found = _inside(term, self._by_bound_names(term.body, names))
            case Builtin("\\/") if not names:
                found = _merged([self._by_bound_names(part, names) for part in term.arguments])
            case Builtin("/\\"):
                conjuncts = operands(AND, term)
                effects = [
                    at
                    for at, part in enumerate(conjuncts)
                    if self._uses.is_action(part) and not _is_frame(part)
                ]
                if len(effects) == 1:
                    (at,) = effects
                    found = _among(conjuncts, at, self._by_bound_names(conjuncts[at], names))
        if any(len(key) > len(names) for key in found):
            return found
        arguments = tuple(terms.Reference(name, (), term.span) for name in names)
        return {tuple(name.text for name in names): Labelled(arguments, term, term.span)}

    def _note_callers(self, term: Term, caller: Definition | None) -> None:
        if isinstance(term, Call):
            definition = term.definition
            is_new = definition not in self._callers
            self._callers[definition].add(caller)
            if is_new:
                self._note_callers(definition.body, caller if definition.is_local else definition)
        for part in filter(self._uses.is_action, terms.subterms(term)):
            self._note_callers(part, caller)

    def _determined(self, term: Term) -> frozenset[int | Name]:
        """The variables and parameters that a term primes or leaves unchanged."""
        match term:
            case Builtin("'" | "UNCHANGED", (terms.Reference(name),)):
                return frozenset({name})
            case Builtin("'" | "UNCHANGED"):
                return self._uses.of(term).variables
        parts = filter(self._uses.is_action, terms.subterms(term))
        found = frozenset[int | Name]().union(*map(self._determined, parts))
        if not isinstance(term, Call):
            return found
        if term.definition not in self._primed:
            self._primed[term.definition] = frozenset()
            self._primed[term.definition] = self._determined(term.definition.body)
        return found | self._primed[term.definition]


def _unqualified(name: str) -> str:
    return name.rpartition("!")[2]


def _are_namesakes(first: Term, second: Term) -> bool:
    r"""True for the two halves of a joint step, such as `Log!Elect(i) /\ Config!Elect(i)`."""
    if not (isinstance(first, Call) and isinstance(second, Call)):
        return False
    names = {first.definition.name, second.definition.name}
    return len(set(map(_unqualified, names))) < len(names)


def _is_frame(term: Term) -> bool:
    match terms.behind_names(term):
        case Builtin("UNCHANGED"):
            return True
        case Builtin("=", (Builtin("'", (terms.Variable() as new,)), terms.Variable() as old)):
            return new.index == old.index
    return False


def _merged(alternatives: Sequence[dict[_Key, Term]]) -> dict[_Key, Term]:
    keys = dict.fromkeys(key for parts in alternatives for key in parts)
    return {key: joined(OR, [parts[key] for parts in alternatives if key in parts]) for key in keys}


def _inside(scope: terms.Binding | terms.Let, parts: dict[_Key, Term]) -> dict[_Key, Term]:
    return {key: replace(scope, body=part) for key, part in parts.items()}


def _among(conjuncts: list[Term], at: int, parts: dict[_Key, Term]) -> dict[_Key, Term]:
    before = conjuncts[:at]
    after = conjuncts[at + 1 :]
    return {key: joined(AND, [*before, part, *after]) for key, part in parts.items()}


def _by_arm(case: terms.Case, split: Callable[[Term], _Parts]) -> _Parts:
    """Split the results of a `CASE`. Each part keeps all the conditions."""
    never = terms.Literal(FALSE, case.span)
    arms = [(condition, split(result)) for condition, result in case.arms]
    other = split(case.other) if case.other else {}
    found: _Parts = {}
    for key in _merged([*(parts for _, parts in arms), other]):
        own = tuple((condition, parts.get(key, never)) for condition, parts in arms)
        found[key] = terms.Case(own, case.other and other.get(key, never), case.span)
    return found
