"""Reads the record of each kind of omission from `records/`."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from .. import toml
from ..limits import Cause
from .classes import OmissionClass, Shown


@dataclass(frozen=True)
class KindRecord:
    """All that is said about one kind of omission, or one of its variants."""

    topic: str
    """The name of its file, such as `figures`."""
    cause: Cause
    meaning: str
    """The explanation in the manual and in SARIF."""
    remedy: str
    """It may have the placeholders of `interfaces.py`."""
    text: str = "{}"
    """The words around the subject, which stands at `{}`."""
    shown: Shown = Shown.ON_REQUEST
    """The results beside which a terminal has it without `-v`, unless it is a doubt."""
    class_: OmissionClass = OmissionClass.INFORMATION
    """The key `class`, which says what it does to the status."""
    variant_of: str = ""
    """The kind under whose key `variants` it stands, and from which it takes the keys it lacks."""


def _record(keys: dict[str, Any]) -> KindRecord:
    fields = keys | {"cause": Cause(keys["cause"])}
    class_ = OmissionClass(fields.pop("class", OmissionClass.INFORMATION))
    shown = Shown(fields.pop("shown", Shown.ON_REQUEST))
    return KindRecord(**fields, class_=class_, shown=shown)


def _records(name: str, keys: dict[str, Any]) -> Iterator[tuple[str, KindRecord]]:
    """The record of a kind, and those of its variants."""
    variants = keys.pop("variants", {})
    yield name, _record(keys)
    for variant, own in variants.items():
        yield variant.upper(), _record(keys | own | {"variant_of": name})


_FOLDER = Path(__file__).with_name("records")
RECORDS = {
    name: record
    for file in sorted(_FOLDER.glob("*.toml"))
    for kind, keys in toml.read(file).value.items()
    for name, record in _records(kind.upper(), keys | {"topic": file.stem})
}
