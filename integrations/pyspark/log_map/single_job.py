"""Reads the log of an application with one job, line by line, as steps of `batch-spark`."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

_ENDS = {"Success": "task_succeeded", "TaskCommitDenied": "commit_denied"}


def _worker(holder: Mapping[str, Any]) -> str:
    return f"worker{int(holder['Executor ID']) + 1}"


def _of_task(event: str, line: Mapping[str, Any], **more: str) -> dict[str, Any]:
    info = line["Task Info"]
    task = {"stage": line["Stage ID"], "partition": info["Partition ID"]}
    return {"event": event, "node": _worker(info), "parameters": {"task": task, **more}}


def _ended(line: Mapping[str, Any]) -> dict[str, Any]:
    match line["Task End Reason"]:
        case {"Reason": "ExecutorLostFailure"} | {"Reason": "Resubmitted"}:
            return {"event": "executor_lost", "node": _worker(line["Task Info"])}
        case {"Reason": "FetchFailed", "Block Manager Address": dict(source)}:
            return _of_task("fetch_failed", line, source=_worker(source))
        case {"Reason": "FetchFailed"}:
            return _of_task("location_missing", line)
        case {"Reason": reason} if reason in _ENDS:
            return _of_task(_ENDS[reason], line)
    raise ValueError(f"the spec has no task that ends with {line['Task End Reason']['Reason']}")


def read(line: Mapping[str, Any]) -> dict[str, Any] | None:
    """A line in the words of the spec, or None if it is not about scheduling."""
    try:
        match line["Event"]:
            case "SparkListenerTaskStart":
                return _of_task("task_started", line)
            case "SparkListenerTaskEnd":
                return _ended(line)
            case "SparkListenerExecutorRemoved":
                return {"event": "executor_lost", "node": _worker(line)}
            case "SparkListenerJobEnd" if line["Job Result"]["Result"] == "JobSucceeded":
                return {"event": "job_succeeded"}
    except (KeyError, TypeError) as error:
        raise ValueError(f"not an event of Spark: {error}") from error
    return None
