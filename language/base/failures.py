"""Exceptions by which a running spec abandons a step."""

UNFOLLOWED = "a changed collection"
"""The subject of the trap for an `UnfollowedChange`."""
UNFOLLOWED_WORDS = "while a loop waits, which cannot be followed through this iterator"
WHY_UNFOLLOWED = f"a collection has changed {UNFOLLOWED_WORDS}; loop over a copy, `list(...)`"


class ActionDisabled(Exception):
    """A `require` was False: the action is not enabled. Never leaves the engine."""


class BeyondBound(ActionDisabled):
    """A `within` was False: the step is beyond a bound of the model."""


class UnfollowedChange(Exception):
    """A collection has changed under an iterator whose position the translation does not keep."""
