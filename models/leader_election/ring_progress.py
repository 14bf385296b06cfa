"""Leader election on a ring under fairness."""

from __future__ import annotations

from ...language import deliver, weak_fairness
from .ring import RingLeaderElection


class RingProgress(RingLeaderElection):
    """An election in which every process starts, and every message arrives in the end."""

    numbers_are_given = weak_fairness("number_processes")
    all_start = weak_fairness("start_election", per="process")
    messages_arrive = weak_fairness(deliver)

    # The promises are in invariants/elections.py.
