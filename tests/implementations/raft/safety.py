"""Figure 3, and what follows from Figure 2, checked on servers as they run."""

from __future__ import annotations

from quorate.implementations.raft import Command, Entry, RaftCore, RaftRole
from quorate.implementations.raft.log import RaftLog


class Safety:
    """The history of all servers. Each method asserts the property that it names."""

    def __init__(self) -> None:
        self.leaders: dict[int, str] = {}
        self.complete: set[int] = set()
        self.votes: dict[tuple[str, int], str | None] = {}
        self.matches: dict[tuple[str, int, str], int] = {}
        self.progress: dict[str, tuple[int, int]] = {}
        self.applied: dict[int, bytes] = {}
        self.checked: dict[RaftLog, int] = {}
        self.written: dict[tuple[int, int], tuple[Entry, ...]] = {}

    def apply(self, index: int, data: bytes) -> None:
        """State Machine Safety."""
        assert self.applied.setdefault(index, data) == data, f"State Machine Safety at {index}"

    def restart(self, name: str) -> None:
        """A restart keeps currentTerm, and may forget commitIndex."""
        self.progress[name] = (self.progress.get(name, (0, 0))[0], 0)

    def check(self, core: RaftCore) -> None:
        """All of a server's state."""
        self._vote(core)
        self._progress(core)
        if core.role is RaftRole.LEADER:
            self._leader(core)
        self._log(core)

    def _vote(self, core: RaftCore) -> None:
        """One vote a term, crashes or not (5.2)."""
        known = self.votes.setdefault((core.name, core.current_term), core.voted_for)
        assert known in (None, core.voted_for), f"votes of {core.name} in {core.current_term}"
        self.votes[core.name, core.current_term] = core.voted_for

    def _progress(self, core: RaftCore) -> None:
        """commitIndex never goes back while a server is up, nor matchIndex within a term."""
        before = self.progress.get(core.name, (0, 0))
        self.progress[core.name] = (core.current_term, core.commit_index)
        assert before[0] <= core.current_term, f"currentTerm of {core.name} went back"
        assert before[1] <= core.commit_index, f"commitIndex of {core.name} went back"
        next_index = core.next_index
        for peer, match in core.match_index.items():
            key = (core.name, core.current_term, peer)
            known = self.matches.get(key, 0)
            assert known <= match, f"matchIndex of {key} went back"
            assert match < next_index[peer], f"nextIndex of {key} is not above matchIndex"
            self.matches[key] = match

    def _leader(self, core: RaftCore) -> None:
        """Election Safety; and Leader Completeness, of what was applied when it was elected."""
        term = core.current_term
        known = self.leaders.setdefault(term, core.name)
        assert known == core.name, f"Election Safety: term {term}"
        if term in self.complete:
            return
        self.complete.add(term)
        base = core.last_index - len(core.log)
        for index, data in self.applied.items():
            if index > base:
                has = index <= core.last_index and core.log[index - base - 1].payload
                found = isinstance(has, Command) and has.data == data
                assert found, f"Leader Completeness: entry {index} in term {term}"

    def _log(self, core: RaftCore) -> None:
        """Log Matching, by induction: each new entry is compared along with its predecessor."""
        log = core.history
        kept = log.unchanged_since(self.checked.get(log, 0))
        self.checked[log] = log.revision
        previous = log.term_at(log.base_index + kept) or 0
        for index, entry in enumerate(log.tail(kept), log.base_index + kept + 1):
            pair = (Entry(previous, entry.payload), entry)
            found = self.written.setdefault((index, entry.term), pair)
            assert found == pair, f"Log Matching at {index} of {core.name}"
            previous = entry.term
