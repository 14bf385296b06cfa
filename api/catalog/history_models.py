"""Finds the spec that `--model` names as the model of a history."""

from __future__ import annotations

from collections.abc import Sequence

from quorate.checkers.code.histories.models import MODELS
from quorate.checkers.code.histories.specs import SpecModel
from quorate.support.errors import UsageError
from quorate.support.suggestions import unknown

from .layers import select_layer
from .model import Model
from .registry import find
from .settings import CheckSettings, typed_parameters


def spec_model(
    name: str,
    instance: str | None,
    set_: Sequence[str] | None,
    flaws: Sequence[str] | None,
    unlogged: Sequence[str],
) -> tuple[SpecModel, Model, CheckSettings]:
    """The spec with its options, and what it is made from. Raises UsageError, SpecErrors."""
    try:
        named = find(name)
    except UsageError:
        if any(sign in name for sign in ".:/"):
            raise
        raise unknown("model", name, MODELS, "or a spec: path/to/file.py:Class") from None
    named.require_class("`quorate histories`")
    model, settings = select_layer(named, instance, set_, flaws)
    given = typed_parameters(model, settings.parameters)
    required = [key for key, parameter in model.parameters.items() if parameter.default is None]
    if missing := [key for key in required if key not in given]:
        options = " ".join(f"--set {key}=..." for key in missing)
        raise UsageError(f"{model.spec_name} needs values for its parameters: {options}")
    return SpecModel(model.spec, given, settings.flaws, unlogged), model, settings
