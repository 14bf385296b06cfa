"""Tells a `dict` from a `defaultdict`, a `Counter` and an `OrderedDict`, by its initial value."""

from __future__ import annotations

from collections import Counter, OrderedDict, defaultdict
from typing import Any

from ..ir.dicts import ORDERED
from .computed import are_alike
from .members import AnnotationError
from .plain_classes import admit_as_record
from .records import compares_fields


def family_of(value: object) -> tuple[str, Any]:
    """The family and the default of a Python dict."""
    if isinstance(value, OrderedDict):
        return ORDERED, None
    if isinstance(value, Counter):
        return "Counter", 0
    if not isinstance(value, defaultdict) or value.default_factory is None:
        return "dict", None
    try:
        default = value.default_factory()
        again = value.default_factory()
    except Exception as error:  # noqa: BLE001 - whatever the factory raises
        raise AnnotationError(f"the default cannot be made: {error}") from None
    admit_as_record(type(default))
    if not are_alike(default, again):
        message = "the default of this defaultdict differs from call to call"
        raise AnnotationError(message, "write `d.setdefault(key, value)` on a dict")
    if default is again and (
        isinstance(default, list | set | dict) or not compares_fields(type(default))
    ):
        message = "all keys of this defaultdict would share one object"
        raise AnnotationError(message, "make it anew: `defaultdict(lambda: [...])`")
    return "defaultdict", default
