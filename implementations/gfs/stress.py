"""The client and the workload of the replicated files in a fault run."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from itertools import count
from random import Random

from quorate.checkers.code.stress import Calls, ClientCall, JsonClient, Operation, Workload

_CALLS_PER_FILE = 400


class GfsStressClient(JsonClient):
    """A record is a number in brackets."""

    def append(self, file: int, number: int) -> object:
        """Append a record, and return its offset."""
        return self.ask("POST", f"/files/{file}", data=f"[{number:07}]")["offset"]

    def read(self, file: int) -> list[tuple[int, int]]:
        """The records with their offsets."""
        data = self.ask("GET", f"/files/{file}", missing={"data": ""})["data"]
        return [(one.start(), int(one[1])) for one in re.finditer(r"\[(\d+)\]", data)]


class AppendWorkload(Workload):
    """A read must show each record that was acknowledged before it, at its offset."""

    needs = ("append", "read")

    def __init__(self) -> None:
        self._numbers = count(1)
        self._file = 0

    def calls(self, client: int, random: Random) -> Calls:
        """Appends and reads of one file after the other."""
        for number in self._numbers:
            self._file = file = number // _CALLS_PER_FILE
            yield (
                ClientCall("read", file)
                if random.random() < 0.4
                else ClientCall("append", file, number)
            )

    def last(self) -> Iterable[ClientCall]:
        """Read every file."""
        return [ClientCall("read", file) for file in range(self._file + 1)]

    def wrong(self, operations: Sequence[Operation]) -> Iterator[str]:
        """Records that a read lacks."""
        files: dict[object, list[Operation]] = {}
        for one in operations:
            if one.outcome == "ok":
                files.setdefault(one.key, []).append(one)
        for file, done in files.items():
            for read in (one for one in done if one.f == "read"):
                earlier = (x for x in done if x.f == "append" and x.answered < read.call)
                for offset, number in {(x.result, x.value) for x in earlier} - {*read.result}:
                    yield f"a read of file {file} lacks the record {number} at offset {offset}"
