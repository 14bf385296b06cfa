"""Declarations of fairness, and of claims about whole runs, also through refinements."""

from __future__ import annotations

import dataclasses
import functools
from collections.abc import Callable, Iterable, Iterator
from types import FunctionType
from typing import Any, TypedDict, Unpack, overload

from quorate.support.errors import UsageError

from ..base.kinds import PropertyKind
from .declarations import Condition, F, MethodRole, condition_of, mark_of, marker
from .formulas import Formula, Operand, always, implies, some_time
from .processes import with_actions

Steps = str | Callable[..., Any]
"""An action or a process, its name, or the decorator of a kind of step."""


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

    Write `messages_arrive = weak_fairness(deliver)` in the class body. `steps` are actions,
    processes, their names or kinds of step. With `per="node"` it holds for each value of that
    parameter separately; with `each=True`, for each action and all its parameters.

    As in TLA+, a step that changes nothing does not count as taken. Fairness says nothing about the
    value that `choose` picks, so make that a parameter if each value must get its turn. If no run
    is fair, a liveness property is inconclusive.

    A subclass can replace a fairness, or set it to `None`. To refer to an inherited method, action
    or fairness, give its name as a string.
    """
    return FairnessDeclaration(False, sum(map(_several, steps), ()), _several(per), each)


def strong_fairness(*steps: Steps, per: str | Iterable[str] = (), each: bool = False) -> Any:
    """SF: if some step of these is possible again and again, one is taken in the end.

    The arguments are those of `weak_fairness`.
    """
    return FairnessDeclaration(True, sum(map(_several, steps), ()), _several(per), each)


def fairness_of(spec: type) -> dict[str, tuple[FairnessDeclaration, type]]:
    """The fairness of a spec class by name, each with the class that declares it."""
    last = _members(spec).items()
    return {
        name: (dataclasses.replace(one, steps=with_actions(spec, one.steps)), owner)
        for name, (one, owner) in last
        if isinstance(one, FairnessDeclaration)
    }


def _members(spec: type) -> dict[str, tuple[Any, type]]:
    return {n: (v, owner) for owner in reversed(spec.__mro__) for n, v in vars(owner).items()}


def _several(given: Any) -> tuple[Any, ...]:
    return tuple(given) if isinstance(given, Iterable) and not isinstance(given, str) else (given,)


class LivenessOptions(TypedDict, total=False):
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


def _claim(
    kind: PropertyKind, runs: LivenessOptions, when: Condition | None = None
) -> Callable[[F], F]:
    for option in runs:
        if option not in LivenessOptions.__annotations__:
            advice = "its options are assuming, faults_stop, once and ranking"
            advice = "write @leads_to(when=...)" if option == "when" else advice
            raise UsageError(f"@{kind.value} has no option {option!r}: {advice}")
    if kind is PropertyKind.TEMPORAL and "ranking" in runs:
        raise UsageError("@temporal has no option 'ranking': only searches judge a formula")
    faults_stop = runs.get("faults_stop", False)
    if type(faults_stop) is not bool:
        raise UsageError('faults_stop is True or False: for a condition, write once="method"')
    assuming = _several(runs["assuming"]) if "assuming" in runs else None
    once = runs.get("once")
    ranking = _several(runs.get("ranking", ()))
    mark = MethodRole("property", kind, when=when, once=once, assuming=assuming, ranking=ranking)
    return marker(dataclasses.replace(mark, faults_stop=faults_stop))


class ClaimDecorator:
    """A decorator that stands alone, or takes the options of `LivenessOptions`.

    Within a formula it is the `operator` that it names.
    """

    def __init__(
        self, kind: PropertyKind, text: str, operator: Callable[[Operand], Formula] | None = None
    ) -> None:
        self._kind = kind
        self._operator = operator
        self.__doc__ = text

    @overload
    def __call__(self, formula: Operand, /) -> Formula: ...
    @overload
    def __call__(self, function: F, /) -> F: ...
    @overload
    def __call__(self, /, **runs: Unpack[LivenessOptions]) -> Callable[[F], F]: ...
    def __call__(self, function: Any = None, /, **runs: Unpack[LivenessOptions]) -> Any:
        """Mark a method, or return the decorator that does."""
        if self._operator and isinstance(function, Formula | bool) and not runs:
            return self._operator(function)
        if function is not None and not isinstance(function, FunctionType):
            name = self._kind.value
            raise UsageError(f"write @{name} right above a `def`, or @{name}(assuming=...)")
        decorate = _claim(self._kind, runs)
        return decorate if function is None else decorate(function)


eventually = ClaimDecorator(
    PropertyKind.EVENTUALLY,
    "`<>P`: a method that becomes true at least once in every fair run. In a formula, `<>F`."
    "\n\nThe decorator of each liveness property takes options that narrow the runs which it"
    " covers, as in `@eventually(faults_stop=True)`:"
    "\n\n- `faults_stop=True`: crashes, losses, duplications and partitions stop at some point."
    " Restarts and healing still need fairness."
    "\n- `once=stable`: the method `stable` becomes true, and stays true."
    "\n- `assuming=[holders_leave]`: this fairness holds, and no other is assumed."
    "\n\nA bound that stops a run while the claim waits makes it inconclusive. For"
    " `@always_eventually` and `@eventually_always`, so does a bound that is reached anywhere."
    " The exception is a `within` in `@start`, or in a fault or a request without fairness.",
    some_time,
)
always_eventually = ClaimDecorator(
    PropertyKind.ALWAYS_EVENTUALLY,
    "`[]<>P`: a method that is true again and again in every fair run.",
    lambda formula: always(some_time(formula)),
)
eventually_always = ClaimDecorator(
    PropertyKind.EVENTUALLY_ALWAYS,
    "`<>[]P`: a method that becomes true, and then stays true, in every fair run.",
    lambda formula: some_time(always(formula)),
)
temporal = ClaimDecorator(
    PropertyKind.TEMPORAL,
    "A method that returns a formula, which has to be true of every fair run.",
)


@overload
def leads_to(premise: Operand, conclusion: Operand, /) -> Formula: ...
@overload
def leads_to(*, when: Condition, **runs: Unpack[LivenessOptions]) -> Callable[[F], F]: ...
def leads_to(*unnamed: Any, when: Condition = "", **runs: Unpack[LivenessOptions]) -> Any:
    """`P ~> Q`: whenever the method `when` is true, the decorated one is true then or later.

    `when` may take parameters of the claim, by their names. In a formula, write `leads_to(F, G)`.
    """
    if len(unnamed) == 2 and not (when or runs):
        return always(implies(unnamed[0], some_time(unnamed[1])))
    if unnamed or not when:
        raise UsageError('write @leads_to(when="waiting"), with the method that starts the wait')
    return _claim(PropertyKind.LEADS_TO, runs, when)


# Refinements


def progress_of(spec: type) -> dict[str, tuple[Callable[..., Any], type]]:
    """The claims of progress that a spec class offers to its refinements, each with its class."""
    return {
        name: (function, owner)
        for name, (function, owner) in _members(spec).items()
        if isinstance(kind := _kind(function), PropertyKind)
        and kind.of_runs
        and kind is not PropertyKind.TEMPORAL
    }


def refined_claims(spec: type) -> dict[str, Callable[..., Any]]:
    """The claims of progress that a spec takes over from those it refines, as `refinement.claim`.

    Each is a marked function of the spec, and assumes all its fairness. A spec without fairness
    speaks of safety only, and takes over none.
    """
    return {
        f"{name}.{claim}": _mapped_claim(mapping, abstract, function)
        for name, mapping, abstract in (_refinements(spec) if fairness_of(spec) else ())
        for claim, function in _offered(abstract).items()
    }


def left_out_of(spec: type, refinement: str) -> str:
    """Name what a refinement does not check of its abstract spec's runs; empty if nothing."""
    abstract = next((one for name, _, one in _refinements(spec) if name == refinement), object)
    members = _members(abstract).items()
    claims = () if fairness_of(spec) else _offered(abstract)
    kinds = {
        f"progress: {spec.__name__} declares no fairness": claims,
        "always possible": [n for n, (f, _) in members if _kind(f) is PropertyKind.ALWAYS_POSSIBLE],
        "temporal formula": [n for n, (f, _) in members if _kind(f) is PropertyKind.TEMPORAL],
        "fairness": fairness_of(abstract),
    }
    told = "; ".join(f"{', '.join(names)} ({kind})" for kind, names in kinds.items() if names)
    return told and f"{refinement} leaves out of {abstract.__name__}: {told}"


def _kind(function: object) -> object:
    mark = mark_of(function)
    return mark and mark.kind


def _refinements(spec: type) -> Iterator[tuple[str, Callable[..., Any], type]]:
    for name, (function, _) in _members(spec).items():
        if (mark := mark_of(function)) and mark.role == "refinement":
            yield name, function, mark.abstract


def _offered(abstract: type) -> dict[str, Callable[..., Any]]:
    own = {name: function for name, (function, _) in progress_of(abstract).items()}
    return own | refined_claims(abstract)


def _mapped_claim(
    mapping: Callable[..., Any], abstract: type, claim: Callable[..., Any]
) -> Callable[..., Any]:
    def condition(given: Condition | None) -> Condition | None:
        found = None if given is None else condition_of(abstract, given)
        return given if found is None else _mapped(mapping, found[0])

    mark = mark_of(claim)
    assert mark is not None
    when = condition(mark.when)
    once = condition(mark.once)
    own = dataclasses.replace(mark, when=when, once=once, assuming=None, ranking=())
    return marker(own)(_mapped(mapping, claim))


def _mapped(mapping: Callable[..., Any], function: Any) -> Callable[..., Any]:
    """A method of an abstract spec as a function of the refining one.

    It has the method's own parameters and globals, by which engines read names and annotations.
    """
    code = function.__code__
    first, *rest = code.co_varnames[: code.co_argcount] or ["spec"]
    others = "".join(f", {name}" for name in rest)
    source = f"lambda _call_, _map_: lambda {first}{others}: _call_(_map_({first}){others})"
    made = eval(source, function.__globals__)(function, mapping)
    return functools.update_wrapper(made, function, updated=())
