"""Evaluates the `ALIAS` of a configuration along a trace."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from ..core.printing import shown
from ..core.specification import ConfiguredModule
from ..core.values import Function, State
from ..evaluation.errors import EvaluationError
from ..evaluation.evaluator import Evaluator
from ..formulas.rewriting import call_of
from ..formulas.tlc import objection_to


def is_usable(module: ConfiguredModule) -> bool:
    """True if a module has an alias, and that has no operator which is refused."""
    return module.alias is not None and not objection_to(call_of(module.alias), module, ["level"])


def alias_texts(evaluator: Evaluator, states: Sequence[State]) -> Iterator[str]:
    """Yield a text for each state, with the fields that are new and do not repeat a variable.

    As under TLC, a prime means the next state, and in the last state that state itself.
    """
    module = evaluator.module
    assert module.alias is not None
    name = module.alias.name
    function = evaluator.function(call_of(module.alias))
    earlier: list[str] = []
    for level, (state, after) in enumerate(zip(states, [*states[1:], states[-1]], strict=True), 1):
        try:
            with evaluator.registers.showing({"level": level}):
                value = evaluator.inputs.hidden(function(state, after))
        except EvaluationError as error:
            lines = [f"{name} has no value: {error.message}"]
        else:
            fields = value if type(value) is Function else {name: value}
            variables = {variable.name: state[variable.index] for variable in module.variables}
            lines = [
                f"{field} = {shown(result, module.order)}"
                for field, result in fields.items()
                if variables.get(field) != result
            ]
        yield "\n".join(line for line in lines if line not in earlier)
        earlier = lines
