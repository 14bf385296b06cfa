"""The termination rule, by which a backup decides from the collected states.

Bernstein, Hadzilacos and Goodman 1987, section 7.5, rules TR1 to TR4; Skeen 1981, section 5. A
site that has not voted yet counts as aborted: it aborts when it is asked.
"""

from __future__ import annotations

from enum import Enum

from .messages import SiteState


class TerminationAction(Enum):
    """The backup's next action."""

    ABORT = "abort"
    COMMIT = "commit"
    PREPARE_OTHERS = "prepare the uncertain ones, then commit"


def termination_rule(known: set[SiteState]) -> TerminationAction:
    """The ruling for the states of all sites that answered, the backup's own included."""
    if known & {SiteState.INITIAL, SiteState.ABORTED}:
        return TerminationAction.ABORT  # TR1
    if SiteState.COMMITTED in known:
        return TerminationAction.COMMIT  # TR2
    if SiteState.PREPARED not in known:
        return TerminationAction.ABORT  # TR3
    if SiteState.UNCERTAIN not in known:
        return TerminationAction.COMMIT  # TR4, with no site left to prepare
    return TerminationAction.PREPARE_OTHERS  # TR4
