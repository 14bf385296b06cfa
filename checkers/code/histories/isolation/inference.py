"""Finds what the reads reveal: dependencies, orders of versions, and reads that are wrong alone."""

from __future__ import annotations

from collections import Counter, defaultdict, deque
from collections.abc import Iterator
from dataclasses import dataclass
from itertools import islice, pairwise, product
from typing import Any

from ..limits import HistoryBudget
from ..models import READS
from ..values import EMPTY, shown
from .dependencies import (
    NOBODY,
    PROCESS,
    REAL_TIME,
    RW,
    WR,
    WW,
    Dependency,
    UnorderedVersions,
    Version,
)
from .levels import AnomalyKind, IsolationLevel
from .transactions import KeyWrites, NoDependencyGraph, Transactions

_FAILED = "{T0} read key {key} as {0}, although {T1}, which wrote {1}, has failed"

# Dependencies from the readers of a version to later writers: so many in all, and some more for
# each reader and writer. They only serve to find short cycles; `version_orders` needs none.
_MOST_PAIRS = 100_000
_PAIRS_EACH = 4

Read = tuple[int, Any, bool]
"""The transaction, what it read, and True if it had not yet written the key."""


@dataclass(frozen=True)
class WrongRead:
    """An anomaly that is no cycle. `{T0}`, `{T1}` in the text are the transactions.

    `{key}` is the key, and `{0}`, `{1}` are the values. A list among them is shown around `at`.
    """

    text: str
    transactions: tuple[int, ...]
    key: Any
    values: tuple[Any, ...]
    at: int = -1


class InferredDependencies:
    """The dependency graph, as far as it is the same for every order of versions.

    A transaction has committed if it was answered `ok`, or if its outcome is unknown and a write of
    it was read. Where reads may be `dirty`, the second proves nothing.
    """

    def __init__(self, transactions: Transactions, budget: HistoryBudget, *, dirty: bool) -> None:
        """Raises NoDependencyGraph, LimitReached."""
        self.transactions = transactions
        self._dirty = dirty
        self.committed = [one.outcome == "ok" for one in transactions.operations]
        self.incoming: list[list[Dependency]] = [[] for _ in self.committed]
        self.unordered: list[UnorderedVersions] = []
        self.sessions: dict[int, Dependency] = {}
        """The dependency of each transaction on the last of its process that was answered `ok`."""
        self.ambiguous: set[tuple[Any, Any]] = set()
        """The appends that were read from a failed attempt: no read shows where the retry's is."""
        self.places: dict[Any, dict[Any, int]] = {}
        """The place of each value in its list, as far as the reads show it."""
        self.wrong: dict[AnomalyKind, WrongRead] = {}
        """The first of each kind."""
        self.counts = Counter[AnomalyKind]()
        self.hidden = Counter[Any]()
        """The number of writes to each key of which no read shows the version that they replace."""
        self.has_seen_writes = False
        self.has_all_dependencies = True
        self._spare_pairs = _MOST_PAIRS
        self._reads: dict[Any, list[Read]] = defaultdict(list)
        for number in budget.each(range(sum(self.committed))):
            self._take_reads(number)
        for key, writes in transactions.keys.items():
            budget.check()
            (self._of_list if writes.is_list else self._of_register)(key, writes)
        self._of_processes()

    def known_at(self, level: IsolationLevel) -> Iterator[Dependency]:
        """The dependencies that count at a level."""
        is_strict = level is IsolationLevel.STRICT_SERIALIZABLE
        for incoming in self.incoming:
            yield from (x for x in incoming if is_strict or x.kind != REAL_TIME)
        if is_strict:
            yield from self._real_time()
        elif level.is_session_level:
            yield from self.sessions.values()

    def _real_time(self) -> Iterator[Dependency]:
        """The order in real time, without the dependencies that others imply."""
        operations = self.transactions.operations
        first = end = 0  # Transactions are numbered in the order of their answers.
        for number in sorted(range(len(operations)), key=lambda at: operations[at].call):
            while operations[end].answered < operations[number].call:
                while operations[first].answered < operations[end].call:
                    first += 1
                end += 1
            yield from (Dependency(source, number, REAL_TIME) for source in range(first, end))

    def _of_processes(self) -> None:
        """Note the order of each process. It is also real time where equal times hide that."""
        operations = self.transactions.operations
        latest = dict[Any, int]()
        for number in sorted(range(len(operations)), key=lambda at: operations[at].call):
            one = operations[number]
            before = latest.get(one.process)
            if before is not None and self.committed[number]:
                self.sessions[number] = Dependency(before, number, PROCESS)
            if before is not None and operations[before].answered > one.call:
                self._depend(Dependency(before, number, REAL_TIME))
            if one.outcome == "ok":
                latest[one.process] = number

    def _report(
        self,
        kind: AnomalyKind,
        text: str,
        who: tuple[int, ...],
        key: Any,
        *values: Any,
        at: int = -1,
    ) -> None:
        self.counts[kind] += 1
        if kind not in self.wrong:
            self.wrong[kind] = WrongRead(text, who, key, values, at)

    def _take_reads(self, number: int) -> None:
        """Keep the reads of an answered transaction that are possible at all."""
        own: dict[Any, list[Any]] = {}
        first: dict[Any, Any] = {}
        keys = self.transactions.keys
        unwritten = self.transactions.unwritten
        empty = unwritten if () in unwritten else EMPTY
        for f, key, value in self.transactions.steps[number]:
            if f not in READS:
                own.setdefault(key, []).append(value)
                continue
            writes = keys.get(key)
            if writes is None:
                if value not in unwritten and not (value == () and self.transactions.has_lists):
                    text = "{T0} read key {key} as {0}, and nobody wrote that key"
                    self._report(AnomalyKind.GARBAGE, text, (number,), key, value)
                continue
            if value in (empty if writes.is_list else unwritten):
                value = () if writes.is_list else unwritten[0]
            if not self._is_possible(number, key, value, writes, tuple(own.get(key, ()))):
                continue
            self._reads[key].append((number, value, key not in own))
            if key not in own and first.setdefault(key, value) != value:
                text = "{T0} read key {key} as {0}, and then as {1}"
                self._report(AnomalyKind.NON_REPEATABLE, text, (number,), key, first[key], value)

    def _is_possible(
        self, number: int, key: Any, read: Any, writes: KeyWrites, own: tuple[Any, ...]
    ) -> bool:
        """Report a read that no level allows. Also note whose writes have evidently committed."""
        if writes.is_list and type(read) is not tuple:
            problem = f"key {shown(key)} has appends, so it is read as a list, not as {shown(read)}"
            raise NoDependencyGraph(self.transactions.operations[number].end, problem)
        whole = read if writes.is_list else () if read in self.transactions.unwritten else (read,)
        seen = whole
        if self.transactions.retried:
            seen = tuple(self._without_failed_attempts(number, key, read, whole, own))
        writers = list(map(writes.writer.get, seen))
        who = (number,)
        own = own if writes.is_list else own[-1:]
        if None in writers:
            text = "{T0} read key {key} as {0}, and nobody wrote {1} to it"
            at = writers.index(None)
            self._report(AnomalyKind.GARBAGE, text, who, key, read, seen[at], at=at)
        elif len(set(seen)) < len(seen):
            twice = Counter(seen).most_common(1)[0][0]
            text = "{T0} read key {key} as {0}, which has {1} twice"
            self._report(AnomalyKind.DUPLICATE, text, who, key, read, twice, at=seen.index(twice))
        elif own and whole[-len(own) :] != own:
            wrote = "appended {1} to" if writes.is_list else "wrote {1} to"
            text = f"{{T0}} {wrote} key {{key}}, and then read it as {{0}}"
            value = own if len(own) > 1 else own[0]
            self._report(AnomalyKind.INTERNAL, text, who, key, read, value)
        elif number in writers and (early := writers.index(number)) < len(seen) - len(own):
            text = "{T0} read key {key} as {0}, and only later wrote {1} itself"
            self._report(AnomalyKind.INTERNAL, text, who, key, read, seen[early], at=early)
        else:
            self.has_seen_writes = self.has_seen_writes or len(seen) > len(own)
            if not all(map(self.committed.__getitem__, writers)):  # type: ignore[arg-type]
                self._note_unanswered(number, key, read, seen, writes)
            return writes.is_list or seen == whole
        return False

    def _without_failed_attempts(
        self, number: int, key: Any, read: Any, seen: tuple[Any, ...], own: tuple[Any, ...]
    ) -> Iterator[Any]:
        """Report each value that a failed attempt wrote, and that its retry cannot explain."""
        operations = self.transactions.operations
        retried = self.transactions.retried
        answered = operations[number].answered
        times = Counter(seen)
        taken = Counter[Any]()
        for at, value in enumerate(seen):
            attempts = retried.get((key, value), ())
            if taken[value] < len(attempts):
                failed = attempts[taken[value]]
                retry = self.transactions.keys[key].writer[value]
                if (
                    taken[value] + 1 < times[value]
                    or (retry == number and value not in own)
                    or operations[failed].call < answered < operations[retry].call
                ):
                    taken[value] += 1
                    if self.transactions.keys[key].is_list:
                        self.ambiguous.add((key, value))
                    self._report(
                        AnomalyKind.G1A, _FAILED, (number, failed), key, read, value, at=at
                    )
                    continue
            yield value

    def _note_unanswered(
        self, number: int, key: Any, read: Any, seen: tuple[Any, ...], writes: KeyWrites
    ) -> None:
        for at, value in enumerate(seen):
            writer = writes.writer[value]
            if self.transactions.operations[writer].outcome == "fail":
                self._report(AnomalyKind.G1A, _FAILED, (number, writer), key, read, value, at=at)
                return
            self.committed[writer] = self.committed[writer] or not self._dirty

    def _depend(self, dependency: Dependency) -> None:
        if dependency.source != dependency.target:
            self.incoming[dependency.target].append(dependency)

    def _read_from(self, reader: int, key: Any, read: Any, value: Any, writes: KeyWrites) -> bool:
        """Add the dependency of a read on its last value. False if that is no version."""
        writer = writes.writer[value]
        if (last := writes.values[writer][-1]) != value:
            text = "{T0} read key {key} as {0}, although {T1} went on from {1} to write {2}"
            self._report(AnomalyKind.G1B, text, (reader, writer), key, read, value, last)
            return False
        self._depend(Dependency(writer, reader, WR, key, value, read))
        return True

    def _missed(self, version: Version, later: list[Version]) -> None:
        """Add the dependencies of a version's readers on writers that are known to come later."""
        readers = len(version.readers)
        free = max(readers, _PAIRS_EACH * (readers + len(later)))
        most = min(readers * len(later), free + self._spare_pairs)
        self._spare_pairs -= max(0, most - free)
        if most < readers * len(later):
            self.has_all_dependencies = False
        pairs = product(later, reversed(version.readers.items()))
        for one, (reader, read) in islice(pairs, most):
            self._depend(Dependency(reader, one.writer, RW, one.key, read, one.value))

    def _lost_updates(self, version: Version, writes: KeyWrites) -> None:
        both = tuple(reader for reader in version.readers if reader in writes.values)
        if len(both) > 1:
            text = "{T0} and {T1} both read key {key} as {0}; then {T0} wrote {1}, and {T1} {2}"
            values = version.readers[both[0]], *(writes.values[one][0] for one in both[:2])
            self._report(AnomalyKind.LOST_UPDATE, text, both[:2], version.key, *values)

    def _of_register(self, key: Any, writes: KeyWrites) -> None:
        """A version comes after the first value, and after the one that its writer has read."""
        first = Version(key, NOBODY, self.transactions.unwritten[0])
        versions = {
            writer: Version(key, writer, values[-1])
            for writer, values in writes.values.items()
            if self.committed[writer]
        }
        blind = set(versions)
        for reader, read, is_external in self._reads.get(key, ()):
            if not is_external:
                continue
            blind.discard(reader)
            if read == first.value:
                first.readers[reader] = read
            elif writes.writer[read] in versions and self._read_from(
                reader, key, read, read, writes
            ):
                versions[writes.writer[read]].readers[reader] = read
        self._missed(first, list(versions.values()))
        self._lost_updates(first, writes)
        for version in versions.values():
            if version.readers:
                self._missed(version, [versions[one] for one in version.readers if one in versions])
                self._lost_updates(version, writes)
        if len(versions) > 1:
            self.unordered.append(UnorderedVersions(first, list(versions.values())))
            if len(blind) > 1 or (blind and not versions.keys().isdisjoint(first.readers)):
                self.hidden[key] = len(blind)

    def _of_list(self, key: Any, writes: KeyWrites) -> None:
        """The longest read is the order of the appends, and those that it lacks come after it."""
        retried = self.transactions.retried if self._dirty else self.ambiguous
        ignored = {
            value
            for value, writer in writes.writer.items()
            if not self.committed[writer] or (key, value) in retried
        }
        reads = self._reads.get(key, [])
        kept = [
            read if ignored.isdisjoint(read) else tuple(x for x in read if x not in ignored)
            for _, read, _ in reads
        ]
        order = max(kept, key=len, default=())
        self.places[key] = {value: at for at, value in enumerate(order)}
        witness, longest = reads[kept.index(order)][:2] if reads else (-1, ())
        readers: dict[int, dict[int, Any]] = defaultdict(dict)
        """By the length of what they read."""
        for (reader, read, is_external), values in zip(reads, kept, strict=True):
            if order[: len(values)] != values:
                at = next(at for at, one in enumerate(values) if one != order[at])
                text = "{T0} read key {key} as {0}, and {T1} as {1}: neither begins with the other"
                who = reader, witness
                self._report(AnomalyKind.INCOMPATIBLE, text, who, key, read, longest, at=at)
            elif not is_external or len(values) < len(read):
                continue
            elif not read or self._read_from(reader, key, read, read[-1], writes):
                readers[len(read)][reader] = read
        versions = [Version(key, NOBODY, None)]
        versions += [Version(key, writes.writer[value], value) for value in order]
        for size, those in readers.items():
            versions[size].readers = those
            self._lost_updates(versions[size], writes)
            self._missed(versions[size], versions[size + 1 : size + 2])
        unseen = self._unseen_appends(versions, writes, ignored, witness, longest)
        last = versions[-1]
        for one, other in (*pairwise(versions[1:]), *((last, one) for one in unseen if order)):
            facts = key, one.value, other.value, witness
            self._depend(Dependency(one.writer, other.writer, WW, *facts))
        self._missed(last, unseen)
        if len(unseen) > 1:
            self.unordered.append(UnorderedVersions(last, unseen, witness))
            self.hidden[key] = len(unseen)

    def _unseen_appends(
        self, versions: list[Version], writes: KeyWrites, ignored: set[Any], witness: int, read: Any
    ) -> list[Version]:
        """The first append of each writer that the versions lack, but for the last one's writer.

        Also report a writer whose appends they have in another order than its own.
        """
        waiting = {
            writer: deque(one for one in values if one not in ignored)
            for writer, values in writes.values.items()
        }
        key = versions[0].key
        for one in versions[1:]:
            left = waiting[one.writer]
            if left[0] != one.value:
                text = "{T1} appended {2} to key {key} before {1}, but {T0} read it as {0}"
                who = (witness, one.writer)
                values = (read, one.value, left[0])
                at = read.index(one.value)
                self._report(AnomalyKind.INCOMPATIBLE, text, who, key, *values, at=at)
            left.remove(one.value)
        return [
            Version(key, writer, left[0])
            for writer, left in waiting.items()
            if left and self.committed[writer] and writer != versions[-1].writer
        ]
