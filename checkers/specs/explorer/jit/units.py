"""Splits a large LLVM module into units that are compiled and cached separately.

The text of a unit is its key in the cache, so no entry can be out of date. An edit elsewhere must
leave that text as it is. Therefore internal functions and tables are named after their content,
and the numbers of traps and counters are read from tables outside the unit.
"""

from __future__ import annotations

import hashlib
import marshal
import re
from collections import Counter, defaultdict
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from quorate.support.cache import read_sealed, write_sealed
from quorate.support.system import usable_cores

from ..lowering.llvm_builder import INTRINSICS, SERIAL
from .background import SubprocessCall
from .codegen import MEDIUM, QUICK, generator_version, object_code

LARGE_MODULE = 150_000
"""Characters of LLVM IR from which a module is split."""

_LARGE_FUNCTION = 6_000  # characters; smaller functions share a unit with those of their family
_SMALL_EDIT = 50_000  # characters that get medium code sooner than a process would start
_MOST_PROCESSES = 4

_GLOBAL = re.compile(r"@([\w.]+)")
_DECLARED = frozenset(match[0] for match in _GLOBAL.finditer(INTRINSICS))
_SERIAL = re.compile(rf"add i64 0, (-?\d+){SERIAL}")
_FAMILY = re.compile(r"[._].*")


@dataclass(frozen=True)
class _Definition:
    """A function or a table. A unit that uses it and does not define it has its `declaration`."""

    symbol: str
    text: str
    declaration: str
    uses: tuple[_Definition, ...] = ()


class _Splitter:
    def __init__(self, text: str) -> None:
        head, *functions = text.removeprefix(INTRINSICS).split("define ")
        self._tables = {_first_name(line): line for line in head.splitlines()}
        self._functions = {_first_name(function): function for function in functions}
        self._definitions: dict[str, _Definition] = {}
        self._copies = Counter[str]()
        self._serials: list[str] = []

    def units(self) -> tuple[str, ...]:
        groups = defaultdict[str, list[_Definition]](list)
        for name in self._functions:
            function = self._definition(name)
            is_large = len(function.text) >= _LARGE_FUNCTION
            groups[f"@{name}" if is_large else _FAMILY.sub("", name)].append(function)
        return (*map(_unit, groups.values()), "".join(self._serials))

    def _definition(self, name: str) -> _Definition:
        if name not in self._definitions:
            make = self._table if name in self._tables else self._function
            self._definitions[name] = make(name)
        return self._definitions[name]

    def _table(self, name: str) -> _Definition:
        content = self._tables[name].removeprefix(f"@{name}")
        symbol = f"@table.{_digest(content)}"
        return _Definition(symbol, "", f"{symbol}{content}\n")

    def _function(self, name: str) -> _Definition:
        uses: list[_Definition] = []
        numbers: list[str] = []

        def renamed(match: re.Match[str]) -> str:
            if match[1] == name:
                return "@SELF"
            if match[0] in _DECLARED:
                return match[0]
            uses.append(self._definition(match[1]))
            return uses[-1].symbol

        def looked_up(match: re.Match[str]) -> str:
            numbers.append(f"i64 {match[1]}")
            return f"load i64, ptr getelementptr (i64, ptr @SELF.serials, i64 {len(numbers) - 1})"

        text = _SERIAL.sub(looked_up, _GLOBAL.sub(renamed, self._functions[name])).rstrip()
        symbol = f"@{name}"
        if text.startswith("internal "):
            digest = _digest(text)
            self._copies[digest] += 1  # Equal functions may have different serial numbers.
            symbol = f"@f.{digest}.{self._copies[digest]}"
        text = text.removeprefix("internal ").replace("@SELF", symbol)
        if numbers:
            table = f"{symbol}.serials"
            kind = f"constant [{len(numbers)} x i64]"
            self._serials.append(f"{table} = {kind} [{', '.join(numbers)}]\n")
            uses.append(_Definition(table, "", f"{table} = external {kind}\n"))
        head = text.partition(" {")[0]
        return _Definition(symbol, f"define {text}\n", f"declare {head}\n", tuple(uses))


def split(text: str) -> tuple[str, ...]:
    """The units of an `LlvmModule`'s text. Linked together, they do the same."""
    return _Splitter(text).units()


def _unit(functions: list[_Definition]) -> str:
    own = {function.symbol for function in functions}
    uses = (used for function in functions for used in function.uses)
    declarations = {used.declaration for used in uses if used.symbol not in own}
    definitions = (function.text for function in functions)
    return "".join((INTRINSICS, *sorted(declarations), *sorted(definitions)))


def _first_name(text: str) -> str:
    return next(_GLOBAL.finditer(text))[1]


def _digest(text: str) -> str:
    return hashlib.sha256(text.encode()).hexdigest()[:40]


@dataclass(frozen=True)
class UnitCache:
    """The object code of units, in a folder."""

    folder: Path

    def kept(self, unit: str, level: int) -> bytes | None:
        """The code of a level, if the cache has it."""
        return read_sealed(self._path(unit, level))

    def code(self, unit: str, level: int) -> bytes:
        """The code of a level, from the cache or new."""
        code = self.kept(unit, level)
        if code is None:
            code = object_code(unit, level)
            write_sealed(self._path(unit, level), code)
        return code

    def best(self, units: Sequence[str]) -> tuple[int, tuple[bytes, ...]]:
        """The best code that can be had quickly for each unit, and the least of its levels."""
        kept = {unit: self.kept(unit, MEDIUM) for unit in units}
        missing = [unit for unit in units if kept[unit] is None]
        level = MEDIUM if _size(missing) <= _SMALL_EDIT else QUICK
        return level, tuple(kept[unit] or self.code(unit, level) for unit in units)

    def _path(self, unit: str, level: int) -> Path:
        return self.folder / f"{_digest(f'{level} {generator_version()} {unit}')}.obj"


class BackgroundUnits:
    """Medium code, under way in other processes. Units that are done outlast a `give_up`."""

    def __init__(self, units: Sequence[str], cache: UnitCache) -> None:
        self._units = units
        self._cache = cache
        self._calls: list[SubprocessCall] = []
        missing = [unit for unit in units if cache.kept(unit, MEDIUM) is None]
        for share in _shares(missing):
            given = marshal.dumps((str(cache.folder), share))
            self._calls.append(SubprocessCall(f"{__name__}:_compile_share", given))

    def done(self) -> bool:
        """True if no compilation is pending."""
        return all(call.done() for call in self._calls)

    def objects(self) -> tuple[bytes, ...]:
        """Wait for the code of all units, and compile what no other process has."""
        made: dict[str, bytes] = {}
        for call in self._calls:
            if answer := call.answer():
                made |= marshal.loads(answer)
        return tuple(made.get(unit) or self._cache.code(unit, MEDIUM) for unit in self._units)

    def give_up(self) -> None:
        """Do without."""
        for call in self._calls:
            call.give_up()


def _shares(units: list[str]) -> list[list[str]]:
    """Divide units evenly among the cores that the search leaves, as far as a process pays."""
    count = min(usable_cores() - 1, _MOST_PROCESSES, _size(units) // LARGE_MODULE)
    shares: list[list[str]] = [[] for _ in range(max(1, count))]
    for unit in sorted(units, key=len, reverse=True):
        min(shares, key=_size).append(unit)
    return [share for share in shares if share]


def _size(units: list[str]) -> int:
    return sum(map(len, units))


def _compile_share(given: bytes) -> bytes:
    folder, units = marshal.loads(given)
    cache = UnitCache(Path(folder))
    return marshal.dumps({unit: cache.code(unit, MEDIUM) for unit in units})
