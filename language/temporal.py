"""Declarations of fairness, and of claims about whole runs."""

from __future__ import annotations

import dataclasses
from collections.abc import Callable, Iterable
from types import FunctionType
from typing import Any, TypedDict, Unpack, overload

from .declarations import Condition, F, Mark, marker
from .failures import UsageError
from .kinds import PropertyKind

Steps = str | Callable[..., Any]
"""An action, its name, or the decorator of a kind of step."""


@dataclasses.dataclass(eq=False)
class FairnessDeclaration:
    """A fairness as it was written. The front end checks its arguments."""

    strong: bool
    steps: tuple[Steps, ...]
    per: tuple[str, ...]
    each: bool

    def __bool__(self) -> bool:
        """Refuse `and` and `or`, which would drop one side."""
        raise UsageError("`and` and `or` do not combine fairness: give each its own name")

    def __call__(self, *unused: object) -> None:
        """Refuse to be a decorator."""
        raise UsageError('a fairness is no decorator: write `moves = weak_fairness("step")`')


def weak_fairness(*steps: Steps, per: str | Iterable[str] = (), each: bool = False) -> Any:
    """WF: if some step of these stays possible, one is taken in the end.

    Write `messages_arrive = weak_fairness(deliver)` in the class body. `steps` are actions, their
    names or kinds of step. With `per="node"` it holds for each value of that parameter separately;
    with `each=True`, for each action and all its parameters.
    """
    return FairnessDeclaration(False, sum(map(_several, steps), ()), _several(per), each)


def strong_fairness(*steps: Steps, per: str | Iterable[str] = (), each: bool = False) -> Any:
    """SF: if some step of these is possible again and again, one is taken in the end.

    The arguments are those of `weak_fairness`.
    """
    return FairnessDeclaration(True, sum(map(_several, steps), ()), _several(per), each)


def fairness_of(spec: type) -> dict[str, tuple[FairnessDeclaration, type]]:
    """The fairness of a spec class by name, each with the class that declares it."""
    last = {n: (v, owner) for owner in reversed(spec.__mro__) for n, v in vars(owner).items()}
    return {name: one for name, one in last.items() if isinstance(one[0], FairnessDeclaration)}


def _several(given: Any) -> tuple[Any, ...]:
    return tuple(given) if isinstance(given, Iterable) and not isinstance(given, str) else (given,)


class Runs(TypedDict, total=False):
    """The runs that a claim is about.

    `assuming` names the fairness that they satisfy; by default, all of the spec. With
    `faults_stop` they have only finitely many crashes, losses, duplications and partitions.
    `once` names a method that becomes true in them, and stays true.

    `ranking` names the methods whose values fall while the claim waits, for `--engine prove`.
    """

    assuming: str | Iterable[str]
    faults_stop: bool
    once: Condition
    ranking: Condition | Iterable[Condition]


def _claim(kind: PropertyKind, runs: Runs, when: Condition | None = None) -> Callable[[F], F]:
    for option in runs:
        if option not in Runs.__annotations__:
            advice = "its options are assuming, faults_stop, once and ranking"
            advice = "write @leads_to(when=...)" if option == "when" else advice
            raise UsageError(f"@{kind.value} has no option {option!r}: {advice}")
    faults_stop = runs.get("faults_stop", False)
    if type(faults_stop) is not bool:
        raise UsageError('faults_stop is True or False: for a condition, write once="method"')
    assuming = _several(runs["assuming"]) if "assuming" in runs else None
    once = runs.get("once")
    mark = Mark("property", kind, when=when, once=once, assuming=assuming, faults_stop=faults_stop)
    return marker(dataclasses.replace(mark, ranking=_several(runs.get("ranking", ()))))


class ClaimDecorator:
    """A decorator that stands alone, or takes the options of `Runs`."""

    def __init__(self, kind: PropertyKind, text: str) -> None:
        self._kind = kind
        self.__doc__ = text

    @overload
    def __call__(self, function: F, /) -> F: ...
    @overload
    def __call__(self, /, **runs: Unpack[Runs]) -> Callable[[F], F]: ...
    def __call__(self, function: Any = None, /, **runs: Unpack[Runs]) -> Any:
        """Mark a method, or return the decorator that does."""
        if function is not None and not isinstance(function, FunctionType):
            name = self._kind.value
            raise UsageError(f"write @{name} right above a `def`, or @{name}(assuming=...)")
        decorate = _claim(self._kind, runs)
        return decorate if function is None else decorate(function)


eventually = ClaimDecorator(
    PropertyKind.EVENTUALLY, "`<>P`: a method that becomes true at least once in every fair run."
)
always_eventually = ClaimDecorator(
    PropertyKind.ALWAYS_EVENTUALLY,
    "`[]<>P`: a method that is true again and again in every fair run.",
)
eventually_always = ClaimDecorator(
    PropertyKind.EVENTUALLY_ALWAYS,
    "`<>[]P`: a method that becomes true, and then stays true, in every fair run.",
)


def leads_to(*unnamed: Any, when: Condition = "", **runs: Unpack[Runs]) -> Callable[[F], F]:
    """`P ~> Q`: whenever the method `when` is true, the decorated one is true then or later.

    `when` may take parameters of the claim, by their names.
    """
    if unnamed or not when:
        raise UsageError('write @leads_to(when="waiting"), with the method that starts the wait')
    return _claim(PropertyKind.LEADS_TO, runs, when)
