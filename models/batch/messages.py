"""Tasks, attempts and files of a batch job, and the messages about them."""

from __future__ import annotations

from typing import Annotated

from ...language import Node, at_most, between, record


@record
class Task:
    """One partition of one stage."""

    stage: Annotated[int, between(0, "stages - 1")]
    partition: Annotated[int, between(0, "partitions - 1")]


@record
class Attempt:
    """One execution of a task. Each lost worker begins a round, in which numbers start at 0."""

    task: Task
    worker: Node
    round: Annotated[int, between(0, "max_crashes")]
    number: Annotated[int, between(0, "max_backups")]


@record
class Split:
    """A mapped split of the input. If the map is not deterministic, the execution matters."""

    task: Task
    execution: Attempt | None


@record
class File:
    """The output of an attempt."""

    writer: Attempt
    data: Annotated[frozenset[Split], at_most("sources * partitions * (max_crashes + 1)")]


@record
class Run:
    """Master to worker: compute a task from the outputs of these attempts."""

    attempt: Attempt
    inputs: Annotated[frozenset[Attempt], at_most("sources * partitions")]

    def route(self) -> tuple[None, Node]:
        """The ends of its arrow in a diagram."""
        return None, self.attempt.worker


@record
class Finished:
    """Worker to master: the output is in a private file."""

    attempt: Attempt


@record
class FetchFailed:
    """Worker to master: an input was on a worker that is dead."""

    attempt: Attempt
    source: Node

    def route(self) -> tuple[Node, None]:
        """The ends of its arrow in a diagram: `source` is not the sender."""
        return self.attempt.worker, None


@record
class Commit:
    """Master to worker: give the private file its final name."""

    attempt: Attempt

    def route(self) -> tuple[None, Node]:
        """The ends of its arrow in a diagram."""
        return None, self.attempt.worker


@record
class Committed:
    """Worker to master: the file has its final name."""

    attempt: Attempt


Message = Run | Finished | FetchFailed | Commit | Committed
