"""Chooses bounds in which a flaw shows, for `--flaw` without `--instance`."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass

from .manifest import InstanceEntry
from .model import Model
from .registry import extended

_Fits = Callable[[set[str]], bool]


@dataclass(frozen=True)
class FlawBounds:
    """The instance that supplies the parameters. `model` is set if it belongs to another model."""

    entry: InstanceEntry
    model: str = ""

    def __str__(self) -> str:
        return f"{self.entry.name} of {self.model}" if self.model else self.entry.name


def bounds_of(
    model: Model, flaws: tuple[str, ...], properties: tuple[str, ...]
) -> FlawBounds | None:
    """Find the instance that shows exactly these flaws, in this model or one that it extends.

    Instances that violate one of `properties` are preferred, then fast ones. The fallbacks are, in
    order: an instance that holds despite the flaws, one that shows a superset, one that shows a
    subset.
    """
    wanted = set(flaws)
    own = [FlawBounds(entry) for entry in model.instances]
    bases = () if model.manifest and model.manifest.own_bounds else extended(model)
    others = [FlawBounds(entry, base.name) for base in bases for entry in base.instances]

    def rank(bounds: FlawBounds) -> tuple[bool, bool]:
        return bounds.entry.violates not in properties, not bounds.entry.fast

    def first(found: list[FlawBounds], fits: _Fits, shows: bool) -> FlawBounds | None:
        fitting = [bounds for bounds in found if fits(set(bounds.entry.flaws))]
        fitting = [bounds for bounds in fitting if (bounds.entry.violates is not None) is shows]
        return min(fitting, key=rank, default=None)

    return (
        first(own, wanted.__eq__, shows=True)
        or first(others, wanted.__eq__, shows=True)
        or first(own, wanted.__eq__, shows=False)
        or first(own, wanted.__lt__, shows=True)
        or first(own, lambda its: bool(its) and its < wanted, shows=True)
    )
