"""Matches the methods and hosts of a `System` with the actions of a spec, before the first run."""

from __future__ import annotations

import inspect
from collections.abc import Callable, Collection, Mapping
from dataclasses import dataclass
from typing import Any, NamedTuple

from quorate.language.base.kinds import Kind
from quorate.language.declare.processes import ALL_ENDED
from quorate.language.ir.nodes import SpecIR
from quorate.language.spellings.table import folded
from quorate.language.values.labels import Label
from quorate.support.annotations import signature_of
from quorate.support.errors import UsageError
from quorate.support.suggestions import suggestion

from ..adapter import AttachedSpec
from ..assumptions import played_actions
from ..evidence.record import REBOOTS
from ..lockstep.steps import BY_ENVIRONMENT
from .hosts import HostDeclaration
from .methods import background_methods, declared, method_key, method_name, own_methods
from .network import Network
from .values import values_of

INTERCEPT = "intercept"
PAYLOAD = "payload"
CHOICES = "choices"
_OF_NETWORKS = Kind.DROP, Kind.DUPLICATE
_VARIADIC = inspect.Parameter.VAR_POSITIONAL, inspect.Parameter.VAR_KEYWORD


@dataclass(frozen=True)
class Method:
    """A method of the adapter. `arguments` maps its parameters to the names of their values."""

    name: str
    arguments: Mapping[str, str]

    def given(self, values: Callable[[str], Any]) -> dict[str, Any]:
        """Its keyword arguments."""
        return {parameter: values(name) for parameter, name in self.arguments.items()}


@dataclass(frozen=True)
class StepPlan:
    """The work for one action: a method, and the kinds of host that it stops or starts."""

    method: Method | None
    crashes: tuple[str, ...] = ()
    restarts: tuple[str, ...] = ()


class _Action(NamedTuple):
    name: str
    kind: Kind
    parameters: tuple[str, ...]


class SystemPlan:
    """The plan for one class and one instance. Raises UsageError with all that does not fit.

    The `reserved` names belong to the base class.
    """

    def __init__(self, adapter: object, spec: AttachedSpec, reserved: Collection[str]) -> None:
        self._adapter = adapter
        self._reserved = reserved
        self._problems: list[str] = []
        self._methods = own_methods(type(adapter), reserved)
        self.background = background_methods(type(adapter))
        self._spec_name = spec.ir.name
        self._actions = {
            action.name: _Action(action.name, action.kind, tuple(x.name for x in action.parameters))
            for action in spec.ir.actions
            if action.name != ALL_ENDED
        }
        self.values = values_of(spec.semantics)
        self.variables = [variable.name for variable in spec.ir.variables]
        self.hosts: dict[str, HostDeclaration[Any]] = declared(type(adapter), HostDeclaration)
        self.networks: dict[str, Network] = declared(type(adapter), Network)
        self.starts = {
            name: self._method(name, host.start, ["name", "folder"])
            for name, host in self.hosts.items()
        }
        self._check_declarations(spec)
        self._steps = {name: self._step(action) for name, action in self._actions.items()}
        self._raise_problems()

    def step(self, label: Label) -> StepPlan:
        """The plan for a step. A trace may have one of an action that only a flaw adds."""
        if label.action not in self._steps:
            step = self._step(_Action(label.action, label.kind, tuple(dict(label.parameters))))
            self._raise_problems()
            self._steps[label.action] = step
        return self._steps[label.action]

    def _raise_problems(self) -> None:
        """An action that a host names may be another instance's, so alone it is no problem."""
        if not self._problems:
            return
        for name, host in self.hosts.items():
            for action in (*host.crash, *host.restart):
                self._require(action, self._actions, f"`{name}` names `{action}`, no action")
        for action, name in self.background.items():
            self._require(action, self._actions, f"`{name}` names `{action}`, no action")
        lines = "".join(f"\n  {problem}" for problem in dict.fromkeys(self._problems))
        self._problems = []
        raise UsageError(f"{type(self._adapter).__name__} does not fit {self._spec_name}:{lines}")

    def has(self, method: str) -> bool:
        """True if the adapter defines a method."""
        return method in self._methods

    def _check_declarations(self, spec: AttachedSpec) -> None:
        if spec.has_processes:
            self._problems.append("a spec with a `@process` needs a `Session`, and no `System`")
        for name in self.networks:
            self._require(name, self.variables, f"`{name} = Network()` names no variable")
        sets = [name for name, x in self.values.parameters.items() if isinstance(x, list)]
        for name, host in self.hosts.items():
            if host.each:
                among = [*sets, *self.variables]
                self._require(host.each, among, f"`{name}` is for each of `{host.each}`, no set")

    def _require(self, name: str, among: Collection[str], problem: str) -> None:
        if name not in among:
            hint = suggestion(name, among) or f"there are {', '.join(among) or 'none'}"
            self._problems.append(f"{problem} of the spec; {hint}")

    def _step(self, action: _Action) -> StepPlan:
        if action.name in self.background:
            return self._background_step(action)
        crashes = self._hosts_of(action, Kind.CRASH)
        restarts = self._hosts_of(action, Kind.RESTART)
        if not restarts:  # A host that no action restarts comes back within its crash.
            restarted = {
                x for one in self._actions.values() for x in self._hosts_of(one, Kind.RESTART)
            }
            restarts = tuple(name for name in crashes if name not in restarted)
        kinds = {other.name: other.kind for other in (*self._actions.values(), action)}
        name = method_name(self._methods, kinds, action.name)
        if name is not None:
            offered = [*action.parameters, PAYLOAD, CHOICES]
            return StepPlan(self._method(name, self._methods[name], offered), crashes, restarts)
        if not (crashes or restarts or self._needs_no_method(action)):
            self._problems.append(self._missing(action))
        return StepPlan(None, crashes, restarts)

    def _background_step(self, action: _Action) -> StepPlan:
        if action.kind in BY_ENVIRONMENT or (action.kind is Kind.DELIVER and self.networks):
            why = f"since it is up to Quorate when a `@{action.kind.value}` step happens"
            self._problems.append(f"`{action.name}` cannot be in `@background`, {why}")
        name = self.background[action.name]
        return StepPlan(self._method(name, self._methods[name], list(action.parameters)))

    def _hosts_of(self, action: _Action, kind: Kind) -> tuple[str, ...]:
        """The hosts that name an action. Without any, those to which its arguments can refer."""
        hosts = self.hosts.items()
        if any(action.name in (*host.crash, *host.restart) for _, host in hosts):
            is_crash = kind is Kind.CRASH
            return tuple(n for n, x in hosts if action.name in (x.crash if is_crash else x.restart))
        if action.kind is not kind:
            return ()
        free = {name: host for name, host in hosts if not (host.crash or host.restart)}
        groups = [name for name, host in free.items() if host.each]
        if groups and action.parameters:
            return tuple(groups)
        return tuple(free.keys() - groups) if len(free) - len(groups) == 1 else ()

    def _needs_no_method(self, action: _Action) -> bool:
        if self.networks and action.kind in _OF_NETWORKS:
            return True
        is_by_socket = action.kind is Kind.DELIVER and self.has(INTERCEPT)
        return is_by_socket or action.name in played_actions(self._adapter)

    def _missing(self, action: _Action) -> str:
        is_taken = action.name in (*self._reserved, *self.hosts, *self.networks)
        parameters = ", ".join(["self", *action.parameters])
        name = action.name.replace("!", "_") + ("_" if is_taken else "")
        text = f"`{action.name}` has no method: add `def {name}({parameters})`"
        if action.kind in REBOOTS:
            return f'{text}, or `{action.kind.value}="{action.name}"` to a `@host`'
        used = set(map(method_key, self._actions))
        unused = (method for method in self._methods if method_key(method) not in used)
        hint = suggestion(action.name, unused)
        return f"{text}; {hint}" if hint else text

    def _method(self, name: str, function: Callable[..., Any], offered: list[str]) -> Method:
        arguments = {}
        for parameter in list(signature_of(function).parameters.values())[1:]:
            alike = [x for x in offered if folded(x) == folded(parameter.name)]
            if alike:
                arguments[parameter.name] = parameter.name if parameter.name in alike else alike[0]
            elif parameter.kind not in _VARIADIC:
                self._problems.append(
                    f"`{name}` has the parameter `{parameter.name}`, but can get only "
                    f"{', '.join(offered) or 'self'}"
                )
        return Method(name, arguments)


def omitted_by_methods(cls: type, ir: SpecIR, reserved: Collection[str]) -> dict[str, set[str]]:
    """The parameters that the methods of a class do not take, and that select nothing else.

    Those of a fault or a delivery may select a host or a message.
    """
    methods = own_methods(cls, reserved)
    kinds = {action.name: action.kind for action in ir.actions}
    omitted = {}
    for action in (x for x in ir.actions if x.kind not in (*BY_ENVIRONMENT, Kind.DELIVER)):
        if name := method_name(methods, kinds, action.name):
            taken = set(map(folded, signature_of(methods[name]).parameters))
            left = {x.name for x in action.parameters if folded(x.name) not in taken}
            if left and taken.isdisjoint((PAYLOAD, CHOICES)):
                omitted[action.name] = left
    return omitted
