"""Proposes a smaller instance where the campaign would only sample the given one.

The largest set or number is cut down again and again, until the spec's graph is small. That may
not be the best instance, since it knows nothing of what the constants mean.
"""

from __future__ import annotations

from collections.abc import Mapping

from quorate.api.catalog.model import Model
from quorate.api.running.instances import under_python
from quorate.checkers.code.conformance.inputs import explore
from quorate.checkers.code.stages import CampaignCounts
from quorate.checkers.errors import SpecProblem
from quorate.language.base.diagnostics import SpecErrors
from quorate.support.errors import UsageError
from quorate.traces.trace import Setting

_LEAST = {"nodes": 2, "int": 1}
"""The smallest useful value of each kind of parameter. One node can race with no other."""
_MOST_TRIALS = 12  # Each explores thousands of states in Python, while the user waits.
_HALVED_ABOVE = 4  # Below that, each unit matters to the spec.


def note_on_size(model: Model, given: Mapping[str, Setting]) -> str:
    """A note if an instance is too large for a campaign, and else the empty string."""
    most = CampaignCounts.configured().states
    if _states(model, given, most) is not None:
        return ""
    large = f"the instance has more than {most:,} states, so a campaign may only sample it"
    if (proposal := _smaller(model, given, most)) is None:
        return f"{large}; give the spec smaller constants, or a bound"
    changes, states = proposal
    pairs = ", ".join(f"{name} = {value}" for name, value in changes.items())
    return (
        f"{large}; for one with {states:,}, write `parameters = {{ {pairs} }}` "
        "under [[implementations]] in the manifest, and run this command with --renew"
    )


def _smaller(
    model: Model, given: Mapping[str, Setting], most: int
) -> tuple[dict[str, int], int] | None:
    """The changed parameters of an instance with at `most` so many states, and its states."""
    sizes: dict[str, int] = {}
    least: dict[str, int] = {}
    for name, parameter in model.parameters.items():
        value = given.get(name, parameter.default)
        if parameter.kind in _LEAST and type(value) is int:
            sizes[name] = value
            least[name] = max(_LEAST[str(parameter.kind)], parameter.at_least or 0)
    changes: dict[str, int] = {}
    for _ in range(_MOST_TRIALS):
        reducible = [name for name in sizes if sizes[name] > least[name]]
        if not reducible:
            break
        name = max(reducible, key=sizes.__getitem__)
        size = sizes[name] // 2 if sizes[name] > _HALVED_ABOVE else sizes[name] - 1
        size = max(size, least[name])
        try:
            states = _states(model, {**given, **changes, name: size}, most)
        except (UsageError, SpecErrors, SpecProblem):  # An assumption needs the present value.
            least[name] = sizes[name]
            continue
        sizes[name] = changes[name] = size
        if states is not None:
            return changes, states
    return None


def _states(model: Model, parameters: Mapping[str, Setting], most: int) -> int | None:
    """The number of an instance's states, unless there are more than `most`."""
    graph = explore(under_python(model, parameters, ()), most + 1, None).graph
    return graph.states if graph.expanded == graph.states <= most else None
