"""Translates Spark's events into steps of `batch-spark-jobs`, and takes the sizes from them."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field

from quorate.harness.log_map import Line, Numbered
from quorate.traces.trace import Setting

from .events import (
    Event,
    ExecutorEvent,
    JobEnd,
    JobStart,
    ShuffleConfiguration,
    StageEvent,
    TaskEvent,
    events,
)
from .stages import SparkStage, StageGraph, StageInfo

MOST = 1_000_000
"""Stages of an application, and partitions of a stage."""


def survey(lines: Numbered, given: Mapping[str, Setting]) -> tuple[Numbered, Mapping[str, Setting]]:
    """The steps of a log, and an instance that is large enough. Raises ValueError."""
    found = list(events(lines))
    application = _SparkApplication(found, given)
    steps = []
    for number, event in found:
        try:
            steps += [(number, step) for step in application.steps(number, event)]
        except ValueError as error:
            raise ValueError(f"line {number}: {error}") from None
    first = min((one.job or 0 for _, one in found if isinstance(one, JobStart)), default=0)
    if gap := _first_gap(found):
        line, task = gap
        later = next((step for number, step in steps if number > line), {})
        later["unmodelled"] = f"events of task {task} that Spark may have dropped under load"
    if steps and application.is_guessed and not any(isinstance(one, JobEnd) for _, one in found):
        steps[0][1]["unmodelled"] = "an unfinished job whose stages the log does not describe"
    if steps and first:
        steps[0][1]["unmodelled"] = f"a log that begins with job {first}"
    return steps, {**given, **application.parameters()}


@dataclass
class _TaskSet:
    """An attempt of a stage. `partitions` has the partition of each index, if that is known."""

    stage: SparkStage
    value: Line
    partitions: Sequence[int] | None
    running: Counter[int] = field(default_factory=Counter)
    ended: bool = False


class _SparkApplication:
    """The context that a line needs: the jobs, stages and executors before it."""

    def __init__(self, log: Sequence[tuple[int, Event]], given: Mapping[str, Setting]) -> None:
        tasks = [one for _, one in log if isinstance(one, TaskEvent)]
        settings = [one for _, one in log if isinstance(one, ShuffleConfiguration)]
        self._elsewhere = any(one.elsewhere for one in settings)
        self._service = bool(given.get("shuffle_service", any(one.service for one in settings)))
        self._attempts = sum(not one.reason for one in tasks)
        self._kinds = {one.stage: one.kind for one in tasks if one.kind}
        self._late = _late_lines(log)
        self._stages = StageGraph()
        self._jobs: dict[int | None, int | None] = {}
        self._inner: set[int] = set()  # stages that are not the last of their job
        self._sets: dict[tuple[int, int], _TaskSet] = {}
        self._stragglers: Counter[tuple[int, int]] = Counter()  # that have not failed
        self._workers: dict[str, str] = {}
        self._count = 0
        self._removed: set[str] = set()
        self._widest = max((one.index + 1 for one in tasks), default=1)
        # For a log that was stripped of its "Stage Infos".
        self._size = max(self._widest, int(given.get("partitions") or 1))
        self._sources = int(given.get("sources") or MOST)
        infos = (one.info for _, one in log if isinstance(one, StageEvent))
        is_stripped = all(one.parents is None for one in infos)
        lacks_job = is_stripped and not any(isinstance(one, JobStart) for _, one in log)
        self.is_guessed = lacks_job and "stages" not in given
        """True if the last stage that has run is taken for the last of the job."""
        if tasks and lacks_job:
            count = max(int(given.get("stages") or 1), *(one.stage + 1 for one in tasks))
            stages = [StageInfo.of({"Stage ID": one}) for one in range(_modelled(count, "stages"))]
            self._announce(JobStart(None, stages))

    def parameters(self) -> dict[str, Setting]:
        """The smallest instance that has all steps so far."""
        stages = self._stages.known.values()
        widest = max(self._widest, 1, *(max(one.size, one.needed or 0) for one in stages))
        return {
            "workers": max(self._count, 1),
            "stages": _modelled(max((one.number + 1 for one in stages), default=1), "stages"),
            "partitions": _modelled(widest, "partitions"),
            "task_sets": max(len(self._sets), 1),
            "attempts": max(self._attempts, 1),
            "shuffle_service": self._service or self._elsewhere,
        }

    def steps(self, number: int, event: Event) -> Iterator[Line]:
        """The steps of a line. Raises ValueError."""
        match event:
            case JobStart():
                self._announce(event)
            case JobEnd(job):
                yield from self._job_succeeded(job)
            case StageEvent(info, ended=False) if info.tasks is not None:
                yield _step("stage_submitted", task_set=self._submit(info).value)
            case StageEvent(info, ended=True, failed=failed):
                if task_set := self._sets.get((info.number, info.attempt)):
                    self._end(task_set)
                if failed:
                    yield _step("fault_noticed")
            case ExecutorEvent(executor, removed=True):
                yield self._lose(executor, number)
            case ExecutorEvent(executor) if executor in self._removed:
                self._removed.remove(executor)
                del self._workers[executor]
            case TaskEvent(executor=executor):
                yield self._task(number, event)
                if self._late.get(executor) == number:
                    yield self._lose(executor, number)

    def _announce(self, job: JobStart) -> None:
        """Without lineage in the log, a job has the shape that `batch` gives it."""
        numbers = [one.number for one in job.stages]
        sources = min(self._sources, len(numbers) - 1)
        for place, info in enumerate(job.stages):
            first = place if place < sources else 0 if place == sources else place - 1
            self._stages.announce(info, self._size, numbers[first:place])
            _modelled(info.tasks or 0, "partitions")
        self._inner.update(numbers[:-1])
        self._jobs[job.job] = max(numbers, default=None)

    def _job_succeeded(self, job: int | None) -> Iterator[Line]:
        if job not in self._jobs and (not self._jobs or None not in (job, *self._jobs)):
            raise ValueError(f"job {job} has no start: a log that lacks events is not modelled")
        last = self._jobs.get(job, next(reversed(self._jobs.values())))
        stage = None if last is None else self._stages.source(last)
        if stage is not None and _stage(stage)["size"]:
            yield _step("job_succeeded", stage=_stage(stage))

    def _submit(self, info: StageInfo) -> _TaskSet:
        if info.number not in self._stages.known:
            raise ValueError(
                f"stage {info.number} is of no job: a log that lacks events is not modelled"
            )
        key = info.number, info.attempt
        if key in self._sets:
            return self._sets[key]
        if earlier := self._sets.get((info.number, info.attempt - 1)):
            self._end(earlier)
        usual = "ShuffleMapTask" if info.number in self._inner else "ResultTask"
        is_result = self._kinds.get(info.number, usual) == "ResultTask"
        _modelled(info.tasks or 0, "partitions")
        stage = self._stages.submit(info, is_result)
        value = {
            "number": len(self._sets),
            "stage": stage.number,
            "is_result": stage.is_result,
            "reads": [_stage(one) for one in self._stages.reads(info)],
        }
        partitions: Sequence[int] | None = range(stage.needed or 0)
        is_again = info.attempt or stage.number != info.number
        if is_again and info.tasks != stage.needed and not self._stages.is_mixed(stage):
            missing = stage.missing
            partitions = missing if info.tasks in (None, len(missing)) else None
        self._sets[key] = _TaskSet(stage, value, partitions)
        return self._sets[key]

    def _end(self, task_set: _TaskSet) -> None:
        """Attempts that outlive their task set run beside those of the next one."""
        if not task_set.ended:
            task_set.ended = True
            running = task_set.running.elements()
            self._stragglers.update((task_set.stage.number, one) for one in running)

    def _task(self, number: int, task: TaskEvent) -> Line:
        if task.reason == "Resubmitted":  # the second end of an attempt that succeeded
            return self._lose(task.executor, number)
        task_set = self._sets.get((task.stage, task.stage_attempt)) or self._submit(
            StageInfo.of({"Stage ID": task.stage, "Stage Attempt ID": task.stage_attempt})
        )
        stage = task_set.stage
        partition = _partition(task, task_set)
        worker = self._worker(task.executor)
        attempt = {"task_set": task_set.value, "partition": partition, "worker": worker}
        task_set.running[partition] += -1 if task.reason else 1
        if task_set.ended and task.reason != "Success":
            self._stragglers[stage.number, partition] += -1 if task.reason else 1
        more: Line = {}
        match task.reason:
            case "":
                backup = task.speculative or self._stragglers[stage.number, partition] > 0
                name = "task_started"
                more = {"backup": backup or self._stages.is_mixed(stage)}
            case "Success":
                stage.copies[partition] = task.executor
                name = "task_succeeded"
            case "ExecutorLostFailure":
                return self._lose(task.executor, number)
            case "FetchFailed" if task.source and not (task_set.ended or self._elsewhere):
                self._forget(task.source)
                name = "fetch_failed"
                more = {"source": self._worker(task.source)}
            case "FetchFailed":
                name = "location_missing"
            case "TaskCommitDenied" if not task_set.ended:
                name = "commit_denied"
            case _:
                name = "task_failed"
        return _step(name, attempt=attempt, **more) | {"node": worker}

    def _lose(self, executor: str, number: int) -> Line:
        if number < self._late.get(executor, 0):
            return _step("fault_noticed")
        if executor not in self._removed and not (self._service or self._elsewhere):
            self._forget(executor)
        self._removed.add(executor)
        return {"event": "executor_lost", "node": self._worker(executor)}

    def _forget(self, executor: str) -> None:
        for stage in self._stages.known.values():
            if not stage.is_result:
                stage.copies = {n: one for n, one in stage.copies.items() if one != executor}

    def _worker(self, executor: str) -> str:
        if executor not in self._workers:
            self._count += 1
            self._workers[executor] = f"worker{self._count}"
        return self._workers[executor]


def _first_gap(log: Sequence[tuple[int, Event]]) -> tuple[int, int] | None:
    """The line after which events may be missing, and the first Task ID without a start or an end.

    Spark's listener queue drops events when it is full, and leaves no other sign in the log.
    """
    tasks = [(number, one) for number, one in log if isinstance(one, TaskEvent)]
    if any(one.id is None for _, one in tasks):
        return None
    starts = {one.id: number for number, one in tasks if not one.reason}
    ended = {one.id for _, one in tasks if one.reason not in ("", "Resubmitted")}
    first = next(one for one in range(len(starts) + 1) if one not in starts or one not in ended)
    return starts.get(first) or starts.get(first - 1, 0), first


def _late_lines(log: Sequence[tuple[int, Event]]) -> dict[str, int]:
    """For each executor, the last line that is logged after its removal and belongs before it.

    Another thread than the scheduler's logs removals, and may overtake a launch or a success.
    """
    removed: dict[str, int] = {}
    late = {}
    for number, event in log:
        match event:
            case ExecutorEvent(executor, removed=True, time=int(time)):
                removed.setdefault(executor, time)
            case TaskEvent(executor=executor, reason="" | "Success", launched=int(time)):
                if executor in removed and time <= removed[executor]:
                    late[executor] = number
    return late


def _partition(task: TaskEvent, task_set: _TaskSet) -> int:
    if task.partition is None and task_set.partitions is None:
        raise ValueError(
            f"stage {task.stage} runs some of its partitions again, and this version of Spark does "
            "not log which: a retried stage without partition IDs is not modelled"
        )
    if task.partition is not None and task_set.stage.is_result:
        return task.partition  # a job such as `take` asks for any few of them
    known = task_set.partitions if task.partition is None else range(task_set.stage.size)
    if task.index >= len(known or ()):
        raise ValueError(f"stage {task.stage} has no task {task.index}")
    return (known or ())[task.index]


def _modelled(count: int, things: str) -> int:
    if count > MOST:
        raise ValueError(f"more than {MOST:,} {things} are not modelled")
    return count


def _stage(stage: SparkStage) -> Line:
    return {"number": stage.number, "size": stage.size if stage.needed is None else stage.needed}


def _step(event: str, **parameters: object) -> Line:
    return {"event": event, "parameters": parameters}
