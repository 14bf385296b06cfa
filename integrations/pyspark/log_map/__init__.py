"""Reads the event log of a Spark application as steps of `batch-spark-jobs`."""

from __future__ import annotations

from quorate.harness import LogMap

from .single_job import read
from .steps import survey

__all__ = ["log_map", "read"]

log_map = LogMap(survey=survey, unlogged=())
