"""Reads the record of each kind of omission from `records/`."""

from __future__ import annotations

from dataclasses import dataclass
from pathlib import Path
from typing import Any

from .. import toml
from ..limits import Cause
from .classes import OmissionClass


@dataclass(frozen=True)
class KindRecord:
    """All that is said about one kind of omission."""

    cause: Cause
    text: str
    """The words around the subject, which stands at `{}`."""
    meaning: str
    """The explanation in the manual and in SARIF."""
    remedy: str
    short: str = ""
    """The words that replace a long text in a terminal without `-v`."""
    class_: OmissionClass = OmissionClass.INFORMATION
    """The key `class`, which says what it does to the status."""


def _record(keys: dict[str, Any]) -> KindRecord:
    fields = keys | {"cause": Cause(keys["cause"])}
    class_ = OmissionClass(fields.pop("class", OmissionClass.INFORMATION))
    return KindRecord(**fields, class_=class_)


_FOLDER = Path(__file__).with_name("records")
RECORDS = {
    name.upper(): _record(keys)
    for file in sorted(_FOLDER.glob("*.toml"))
    for name, keys in toml.read(file).value.items()
}
