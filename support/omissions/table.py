"""Reads the record of each kind of omission from `records/`."""

from __future__ import annotations

from dataclasses import dataclass
from pathlib import Path

from .. import toml
from ..limits import Cause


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
    is_doubt: bool = False
    """True if it could turn the verdict. Changing this would change which strict projects pass."""


_FOLDER = Path(__file__).with_name("records")
RECORDS = {
    name.upper(): KindRecord(**keys | {"cause": Cause(keys["cause"])})
    for file in sorted(_FOLDER.glob("*.toml"))
    for name, keys in toml.read(file).value.items()
}
