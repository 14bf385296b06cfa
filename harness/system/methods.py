"""Finds the method of a `System` for each action."""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping
from types import FunctionType
from typing import Any, TypeVar

from quorate.language.base.kinds import Kind
from quorate.language.spellings.table import folded
from quorate.support.errors import UsageError

F = TypeVar("F", bound=Callable[..., Any])

DELIVER = "deliver"
_ACTIONS = "_quorate_background"
Methods = Mapping[str, FunctionType]


def background(*actions: str) -> Callable[[F], F]:
    """Declare the actions that are a loop's work, on the method that lets the loop run.

    The code may take those actions at any time, and any number of them at once. The method usually
    calls `fire`, and may take the parameters that all of the actions have.

    It is called for up to twelve rounds, until the state changes. Where the spec allows none of the
    actions, a round must change nothing.

    You can also list the second half of a request, or the work of a start. If the spec has `finish`
    and `claim`, and `claim` is listed, a worker may do both in one call.
    """
    if not actions or not all(isinstance(action, str) for action in actions):
        raise UsageError('`@background` needs the names of actions, as in `@background("retry")`')

    def mark(method: F) -> F:
        vars(method)[_ACTIONS] = actions
        return method

    return mark


def background_methods(adapter: type) -> dict[str, str]:
    """The name of the method for each action that some `@background` lists."""
    methods = declared(adapter, FunctionType).items()
    return {action: name for name, x in methods for action in vars(x).get(_ACTIONS, ())}


def declared(adapter: type, kind: type) -> dict[str, Any]:
    """The attributes of a class that are of some type, in the order of their definition."""
    attributes = {name: x for base in reversed(adapter.__mro__) for name, x in vars(base).items()}
    return {name: value for name, value in attributes.items() if isinstance(value, kind)}


def own_methods(adapter: type, reserved: Collection[str]) -> Methods:
    """The methods of a class, but for those whose names are `reserved` by its base."""
    return {name: x for name, x in declared(adapter, FunctionType).items() if name not in reserved}


def method_key(name: str) -> str:
    """The same for an action and its method: `Inner!OnAck` and `inner_on_ack_`."""
    return folded(name.replace("!", "_"))


def method_name(methods: Methods, kinds: Mapping[str, Kind], action: str) -> str | None:
    """The method that takes one of the actions in `kinds`, if there is one."""
    if action in methods:
        return action
    free = (name for name in methods if name not in kinds and not name.startswith("_"))
    own = next((name for name in free if method_key(name) == method_key(action)), None)
    if own is None and kinds[action] is Kind.DELIVER and DELIVER in methods:
        return DELIVER
    return own
