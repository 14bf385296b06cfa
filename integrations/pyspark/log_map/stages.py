"""The stages of a Spark application: their sizes, and which of them each one reads.

Each job numbers its stages anew, also those that it skips because an earlier job has left their
output. The spec knows a shuffle under one number, that of the stage which first computed it.
"""

from __future__ import annotations

from collections.abc import Hashable, Sequence
from dataclasses import dataclass, field

from quorate.harness.log_map import Line
from quorate.language.base.graphs import depth_first


@dataclass(eq=False)
class SparkStage:
    """A stage as a job announces it.

    `key` is equal for stages that compute the same RDD, as far as the log shows that.
    `rdds` has the parents of each RDD, the stage's own first. `needed` is the number of partitions
    that its job waits for, known once it is submitted. `copies` has the executors of each output
    that the driver is thought to count on.
    """

    number: int
    size: int
    parents: Sequence[int]
    key: Hashable
    rdds: dict[int, Sequence[int]] = field(default_factory=dict)
    persisted: frozenset[int] = frozenset()
    is_result: bool = True
    needed: int | None = None
    same_as: SparkStage | None = None
    copies: dict[int, str] = field(default_factory=dict)

    @property
    def missing(self) -> list[int]:
        """The partitions without an output, in the order in which Spark numbers their tasks."""
        return [one for one in range(self.needed or self.size) if one not in self.copies]


@dataclass(frozen=True)
class StageInfo:
    """The parts of a "Stage Info" that matter here."""

    number: int
    attempt: int
    tasks: int | None
    parents: Sequence[int] | None
    rdds: dict[int, Sequence[int]]
    persisted: frozenset[int]

    @classmethod
    def of(cls, info: Line) -> StageInfo:
        """Raises KeyError, TypeError."""
        rdds = info.get("RDD Info", ())
        parents = info.get("Parent IDs")
        kept = [one for one in rdds if one.get("Storage Level", {}).keys() & _STORES]
        return cls(
            natural(info["Stage ID"]),
            natural(info.get("Stage Attempt ID", 0)),
            natural(info["Number of Tasks"]) if "Number of Tasks" in info else None,
            None if parents is None else [natural(one) for one in parents],
            {natural(one["RDD ID"]): [*map(natural, one.get("Parent IDs", ()))] for one in rdds},
            frozenset(one["RDD ID"] for one in kept if any(map(one["Storage Level"].get, _STORES))),
        )


_STORES = {"Use Disk", "Use Memory", "Use Off Heap"}


def natural(value: object) -> int:
    """A number that Java counts with. Raises TypeError."""
    if type(value) is not int or not 0 <= value < 2**31:
        raise TypeError(f"{value!r} is not a count")
    return value


class StageGraph:
    """The stages announced so far."""

    def __init__(self) -> None:
        self.known: dict[int, SparkStage] = {}
        self._shuffles: dict[Hashable, list[SparkStage]] = {}
        self._mixed: set[Hashable] = set()
        self._first_seen: dict[int, tuple[int, int]] = {}  # the first stage attempt with each RDD

    def announce(self, info: StageInfo, size: int, parents: Sequence[int]) -> None:
        """Note a stage. `size` and `parents` stand in for what the log leaves out."""
        size = size if info.tasks is None else info.tasks
        parents = parents if info.parents is None else info.parents
        key = info.number if info.tasks is None else (next(iter(info.rdds), None), size)
        self.known.setdefault(info.number, SparkStage(info.number, size, parents, key, info.rdds))

    def submit(self, info: StageInfo, is_result: bool) -> SparkStage:
        """The stage whose partitions an attempt computes. Raises ValueError."""
        stage = self.known[info.number]
        stage.persisted = info.persisted
        for rdd in stage.rdds:
            self._first_seen.setdefault(rdd, (info.number, info.attempt))
        if stage.needed is None and stage.same_as is None:
            tasks = stage.size if info.tasks is None else info.tasks
            if is_result or tasks >= stage.size:
                stage.is_result = is_result
                stage.needed = tasks
                if not is_result:
                    self._shuffles.setdefault(stage.key, []).append(stage)
            elif (earlier := self.source(info.number)) is not stage:
                stage.same_as = earlier
                if len(self._shuffles[stage.key]) > 1:
                    self._mixed.add(stage.key)
            else:
                raise ValueError(
                    f"stage {info.number} computes {tasks} of its {stage.size} partitions, and no "
                    "earlier stage has the others: a log without its beginning is not modelled"
                )
        return stage.same_as or stage

    def source(self, number: int) -> SparkStage:
        """The stage that has computed the output of this one, or else this one."""
        stage = self.known[number]
        if stage.needed is not None or stage.same_as is not None:
            return stage.same_as or stage
        earlier = reversed(self._shuffles.get(stage.key, [stage]))
        return max(earlier, key=lambda one: len(one.copies))  # an RDD may have several shuffles

    def is_mixed(self, stage: SparkStage) -> bool:
        """True once one of an RDD's several shuffles was repaired: the log does not say which."""
        return not stage.is_result and stage.key in self._mixed

    def reads(self, info: StageInfo) -> list[SparkStage]:
        """The stages that an attempt certainly reads: none behind an RDD that may be cached."""
        stage = self.known[info.number]
        attempt = (info.number, info.attempt)
        parents = [self.source(one) for one in stage.parents if one in self.known]
        cached = {one for one in stage.persisted if self._first_seen.get(one, attempt) != attempt}
        if cached:
            last = next(iter(stage.rdds))
            computed = {rdd: inputs for rdd, inputs in stage.rdds.items() if rdd not in cached}
            reached = set(depth_first([last], lambda rdd: computed.get(rdd, ())))
            parents = [one for one in parents if next(iter(one.rdds), None) in reached]
        return [one for one in dict.fromkeys(parents) if one.size and not self.is_mixed(one)]
