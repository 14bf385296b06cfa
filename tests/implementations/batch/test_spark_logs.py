"""Event logs as Spark writes them: each scenario is valid, and not once it is doctored."""

import json
from functools import cache
from itertools import count, product

import pytest

from quorate.api.catalog import registry
from quorate.api.running.instances import build
from quorate.checkers.code.validation import read_log, survey, validate
from quorate.integrations.pyspark.log_map import log_map
from quorate.tests.depth import sample
from quorate.traces.trace import TraceError


def event(name, **fields):
    return {"Event": f"SparkListener{name}", **{k.replace("_", " "): v for k, v in fields.items()}}


def stage(number, tasks, *parents, rdd=None, attempt=0, cached=None):
    """`rdd` is the stage's own RDD; that of a first job has the number of the stage."""
    rdds = [
        {"RDD ID": number if rdd is None else rdd, "Parent IDs": [cached or 0] if parents else []}
    ]
    if cached:
        rdds.append({"RDD ID": cached, "Parent IDs": [0], "Storage Level": {"Use Memory": True}})
    return {
        "Stage ID": number,
        "Stage Attempt ID": attempt,
        "Number of Tasks": tasks,
        "Parent IDs": list(parents),
        "RDD Info": rdds,
    }


def job(number, *stages):
    return [event("JobStart", Job_ID=number, Stage_Infos=list(stages))]


def done(number):
    return [event("JobEnd", Job_ID=number, Job_Result={"Result": "JobSucceeded"})]


def submit(info):
    return [event("StageSubmitted", Stage_Info=info)]


def failed(info):
    return [event("StageCompleted", Stage_Info=info | {"Failure Reason": "a reason"})]


def removed(executor, time=50):
    return [event("ExecutorRemoved", Executor_ID=executor, Timestamp=time)]


def start(number, partition, on="0", *, attempt=0, index=None, **info):
    info = {"Partition ID": partition, "Index": partition if index is None else index, **info}
    info = {"Executor ID": on, "Launch Time": 100, **info}
    return [event("TaskStart", Stage_ID=number, Stage_Attempt_ID=attempt, Task_Info=info)]


def end(*task, reason="Success", source=None, **more):
    why = {"Reason": reason} | (
        {"Block Manager Address": {"Executor ID": source}} if source else {}
    )
    return [start(*task, **more)[0] | event("TaskEnd", Task_End_Reason=why)]


def ran(*task, reason="Success", source=None, **more):
    return start(*task, **more) + end(*task, reason=reason, source=source, **more)


def indexed(lines):
    """The log as Spark wrote it before it had partition IDs."""
    lines = json.loads(json.dumps(lines))
    for one in lines:
        one.get("Task Info", {}).pop("Partition ID", None)
    return lines


@cache
def instance(shuffle_service):
    sizes = {"workers": 3, "stages": 6, "partitions": 4, "task_sets": 6, "attempts": 12}
    model = registry.find("batch-spark-jobs")
    return build(model, sizes | {"shuffle_service": shuffle_service}, (), followed=True)


def judged(lines):
    """The event at which a log stops being valid, if any."""
    texts = [json.dumps(one) for one in lines]
    spec = instance(survey(texts, "log", log_map, {})[1]["shuffle_service"])
    found = validate(spec, read_log(texts, "log", spec, log_map), log_map)
    return found.limit or (found.stuck and found.stuck.name)


MAP = stage(0, 2)
REDUCE = stage(1, 1, 0)
MAPPED = job(0, MAP, REDUCE) + submit(MAP) + ran(0, 0, "driver") + ran(0, 1, "1")
FIRST = MAPPED + submit(REDUCE) + ran(1, 0) + done(0)
AGAIN = job(1, stage(2, 2, rdd=0), stage(3, 1, 2, rdd=1))
SECOND = submit(stage(3, 1, 2, rdd=1)) + ran(3, 0) + done(1)
REPAIR = submit(stage(2, 1, rdd=0)) + ran(2, 1, index=0)
FETCH = MAPPED + submit(REDUCE) + ran(1, 0, reason="FetchFailed", source="1") + failed(REDUCE)
RETRY = submit(stage(1, 1, 0, attempt=1)) + ran(1, 0, attempt=1) + done(0)
REMAP = submit(stage(0, 1, attempt=1)) + ran(0, 1, "1", attempt=1, index=0)
ONE = job(0, stage(0, 1)) + submit(stage(0, 1)) + start(0, 0)
SERVICE = [event("EnvironmentUpdate", Spark_Properties={"spark.shuffle.service.enabled": "true"})]
CACHES = stage(1, 1, 0, cached=9)
CACHED = stage(3, 1, 2, rdd=1, cached=9)
EARLY = {"Launch Time": 40}

SCENARIOS = {  # a healthy log, a doctored one, and the event that gives it away
    "one stage": (ONE + end(0, 0) + done(0), ONE + done(0), "job_succeeded"),
    "stages of several sizes": (FIRST, MAPPED[:-1] + FIRST[len(MAPPED) :], "task_started"),
    "a skipped stage": (FIRST + AGAIN + SECOND, job(0) + AGAIN + SECOND, "task_started"),
    "a skipped stage that lost an output": (
        FIRST + removed("1") + AGAIN + REPAIR + SECOND,
        FIRST + removed("1") + AGAIN + SECOND,
        "task_succeeded",
    ),
    "a shuffle service": (
        SERVICE + FIRST + removed("1") + AGAIN + SECOND,
        SERVICE + FETCH + RETRY,
        "task_succeeded",
    ),
    "a cached RDD": (
        [
            *(job(0, MAP, CACHES) + MAPPED[1:] + submit(CACHES) + ran(1, 0) + removed("1")),
            *(job(1, stage(2, 2, rdd=0), CACHED) + submit(CACHED) + ran(3, 0)),
        ],
        job(0, MAP, CACHES) + submit(CACHES) + ran(1, 0),
        "task_started",
    ),
    "two shuffles of one RDD": (
        [
            *(FIRST + AGAIN + submit(stage(2, 2, rdd=0)) + ran(2, 0) + ran(2, 1, "1")),
            *(
                removed("1")
                + job(2, stage(4, 2, rdd=0), stage(5, 1, 4))
                + submit(stage(4, 1, rdd=0))
            ),
            *(ran(4, 1, index=0) + submit(stage(1, 1, 0, attempt=1)) + SECOND),
        ],
        FIRST + AGAIN + submit(stage(2, 2, rdd=0)) + ran(2, 0) + SECOND,
        "task_started",
    ),
    "take": (
        job(0, stage(0, 4)) + submit(stage(0, 1)) + ran(0, 3, index=0) + done(0),
        job(0, stage(0, 4)) + submit(stage(0, 2)) + ran(0, 3, index=0) + done(0),
        "job_succeeded",
    ),
    "a retry": (
        ONE + end(0, 0, reason="ExceptionFailure") + ran(0, 0) + done(0),
        ONE + end(0, 0) + ran(0, 0) + done(0),
        "task_started",
    ),
    "a backup that wins": (
        ONE + ran(0, 0, "1", Speculative=True) + done(0) + end(0, 0, reason="TaskKilled"),
        ONE + end(0, 0, reason="TaskKilled") + done(0),
        "job_succeeded",
    ),
    "a backup that ends too": (
        ONE + ran(0, 0, "1", Speculative=True) + end(0, 0),
        ONE + ran(0, 0, "1") + end(0, 0),
        "task_succeeded",
    ),
    "a denied commit": (
        ONE + ran(0, 0, "1", Speculative=True, reason="TaskCommitDenied"),
        ONE + end(0, 0, reason="TaskCommitDenied"),
        "commit_denied",
    ),
    "an attempt that outlives its stage": (
        ONE
        + failed(stage(0, 1))
        + submit(stage(0, 1, attempt=1))
        + end(0, 0)
        + ran(0, 0, attempt=1),
        ONE
        + end(0, 0)
        + failed(stage(0, 1))
        + submit(stage(0, 1, attempt=1))
        + ran(0, 0, attempt=1),
        "task_started",
    ),
    "a failed fetch from a live executor": (FETCH + REMAP + RETRY, FETCH + RETRY, "task_succeeded"),
    "a removal that overtakes a launch": (
        ONE[:-1] + removed("0") + ran(0, 0, **EARLY),
        ONE[:-1] + removed("0") + ran(0, 0),
        "task_started",
    ),
    "an end without a start": (ONE + end(0, 0), ONE + end(0, 0, "1"), "task_succeeded"),
}


@pytest.mark.slow
@pytest.mark.parametrize("version", [list, indexed], ids=["partition IDs", "indices"])
@pytest.mark.parametrize(("healthy", "doctored", "stuck"), SCENARIOS.values(), ids=SCENARIOS)
def test_a_healthy_log_is_valid_and_a_doctored_one_is_not(healthy, doctored, stuck, version):
    assert judged(version(healthy)) is None
    assert judged(version(doctored)) == stuck


def test_a_log_that_may_rest_on_earlier_jobs_is_not_rejected():
    assert judged(AGAIN + SECOND) == "not modelled: a log that begins with job 1 (line 2)"


def test_the_sizes_are_those_of_the_log():
    _, sizes = survey(map(json.dumps, FIRST + AGAIN + SECOND), "log", log_map, {"partitions": 1})
    assert sizes == {
        "workers": 3,
        "stages": 4,
        "partitions": 2,
        "task_sets": 3,
        "attempts": 4,
        "shuffle_service": False,
    }


def test_jobs_without_lineage_are_told_apart_by_their_stages():
    def chain(number, first, last):
        begin = [event("JobStart", Job_ID=number, Stage_IDs=[first, last])]
        return begin + ran(first, 0) + ran(last, 0) + done(number)

    lines = chain(0, 0, 1) + chain(1, 2, 3)
    assert judged(lines) is None
    assert judged(lines[:7] + lines[9:]) == "task_started"


@pytest.mark.parametrize(
    ("lines", "said"),
    [
        (ONE + end(0, 0, reason="Evaporated"), "log:4: a task that ends with Evaporated is not"),
        (FIRST + SECOND, "line 11: stage 3 is of no job"),
        (FIRST[1:], "stage 0 is of no job"),
        (FIRST + done(7), "job 7 has no start"),
        (AGAIN + REPAIR, "a log without its beginning"),
        (indexed(MAPPED + REMAP), "a retried stage without partition IDs"),
        (MAPPED + ran(0, 2), "stage 0 has no task 2"),
        (job(0, stage(0, 10**9)), "more than 1,000,000 partitions"),
        ([event("TaskStart")], "log:1: not an event of Spark: it has no 'Task Info'"),
        (start(0, "x"), "not an event of Spark: 'x' is not a count"),
    ],
)
def test_what_is_not_modelled_is_refused_by_name(lines, said):
    with pytest.raises(TraceError, match=said):
        judged(lines)


def numbered(lines):
    """The log with the Task IDs that Spark gives its attempts in the order of their starts."""
    lines = json.loads(json.dumps(lines))
    running = {}
    ids = count()
    for one in (one for one in lines if "Task Info" in one):
        info = one["Task Info"]
        key = one["Stage ID"], one["Stage Attempt ID"], info["Index"], info["Executor ID"]
        if "Task End Reason" not in one:
            running[key] = next(ids)
        info["Task ID"] = running[key]
    return lines


@pytest.mark.slow
@pytest.mark.parametrize("healthy", [one[0] for one in SCENARIOS.values()], ids=SCENARIOS)
def test_a_healthy_log_is_not_rejected_when_a_burst_of_task_events_is_dropped(healthy):
    lines = numbered(healthy)
    tasks = [at for at, one in enumerate(lines) if "Task Info" in one]
    for first, size in sample(product(range(len(tasks)), (1, 2, 3)), 8):
        dropped = tasks[first : first + size]
        found = judged([one for at, one in enumerate(lines) if at not in dropped])
        assert found is None or found.startswith("not modelled: events of task"), dropped


def test_a_wrong_run_is_rejected_if_no_event_is_missing_before_its_mistake():
    early = MAPPED[:-1] + submit(REDUCE) + ran(1, 0) + MAPPED[-1:] + done(0)
    assert judged(numbered(early)) == "task_started"
    assert judged(numbered(ONE + end(0, 0) + ran(0, 0))) == "task_started"
    assert judged(numbered(early + AGAIN + SECOND[:2])) == "task_started"
    assert judged(numbered(ONE + done(0))) == (
        "not modelled: events of task 0 that Spark may have dropped under load (line 4)"
    )
