"""The order in which TLC enumerates a set. It decides what `CHOOSE` gives."""

from __future__ import annotations

from collections.abc import Iterable
from functools import lru_cache

from .values import TRUE, Boolean, ModelValue, Value

_MAX_REMEMBERED = 1 << 15


def _of_number(number: int) -> bytes:
    size = (abs(number).bit_length() + 7) // 8
    head = (1 << 15) + (size if number > 0 else -size)
    return head.to_bytes(2) + (number % (1 << 8 * size)).to_bytes(size)


@lru_cache(maxsize=64)
def _index_keys(length: int) -> bytes:
    return b"".join(b"2" + _of_number(index) for index in range(1, length + 1))


class ValueOrder:
    """A total order of values. Strings and model values are ordered as their `names` are."""

    def __init__(self, names: Iterable[str]) -> None:
        self._ranks = {name: rank for rank, name in enumerate(dict.fromkeys(names))}
        self._keys: dict[Value, bytes] = {}

    @property
    def names(self) -> tuple[str, ...]:
        """The names, in order."""
        return tuple(self._ranks)

    def rank(self, name: str) -> int:
        """The position of a name. Strings that a spec builds share the last."""
        return self._ranks.get(name, len(self._ranks))

    def key(self, value: Value) -> bytes:
        """The sort key of a value. No key is the beginning of another, so keys can be joined.

        Many values share a part, such as the entry of a log, so keys are remembered.
        """
        known = self._keys.get(value)
        if known is None:
            if len(self._keys) > _MAX_REMEMBERED:
                self._keys.clear()
            known = self._keys[value] = self._new_key(value)
        return known

    def _new_key(self, value: Value) -> bytes:
        kind = type(value)
        if kind is ModelValue:
            return b"0" + self._of_name(value.name)
        if kind is Boolean:
            return b"1" + _of_number(value is TRUE)
        if kind is int:
            return b"2" + _of_number(value)
        if kind is str:
            return b"3" + self._of_name(value)
        size = _of_number(len(value))
        if kind is frozenset:
            return b"".join((b"4", size, *sorted(map(self.key, value))))
        if kind is tuple:
            return b"".join((b"5", size, _index_keys(len(value)), *map(self.key, value)))
        results = dict(zip(map(self.key, value), map(self.key, value.values()), strict=True))
        arguments = sorted(results)
        return b"".join((b"5", size, *arguments, *map(results.__getitem__, arguments)))

    def _of_name(self, name: str) -> bytes:
        text = name.encode(errors="surrogatepass").replace(b"\0", b"\0\1")
        return _of_number(self.rank(name)) + text + b"\0\0"

    def sorted(self, values: Iterable[Value]) -> list[Value]:
        """Some values, the least first."""
        return sorted(values, key=self.key)
