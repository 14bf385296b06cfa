"""Chooses between the dependency graph and the search for a linearization."""

from __future__ import annotations

from bisect import bisect_left
from contextlib import suppress
from dataclasses import replace

from .....support.errors import UsageError
from .....support.limits import LimitReached
from ....result import Verdict
from ..history import History, before
from ..limits import HistoryBudget
from ..models import MODELS, KeyValueModel, SequentialModel
from .check import IsolationCheck
from .levels import IsolationLevel, level_named
from .result import IsolationResult
from .transactions import NoDependencyGraph

TRANSACTIONS = ("transactions", "list-append", "rw-register")
"""The names of the model that a history has if none is given. The last two are Elle's."""

_PREFIX_EVENTS = 20_000


class TransactionModel(KeyValueModel):
    """Keys and values, of which a history has transactions."""

    def __init__(self) -> None:
        super().__init__(TRANSACTIONS[0], MODELS["key-value"].signatures)


def level_for(
    model: SequentialModel, isolation: str | None, *, is_plain: bool
) -> IsolationLevel | None:
    """The level at which transactions would be judged; None if the model or options rule that out.

    `is_plain` is False with `--sequential` or `--independent`. Raises UsageError.
    """
    is_possible = isinstance(model, KeyValueModel) and is_plain
    if isolation is None:
        return IsolationLevel.STRICT_SERIALIZABLE if is_possible else None
    if not is_plain:
        raise UsageError("--isolation goes with neither --sequential nor --independent")
    if not is_possible:
        raise UsageError(f"--isolation is for transactions, not for the model {model.name}")
    return level_named(isolation)


def judge_transactions(
    history: History,
    model: SequentialModel,
    level: IsolationLevel,
    budget: HistoryBudget,
    *,
    is_asked: bool,
) -> IsolationResult | None:
    """The verdict of the graph. Raises UsageError.

    Unless the level was asked for, it is None where the search may know better.
    """
    has_model = not isinstance(model, TransactionModel)
    if not is_asked and not any(one.f == "txn" for one in history.operations):
        if has_model:
            return None
        choices = f"{', '.join(MODELS)}, or a spec"
        raise UsageError(f"{history.name} has no transactions, so it needs --model ({choices})")
    name = model.name if has_model and not is_asked else ""
    asked = IsolationResult(history, name, Verdict.INCONCLUSIVE, level=level)
    try:
        found = IsolationCheck(history.operations, model.initial, budget).result(asked)
    except NoDependencyGraph as error:
        if is_asked:
            raise history.error_at(error.at, str(error)) from None
        return None
    if found.verdict is Verdict.INCONCLUSIVE and not is_asked and not budget.is_over:
        return None
    return _with_prefix(found, model, budget) if name else found


def _with_prefix(
    found: IsolationResult, model: SequentialModel, budget: HistoryBudget
) -> IsolationResult:
    """Add the longest linearizable prefix, unless the history is long."""
    history, size = found.history, len(found.history.lines)

    def is_wrong(last: int) -> bool:
        operations = before(history.operations, last + 1, budget)
        verdict = IsolationCheck(operations, model.initial, budget).result(found).verdict
        if verdict is Verdict.INCONCLUSIVE:
            raise LimitReached("a prefix is not decided")
        return verdict is Verdict.VIOLATED

    if found:
        return replace(found, right=size)
    if found.verdict is Verdict.VIOLATED and size <= _PREFIX_EVENTS:
        with suppress(LimitReached, NoDependencyGraph):
            wrong = bisect_left(range(size), True, key=is_wrong)
            return replace(found, right=wrong, wrong=wrong)
    return found
