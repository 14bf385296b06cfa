"""The rules by which a spec's claims apply to running code. No engine for specs sees them."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass, replace
from types import FunctionType
from typing import Any, TypeVar

from quorate.support.errors import UsageError

from ..base.kinds import Kind, PropertyKind
from .declarations import mark_given_by, mark_of

F = TypeVar("F", bound=Callable[..., Any])
Trigger = str | Callable[..., Any]
"""The name of an action, or a kind of step such as `crash`."""


@dataclass(frozen=True)
class DerivesMark:
    """The arguments of `derives`."""

    variables: tuple[str, ...]
    on: frozenset[str | Kind]
    adds: Mapping[str, Any]


@dataclass(frozen=True)
class RecoversMark:
    """The mark that `recovers` leaves."""


@dataclass(frozen=True)
class PermitsMark:
    """The argument of `permits`."""

    action: str


@dataclass(frozen=True)
class ForNodesMark:
    """The arguments of `for_nodes`."""

    always: bool = False
    lags: bool = False
    unless: Callable[..., object] | None = None
    replaces: str = ""
    stricter: bool = False
    only: PropertyKind | None = None
    """The kind of a claim that is for free nodes only, and so has lost its own mark."""
    when: Callable[..., object] | None = None


@dataclass(frozen=True)
class ScenarioMark:
    """The arguments of `scenario`."""

    reads: bool
    compacts: str
    when: Callable[..., object] | None = None
    settles: bool = False


RuleMark = DerivesMark | RecoversMark | PermitsMark | ForNodesMark | ScenarioMark


def derives(
    *variables: str,
    on: Trigger | tuple[Trigger, ...] = (),
    adds: Mapping[str, Any] | None = None,
) -> Callable[[F], F]:
    """A rule that keeps variables which code does not have, by changing them in place.

    It takes `(spec)` or `(before, spec)`, and runs when something that it reads has changed. With
    `on`, it runs at those actions or kinds of step, and takes the spec and any of the action's
    parameters. `adds` gives the types of variables that the rule needs and the spec lacks.
    """
    if not variables or not all(isinstance(name, str) for name in variables):
        raise UsageError('write @derives("elected"), with the name of a variable')
    triggers = on if isinstance(on, tuple) else (on,)
    mark = DerivesMark(variables, frozenset(map(_trigger, triggers)), adds or {})
    return lambda function: _marked(function, mark)


def recovers(function: F) -> F:
    """A rule `(before, spec)` that is true once a cluster has made progress after its faults."""
    return _marked(function, RecoversMark())


def permits(action: str) -> Callable[[F], F]:
    """A condition that clients keep: free nodes get this request only while it is true.

    It takes the spec and any of the action's parameters. Leave out what the code has to check.
    If it raises `CannotJudge`, or reads what the nodes do not report, the request is permitted.

    For an action of the kind `crash`, it states the failures that the design tolerates. With the
    option `failing_writes`, no other node then crashes while the writes of one fail, since that one
    may stop at any time.
    """
    if not isinstance(action, str):
        raise UsageError('write @permits("add_server"), with the name of a request')
    return lambda function: _marked(function, PermitsMark(action))


def for_nodes(
    *,
    always: bool = False,
    lags: bool = False,
    unless: Callable[..., object] | None = None,
    replaces: str = "",
    stricter: bool = False,
    only: bool = False,
    when: Callable[..., object] | None = None,
) -> Callable[[F], F]:
    """Adjust a claim for free nodes, whose design may differ from the spec's.

    With `always`, it counts even if the manifest leaves it out. An invariant that `lags` may be
    false for a while. `unless` takes the claim's arguments, and is true of a harmless violation.
    A plain function that `replaces` a claim or a method is evaluated in its place.
    A claim that is `stricter` than safety says so when it fails. With `only`, no engine for specs
    sees the claim. It counts only in instances for whose parameters `when(spec)` is true.
    """
    mark = ForNodesMark(always, lags, unless, replaces, stricter, when=when)

    def decorate(function: F) -> F:
        if not only:
            return _marked(function, mark)
        kind = getattr(mark_of(function), "kind", None)
        if not isinstance(kind, PropertyKind):
            raise UsageError("write @for_nodes(only=True) above @invariant or @step_property")
        del vars(function)["__quorate__"]
        return _marked(function, replace(mark, always=True, only=kind))

    return decorate


def scenario(
    *,
    reads: bool = False,
    compacts: str = "",
    when: Callable[..., object] | None = None,
    settles: bool = False,
) -> Callable[[F], F]:
    """A function `(spec, run)` that leads free nodes into a situation, through a `SteeredRun`.

    `spec` always shows the present state. The scenario applies only to nodes that answer `reads`,
    if that is set. `compacts` names a sequence that the nodes have to compact. `when` is as in
    `for_nodes`. If it `settles`, the faults end with it, and the cluster has to make progress.
    """
    return lambda function: _marked(function, ScenarioMark(reads, compacts, when, settles))


def rule_mark(function: object) -> RuleMark | None:
    """The mark that one of these decorators has left on a function."""
    return vars(function).get("__quorate_rule__") if type(function) is FunctionType else None


def _marked(function: F, mark: RuleMark) -> F:
    if not isinstance(function, FunctionType) or rule_mark(function):
        raise UsageError(
            "a `def` takes one of @derives(...), @recovers, @permits(...), @for_nodes(...) "
            "and @scenario(...)"
        )
    if mark_of(function) and not isinstance(mark, ForNodesMark):
        raise UsageError(f"{function.__name__} is a step or a claim: write the rule separately")
    vars(function)["__quorate_rule__"] = mark
    return function


def _trigger(given: Trigger) -> str | Kind:
    if isinstance(given, str):
        return given
    mark = mark_given_by(given)
    if mark is None or not isinstance(mark.kind, Kind):
        raise UsageError('`on` is the name of an action or a kind of step: on="propose", on=crash')
    return mark.kind
