"""An adapter for code that speaks the spec's language already: no vocabulary, no projection."""

from __future__ import annotations

import inspect
from collections.abc import Callable, Mapping
from typing import Any

from quorate.language.values.labels import Label
from quorate.support.annotations import signature_of
from quorate.traces.partial_states import Named
from quorate.traces.trace import Setting

from .adapter import Control, StepRefused


class DirectAdapter:
    """Steps a class whose methods are called as the actions, and attributes as the variables.

    It is made with those of the parameters and flaws that it takes. Methods may be coroutines; one
    that raises `refusal` refuses the step. Variables without an attribute are not compared.
    """

    control = Control.IN_PROCESS

    def __init__(
        self, implementation: Callable[..., Any], refusal: type[Exception] = ValueError
    ) -> None:
        self.implementation = implementation
        self._refusal = refusal

    def start(self, parameters: Mapping[str, Setting], flaws: tuple[str, ...]) -> _DirectSession:
        """An object of the class."""
        taken = signature_of(self.implementation).parameters
        given = {**parameters, **dict.fromkeys(flaws, True)}
        made = self.implementation(
            **{name: value for name, value in given.items() if name in taken}
        )
        return _DirectSession(made, self._refusal)


class _DirectSession:
    def __init__(self, made: Any, refusal: type[Exception]) -> None:
        self._made = made
        self._refusal = refusal
        self._variables: tuple[str, ...] = ()

    def begin(self, initial: Named) -> None:
        """Record the names of the variables."""
        self._variables = tuple(initial)

    async def apply(self, label: Label, before: Named, after: Named) -> None:
        """Call the method of the action's name."""
        method = getattr(self._made, label.action)
        try:
            result = method(**dict(label.parameters))
            if inspect.isawaitable(result):
                await result
            elif inspect.isgeneratorfunction(method) or inspect.isasyncgenfunction(method):
                raise TypeError(f"{label.action} is a generator, so its body never runs")
        except self._refusal as refused:
            raise StepRefused(str(refused)) from refused

    async def project(self) -> Named:
        """The attributes that are variables of the spec."""
        made = self._made
        return {name: getattr(made, name) for name in self._variables if hasattr(made, name)}

    async def close(self) -> None:
        """Close the object, if it can be closed."""
        closed = self._made.close() if hasattr(self._made, "close") else None
        if inspect.isawaitable(closed):
            await closed
