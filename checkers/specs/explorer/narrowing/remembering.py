"""The room that a search ended with, kept for the next search of the same spec."""

from __future__ import annotations

import hashlib
import json
from pathlib import Path
from typing import Any

from quorate.language.instance import Instance
from quorate.language.ir import capacity
from quorate.language.ir.capacity import FactKey, Key, StringFact, UnionPayloads
from quorate.language.retries import is_under_way
from quorate.support.cache import cache_directory, read_sealed, write_sealed

from ..jit.fingerprint import fingerprint
from .widths import DECLARED, Widths, has_slack


def stored_room(instance: Instance, widths: Widths) -> dict[str, Any]:
    """The capacities of an instance and the widths of its search, for JSON."""
    rooms = sorted([*_stored(key), size] for key, size in instance.capacities.items())
    return {"rooms": rooms, "widths": {path: list(one) for path, one in widths.spans.items()}}


def take_room(instance: Instance, stored: dict[str, Any]) -> Widths:
    """Give an instance the capacities of `stored_room`, and return the widths."""
    spans = {path: (int(low), int(high)) for path, (low, high) in stored.get("widths", {}).items()}
    instance.take_capacities({_key(*key): size for *key, size in stored["rooms"]})
    return Widths(spans)


class RememberedRoom:
    """An entry of the cache. With it, a search neither begins wide nor widens."""

    def __init__(self, instance: Instance, *options: object) -> None:
        """`options` are all that decide which states a search of the instance meets."""
        self._options = options
        self._first_ir = instance.ir
        self._path = None
        if (has_slack(instance.ir) or instance.provisional) and not instance.ir.is_confidential:
            self._path = self._path_for(instance)
        self._known = self._path and read_sealed(self._path)

    def _path_for(self, instance: Instance) -> Path:
        text = f"room {self._options} {fingerprint(instance.ir)}"
        return cache_directory() / f"{hashlib.sha256(text.encode()).hexdigest()[:40]}.json"

    def take(self, instance: Instance) -> Widths:
        """The widths of the last search, if there was one. The instance gets its capacities."""
        if not self._known or is_under_way(instance):
            return DECLARED
        return take_room(instance, json.loads(self._known))

    def keep(self, instance: Instance, widths: Widths) -> None:
        """Note the room of a search that has come to its end."""
        text = json.dumps(stored_room(instance, widths)).encode()
        if self._path and text != self._known:
            write_sealed(self._path, text)
            if instance.is_translation and instance.ir is not self._first_ir:
                write_sealed(self._path_for(instance), text)  # The next search begins with this IR.


def _stored(key: Key) -> tuple[str, str]:
    """A key as its kind and a text."""
    if isinstance(key, UnionPayloads):
        return "Payloads", json.dumps(sorted(key.subject))
    if isinstance(key, FactKey):
        return type(key).__name__, key.subject
    return ("Strings", key.name) if isinstance(key, StringFact) else ("", key)


def _key(kind: str, text: str) -> Key:
    if kind == "Payloads":
        return UnionPayloads(frozenset(map(tuple, json.loads(text))))
    if kind == "Strings":
        return StringFact[text]
    key: Key = getattr(capacity, kind)(text) if kind else text
    return key
