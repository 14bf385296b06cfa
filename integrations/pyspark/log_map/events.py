"""The lines of Spark's event log that are about scheduling, without their metrics."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass

from quorate.harness.log_map import Line, Numbered

from .stages import StageInfo, natural

_REASONS = {
    "Success",
    "ExceptionFailure",
    "TaskKilled",
    "TaskResultLost",
    "UnknownReason",
    "TaskCommitDenied",
    "FetchFailed",
    "ExecutorLostFailure",
    "Resubmitted",
}


@dataclass(frozen=True)
class TaskEvent:
    """The start of an attempt, or its end for a `reason`. Older logs have an index alone.

    `id` counts the attempts of the whole application in the order of their starts.
    """

    id: int | None
    stage: int
    stage_attempt: int
    index: int
    partition: int | None
    executor: str
    launched: int | None
    speculative: bool
    reason: str
    source: str | None
    kind: str | None


@dataclass(frozen=True)
class JobStart:
    """A job and all its stages, skipped ones too."""

    job: int | None
    stages: list[StageInfo]


@dataclass(frozen=True)
class JobEnd:
    """A job has succeeded."""

    job: int | None


@dataclass(frozen=True)
class StageEvent:
    """An attempt of a stage is submitted, or has `ended`."""

    info: StageInfo
    ended: bool
    failed: bool


@dataclass(frozen=True)
class ExecutorEvent:
    """An executor is added or `removed`."""

    executor: str
    removed: bool
    time: int | None


@dataclass(frozen=True)
class ShuffleConfiguration:
    """The place of shuffle files: with a `service` beside the executor, or `elsewhere`."""

    service: bool
    elsewhere: bool


Event = TaskEvent | JobStart | JobEnd | StageEvent | ExecutorEvent | ShuffleConfiguration


def events(lines: Numbered) -> Iterator[tuple[int, Event]]:
    """The events with their line numbers. Raises ValueError."""
    for number, line in lines:
        try:
            event = _event(line)
        except KeyError as error:
            raise ValueError(f"not an event of Spark: it has no {error}") from error
        except (TypeError, AttributeError) as error:
            raise ValueError(f"not an event of Spark: {error}") from error
        if event is not None:
            yield number, event


def _event(line: Line) -> Event | None:
    job = natural(line["Job ID"]) if "Job ID" in line else None
    match line["Event"].removeprefix("SparkListener"):
        case "TaskStart":
            return _task(line, None)
        case "TaskEnd":
            return _task(line, line["Task End Reason"])
        case "JobStart":
            stages = line.get("Stage Infos") or [{"Stage ID": n} for n in line.get("Stage IDs", ())]
            if not stages and not line.keys() & {"Stage Infos", "Stage IDs"}:
                return None
            return JobStart(job, sorted(map(StageInfo.of, stages), key=lambda one: one.number))
        case "JobEnd" if line["Job Result"]["Result"] == "JobSucceeded":
            return JobEnd(job)
        case "StageSubmitted" | "StageCompleted" as name:
            info = line["Stage Info"]
            ended = name == "StageCompleted"
            return StageEvent(StageInfo.of(info), ended, "Failure Reason" in info)
        case "ExecutorAdded" | "ExecutorRemoved" as name:
            time = _time(line.get("Timestamp"))
            return ExecutorEvent(str(line["Executor ID"]), name == "ExecutorRemoved", time)
        case "EnvironmentUpdate":
            return _configuration(dict(line.get("Spark Properties", {})))
    return None


def _task(line: Line, end: Line | None) -> TaskEvent:
    info = line["Task Info"]
    reason = "" if end is None else end["Reason"]
    if end is not None and reason not in _REASONS:
        raise ValueError(f"a task that ends with {reason} is not modelled")
    partition = None if info.get("Partition ID", -1) == -1 else natural(info["Partition ID"])
    address = (end or {}).get("Block Manager Address")
    return TaskEvent(
        id=natural(info["Task ID"]) if "Task ID" in info else None,
        stage=natural(line["Stage ID"]),
        stage_attempt=natural(line.get("Stage Attempt ID", 0)),
        index=natural(info["Index"]) if partition is None else partition,
        partition=partition,
        executor=str(info["Executor ID"]),
        launched=_time(info.get("Launch Time")),
        speculative=info.get("Speculative") is True,
        reason=reason,
        source=str(address["Executor ID"]) if address else None,
        kind=line.get("Task Type"),
    )


def _time(value: object) -> int | None:
    return value if type(value) is int else None


def _configuration(properties: Mapping[str, object]) -> ShuffleConfiguration:
    def value(key: str, default: str = "false") -> str:
        return str(properties.get(f"spark.{key}", default)).strip().lower()

    manager = value("shuffle.manager", "sort")
    store = value("shuffle.sort.io.plugin.class", "")
    elsewhere = (
        value("storage.decommission.enabled") == "true"
        or manager.rpartition(".")[2] not in ("sort", "tungsten-sort", "sortshufflemanager")
        or not (store == "" or store.endswith("localdiskshuffledataio"))
    )
    return ShuffleConfiguration(value("shuffle.service.enabled") == "true", elsewhere)
