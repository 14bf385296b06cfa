"""Chooses the model and the parameters in which free nodes run."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace

from ....checkers.code.nodes.tester import NodeTester
from ....harness.nodes.base import node_system
from ....harness.nodes.events import NodeSystem
from ....harness.nodes.options import NodeOptions
from ....support.errors import UsageError
from ....traces.trace import Setting
from ...catalog.built_in import is_built_in
from ...catalog.layers import select_layer
from ...catalog.manifest import Manifest
from ...catalog.registry import Model, find, from_manifest
from ...catalog.settings import with_defaults
from ...observer import notify
from ..instances import CORRECT, under_python


@dataclass(frozen=True)
class ClusterPlan:
    """Some code, with all that its cluster depends on.

    `named` is the model that the user has named, and `model` the one that judges the nodes. The
    user has chosen the parameters in `fixed`.
    """

    named: Model
    model: Model
    against: str
    system: NodeSystem
    options: NodeOptions
    parameters: Mapping[str, Setting]
    fixed: frozenset[str]
    flaws: tuple[str, ...]

    def tester(self) -> NodeTester:
        """Attach the code to an instance. Raises UsageError, SpecErrors."""
        instance = under_python(self.model, self.parameters, ())
        return NodeTester(instance, self.system, self.options, self.flaws)

    def changed(self, parameters: Mapping[str, Setting]) -> ClusterPlan:
        """The plan with other values for some parameters."""
        return replace(self, parameters={**self.parameters, **parameters})

    def other_sizes(self, tester: NodeTester, wanted: Mapping[str, Setting]) -> dict[str, int]:
        """The node sets that run and have another size among the `wanted` parameters."""
        own = with_defaults(self.model, self.parameters)
        return {
            name: size
            for name in tester.layout.node_sets
            if isinstance(size := wanted.get(name), int) and size != own[name]
        }


def planned(
    named: Model,
    against: str,
    system: NodeSystem,
    *,
    instance: str | None = None,
    set_: Sequence[str] = (),
    flaws: Sequence[str] = (),
) -> ClusterPlan:
    """Combine `[nodes]`, the code's entry and the options, in rising rank. Raises UsageError."""
    name = against.removesuffix(CORRECT)
    listed = named.nearest.implementations if named.nearest else ()
    entry = next((entry for entry in listed if entry.name == name), None)
    if instance is None and entry is not None:
        instance = entry.instance or None
    model, settings = select_layer(judging_model(named), instance, set_, flaws)
    options = model.node_options
    chosen: dict[str, Setting] = {}
    for manifest in reversed(own_manifests(named)):
        options = options.updated(manifest.node_options)
        chosen |= manifest.nodes.parameters
    if instance is not None:
        chosen |= with_defaults(model, settings.parameters)
    if entry is not None:
        chosen |= entry.parameters
    chosen |= settings.given.parameters
    return ClusterPlan(
        named=named,
        model=model,
        against=against,
        system=system,
        options=options,
        parameters={**settings.parameters, **model.node_parameters, **chosen},
        fixed=frozenset(chosen),
        flaws=settings.flaws if name == against else (),
    )


def own_manifests(model: Model) -> list[Manifest]:
    """The user's manifests about a model, the nearest first."""
    return [manifest for manifest in model.lineage if not is_built_in(manifest.path)]


def judging_model(named: Model) -> Model:
    """The model under `[nodes] model`, or else this one. Raises UsageError."""
    manifest = named.manifest
    if manifest is None:
        return named
    other = manifest.nodes.model
    if manifest.extends and not other:
        other = named.lineage[1].nodes.model
    if not other:
        return named
    notify(f"note: the nodes run under {other}, since {named.name} has none")
    if manifest.extends:
        return replace(from_manifest(replace(manifest, extends=other)), name=named.name)
    folder = manifest.path.parent
    return find(str(folder / other) if ".py" in other else other, folder)


def tester_of(
    model: Model | str,
    code: object,
    parameters: Mapping[str, Setting] | None = None,
    flaws: Sequence[str] = (),
) -> NodeTester:
    """Attach nodes, or those that `--against` would name, as `[nodes]` says. Raises UsageError."""
    named = find(model) if isinstance(model, str) else model
    system = named.nodes(code) if isinstance(code, str) else node_system(code)
    if system is None:
        raise UsageError(f"{code!r} does not stand for free nodes")
    plan = planned(named, str(code), system).changed(parameters or {})
    return replace(plan, flaws=tuple(flaws)).tester()
