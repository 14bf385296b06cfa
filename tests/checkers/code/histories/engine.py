"""The engine's own verdict, for histories so small that `check_history` finds them empty."""

from quorate.checkers.code.histories import Recorder
from quorate.checkers.code.histories.check import judge_history, model_of
from quorate.checkers.code.histories.limits import HistoryBudget


def check_history(history, model=None, *, initial=None, time_limit=None, max_memory=None, **more):
    source = history.events if isinstance(history, Recorder) else history
    budget = HistoryBudget(time_limit, max_memory)
    return judge_history(source, model_of(model, initial), budget, **more)
