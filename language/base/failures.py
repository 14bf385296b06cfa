"""Exceptions by which a running spec abandons a step."""

UNFOLLOWED = "a changed collection"
"""The subject of the trap for an `UnfollowedChange`."""
UNFOLLOWED_WORDS = "which cannot be followed"
WHY_UNFOLLOWED = (
    f"a collection has changed while a loop waits, {UNFOLLOWED_WORDS} through this iterator; "
    "loop over a copy, `list(...)`"
)
UNDECLARED = "an object of another class"
"""The subject of the trap for an `UndeclaredClass`."""
WHY_UNDECLARED = (
    f"a process waits in a loop or a method of an object, {UNFOLLOWED_WORDS} since that differs "
    "from its declared class; declare its own class, or a base of all that it may have"
)


class ActionDisabled(Exception):
    """A `require` was False: the action is not enabled. Never leaves the engine."""


class BeyondBound(ActionDisabled):
    """A `within` was False: the step is beyond a bound of the model."""


class UnfollowedChange(Exception):
    """A collection has changed under an iterator whose position the translation does not keep."""


class UndeclaredClass(Exception):
    """An object does not behave as the class for which a process was translated."""


UNFOLLOWED_TRAPS: dict[object, tuple[str, str]] = {
    UnfollowedChange: (UNFOLLOWED, WHY_UNFOLLOWED),
    UndeclaredClass: (UNDECLARED, WHY_UNDECLARED),
}
"""The subject and the explanation of the trap for each limit of the translation of processes."""
