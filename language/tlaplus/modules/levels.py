"""Refuses expressions whose levels do not fit, such as `x''` and `[](x' > x)`.

Unlike in `core/uses.py`, an argument counts only if its operator uses it, so that no level is too
high and no legal module is refused.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import NamedTuple

from ...base.diagnostics import Code, SpecErrors
from ..core import terms
from ..core.terms import Binder, Definition, Name, Term
from ..core.uses import Level
from ..syntax.errors import Recovery, error


class _Rule(NamedTuple):
    written: str
    result: Level
    limits: tuple[Level, ...]


_RULES = {
    "'": _Rule("a prime", Level.ACTION, (Level.STATE,)),
    "UNCHANGED": _Rule("UNCHANGED", Level.ACTION, (Level.STATE,)),
    "ENABLED": _Rule("ENABLED", Level.STATE, (Level.ACTION,)),
    r"\cdot": _Rule(r"`\cdot`", Level.ACTION, (Level.ACTION, Level.ACTION)),
    "[]_": _Rule("`[A]_v`", Level.ACTION, (Level.ACTION, Level.STATE)),
    "<<>>_": _Rule("`<<A>>_v`", Level.ACTION, (Level.ACTION, Level.STATE)),
    "WF_": _Rule("`WF_v(A)`", Level.TEMPORAL, (Level.ACTION, Level.STATE)),
    "SF_": _Rule("`SF_v(A)`", Level.TEMPORAL, (Level.ACTION, Level.STATE)),
}
_TEMPORAL = ("[]", "<>", "~>", "-+->")
_SUBSCRIPTED = {"[]": "[]_", "<>": "<<>>_"}
_FINDINGS = {Level.ACTION: "already has a prime", Level.TEMPORAL: "is a temporal formula"}
_STUTTERING = "a temporal formula can have an action only as `[][A]_vars` or `<><<A>>_vars`"


class _Height(NamedTuple):
    """The least `level` of a term, and the `names` whose arguments raise it."""

    level: Level = Level.CONSTANT
    names: frozenset[Name] = frozenset()


_CONSTANT = _Height()
_STATE = _Height(Level.STATE)


def require_levels(definitions: Iterable[Definition], earlier: Recovery | None = None) -> None:
    """Raise SpecErrors for the operands whose levels do not fit, and with any `earlier` errors."""
    checker = _LevelChecker(earlier or Recovery())
    for definition in definitions:
        if not definition.library:
            checker.check(definition)
    checker.recovery.raise_if_any()


class _LevelChecker:
    def __init__(self, recovery: Recovery) -> None:
        self.recovery = recovery
        self._heights: dict[Definition, _Height] = {}
        self._limits: dict[Name, Level] = {}

    def check(self, definition: Definition) -> None:
        if definition not in self._heights:
            self._heights[definition] = _CONSTANT
            self._heights[definition] = self._height(definition.body)

    def _height(self, term: Term) -> _Height:
        try:
            return self._measured(term)
        except SpecErrors as errors:
            self.recovery.note(errors)
            return _CONSTANT

    def _measured(self, term: Term) -> _Height:
        match term:
            case terms.Variable():
                return _STATE
            case terms.Reference():
                return _Height(names=frozenset({term.name}))
            case terms.Call():
                return self._call(term)
            case terms.Builtin():
                return self._builtin(term)
            case terms.Let():
                for definition in term.definitions:
                    self.check(definition)
            case terms.Binding(Binder.TEMPORAL_EXISTS | Binder.TEMPORAL_FORALL):
                return self._height(term.body)._replace(level=Level.TEMPORAL)
        return _highest([self._height(part) for part in dict.fromkeys(terms.subterms(term))])

    def _call(self, call: terms.Call) -> _Height:
        definition = call.definition
        if definition.library:
            self.check(definition)
        body = self._heights.get(definition, _CONSTANT)
        heights = [_Height(body.level, body.names.difference(definition.parameters))]
        for parameter, argument in zip(definition.parameters, call.arguments, strict=True):
            limit = self._limits.get(parameter, Level.TEMPORAL)
            height = self._limited(argument, limit, f"`{definition.name}`")
            if parameter in body.names:
                heights.append(height)
        return _highest(heights)

    def _builtin(self, term: terms.Builtin) -> _Height:
        if rule := _RULES.get(term.name):
            for argument, limit in zip(term.arguments, rule.limits, strict=True):
                self._limited(argument, limit, rule.written)
            return _Height(rule.result)
        heights = [self._height(argument) for argument in term.arguments]
        if term.name not in _TEMPORAL:
            return _highest(heights)
        for argument, height in zip(term.arguments, heights, strict=True):
            if height.level is Level.ACTION and self._is_bare(argument, term.name):
                message = f"`{term.name}` cannot be applied to this action"
                raise error(Code.TYPE, message, argument.span, _STUTTERING)
        return _Height(Level.TEMPORAL)

    def _is_bare(self, action: Term, operator: str) -> bool:
        """True for an action that lacks the subscript which a temporal operator needs."""
        if isinstance(action, terms.Call):
            action = action.definition.body
        if isinstance(action, terms.Builtin):
            return action.name != _SUBSCRIPTED.get(operator)
        return not isinstance(action, terms.Let)

    def _limited(self, argument: Term, limit: Level, operator: str) -> _Height:
        height = self._height(argument)
        if height.level > limit:
            message = f"this {_FINDINGS[height.level]}, so {operator} cannot be applied to it"
            raise error(Code.TYPE, message, argument.span)
        for name in height.names:
            self._limits[name] = min(limit, self._limits.get(name, limit))
        return height


def _highest(heights: Iterable[_Height]) -> _Height:
    level, names = _CONSTANT
    for height in heights:
        level = max(level, height.level)
        names |= height.names
    return _Height(level, names)
