"""The ext3 journal in ordered mode, and why it needs revoke records.

Directory blocks go through the journal. File data is written in place before
the transaction commits. If a directory's block is freed and reused for a file,
recovery must not replay the old directory over the data.
"""

from collections import defaultdict
from dataclasses import dataclass

from quorate.language import (
    Node,
    Nodes,
    Spec,
    action,
    crash,
    each,
    flaw,
    invariant,
    parameter,
    request,
    require,
    restart,
    within,
    witness,
)


@dataclass(frozen=True)
class Entry:
    tid: int


@dataclass(frozen=True)
class Image(Entry):
    block: Node
    content: str


@dataclass(frozen=True)
class Revoke(Entry):
    block: Node


@dataclass(frozen=True)
class Commit(Entry):
    block: Node
    content: str | None  # what the block now stands for; None if it is free


class Journal(Spec):
    blocks: Nodes
    max_txns: int = parameter(4)
    no_revoke: bool = flaw("freeing a journalled block writes no revoke record")

    disk: dict[Node, str] = each("")
    journal: list[Entry] = []
    unwritten: list[Entry] = []
    cache: dict[Node, str] = {}
    promised: dict[Node, str] = {}
    tid: int = 0
    mounted: bool = True

    def _start(self) -> int:
        require(self.mounted and not self.unwritten)
        within(self.tid < self.max_txns, "more transactions")
        self.tid += 1
        return self.tid

    @request
    def create(self, block: Node, directory: bool) -> None:
        require(block not in self.promised)
        tid = self._start()
        content = f"dir{tid}" if directory else f"file{tid}"
        if directory:
            self.unwritten.append(Image(tid, block, content))
        else:
            self.disk[block] = content
        self.unwritten.append(Commit(tid, block, content))

    @request
    def remove(self, block: Node) -> None:
        require(block in self.promised)
        tid = self._start()
        revokes = [] if self.no_revoke else [Revoke(tid, block)]
        self.unwritten = [*revokes, Commit(tid, block, None)]

    @action
    def write_journal(self) -> None:
        require(len(self.unwritten) > 0)
        entry = self.unwritten.pop(0)
        self.journal.append(entry)
        if not isinstance(entry, Commit):
            return
        if entry.content is None:
            del self.promised[entry.block]
            self.cache.pop(entry.block, None)
        else:
            self.promised[entry.block] = entry.content
            self.cache |= {e.block: e.content for e in self.journal if isinstance(e, Image) and e.tid == entry.tid}

    @action
    def write_back(self, block: Node) -> None:
        require(block in self.cache)
        self.disk[block] = self.cache.pop(block)

    @action
    def trim_journal(self) -> None:
        require(self.mounted and not self.cache and not self.unwritten)
        self.journal = []

    @crash
    def power_cut(self) -> None:
        require(self.mounted)
        self.mounted, self.cache, self.unwritten = False, {}, []

    @restart
    def recover(self) -> None:
        require(not self.mounted)
        complete = {e.tid for e in self.journal if isinstance(e, Commit)}
        entries = [e for e in self.journal if e.tid in complete]
        revoked = defaultdict(int)
        for e in entries:
            if isinstance(e, Revoke):
                revoked[e.block] = max(revoked[e.block], e.tid)
        for e in entries:
            if isinstance(e, Image) and e.tid > revoked[e.block]:
                self.disk[e.block] = e.content
        self.journal.clear()
        self.mounted = True

    @invariant
    def contents_intact(self) -> bool:
        visible = {**self.disk, **self.cache}
        return not self.mounted or all(visible[b] == content for b, content in self.promised.items())

    @witness
    def journalled_block_reused(self) -> bool:
        return any(
            isinstance(e, Image) and self.promised.get(e.block, "").startswith("file") for e in self.journal
        )
