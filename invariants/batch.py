"""Promises of a batch job: its output is that of a sequential run, and it ends."""

from __future__ import annotations

from typing import TYPE_CHECKING

from quorate.language import eventually, invariant, named, step_property

if TYPE_CHECKING:
    from quorate.models.batch.restart import RestartingBatch
    from quorate.models.batch.spark_jobs import SparkJobs
    from quorate.models.batch.spec import Batch


# Batch


@invariant
def output_is_whole(spec: Batch) -> bool:
    """A final file has exactly the splits of the sequential run, from its first moment."""
    return all(
        {one.task for one in file.data} == spec.sequential(task)
        for task, file in spec.output.items()
    )


@invariant
def one_execution(spec: Batch) -> bool:
    """All final files stem from the same execution of each map task."""
    splits = {one for file in spec.output.values() for one in file.data}
    return len(splits) == len({one.task for one in splits})


@invariant
def committed_once(spec: Batch) -> bool:
    """A completed result is the file of the attempt that the master recorded, for ever."""
    return all(
        task in spec.output and spec.output[task].writer == attempt
        for task, attempt in spec.completed.items()
        if task.stage == spec.stages - 1
    )


@eventually
def terminates(spec: Batch) -> bool:
    """The job ends, unless all workers die."""
    return spec.is_done() or not any(spec.up[one] for one in spec.workers)


# RestartingBatch


@named("terminates")
@eventually(faults_stop=True)
def terminates_after_restarts(spec: RestartingBatch) -> bool:
    """The job ends once the master stays up, unless all workers die."""
    return spec.is_done() or not any(spec.up[one] for one in spec.workers)


# SparkJobs


@step_property
def results_stay(spec: SparkJobs, after: SparkJobs) -> bool:
    """No fault withdraws a result."""
    return spec.results <= after.results
