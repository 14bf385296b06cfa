"""Exceptions by which a running spec abandons a step."""

UNFOLLOWED = "a changed collection"
"""The subject of the trap for an `UnfollowedChange`."""
WHY_UNFOLLOWED = (
    "a collection has changed while a loop waits, which cannot be followed through this iterator; "
    "loop over the collection itself, or over a copy with `list(...)`"
)


class ActionDisabled(Exception):
    """A `require` was False: the action is not enabled. Never leaves the engine."""


class BeyondBound(ActionDisabled):
    """A `within` was False: the step is beyond a bound of the model."""


class UnfollowedChange(Exception):
    """A collection has changed under an iterator whose position the translation does not keep."""
