"""Delta Lake's optimistic commits (Armbrust et al., VLDB 2020).

A commit creates the next numbered log object. S3 had no put-if-absent, so writers
in different clusters could overwrite each other's commits.
"""

from dataclasses import dataclass
from functools import reduce

from quorate.language import *


@dataclass(frozen=True)
class DataFile:
    name: int
    rows: frozenset[int]


@dataclass(frozen=True)
class Entry:
    add: DataFile
    remove: frozenset[DataFile] = frozenset()

    def conflicts_with(self, other: "Entry") -> bool:
        return not self.remove.isdisjoint(other.remove)


@dataclass
class Attempt:
    entry: Entry
    version: int
    looks_free: bool = False


class DeltaLog(Spec):
    writers: Nodes
    max_files: int = parameter(4)
    plain_put: bool = flaw("the log object is written by LIST and then an unconditional PUT")

    log: dict[int, Entry] = {}
    attempt: dict[Node, Attempt | None] = each(None)
    files: int = 0
    committed_rows: set[int] = set()
    aborted: bool = False

    def snapshot(self) -> set[DataFile]:
        entries = [self.log[v] for v in sorted(self.log)]
        return reduce(lambda live, e: (live - e.remove) | {e.add}, entries, set())

    def fresh_name(self) -> int:
        within(self.files < self.max_files, "more data files")
        self.files += 1
        return self.files

    def stage(self, w: Node, entry: Entry) -> None:
        self.attempt[w] = Attempt(entry, version=max(self.log, default=-1) + 1)

    @request
    def insert(self, w: Node) -> None:
        require(self.attempt[w] is None)
        name = self.fresh_name()
        self.stage(w, Entry(DataFile(name, frozenset([name]))))

    @request
    def optimize(self, w: Node) -> None:
        """Rewrite the two smallest files as one."""
        require(self.attempt[w] is None)
        small = sorted(self.snapshot(), key=lambda f: (len(f.rows), f.name))[:2]
        require(len(small) == 2)
        rows = frozenset().union(*(f.rows for f in small))
        self.stage(w, Entry(DataFile(self.fresh_name(), rows), frozenset(small)))

    @action
    def list_log(self, w: Node) -> None:
        mine = self.attempt[w]
        require(mine is not None and not mine.looks_free)
        while winner := self.log.get(mine.version):
            if mine.entry.conflicts_with(winner):
                self.attempt[w] = None
                self.aborted = True
                return
            mine.version += 1
        mine.looks_free = True

    def put(self, version: int, entry: Entry) -> None:
        if version in self.log and not self.plain_put:
            raise FileExistsError(version)
        self.log[version] = entry

    @action
    def commit(self, w: Node) -> None:
        mine = self.attempt[w]
        require(mine is not None and mine.looks_free)
        try:
            self.put(mine.version, mine.entry)
        except FileExistsError:
            mine.looks_free = False
        else:
            self.committed_rows.update(mine.entry.add.rows)
            self.attempt[w] = None

    @crash
    def driver_dies(self, w: Node) -> None:
        require(self.attempt[w] is not None)
        self.attempt[w] = None

    @invariant
    def each_row_once(self) -> bool:
        """The table holds exactly the committed rows."""
        return sorted(r for f in self.snapshot() for r in f.rows) == sorted(self.committed_rows)

    @invariant
    def no_gaps(self) -> bool:
        return set(self.log) == set(range(len(self.log)))

    @witness
    def compactions_collide(self) -> bool:
        return self.aborted
