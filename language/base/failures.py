"""Exceptions by which a running spec abandons a step."""


class ActionDisabled(Exception):
    """A `require` was False: the action is not enabled. Never leaves the engine."""


class BeyondBound(ActionDisabled):
    """A `within` was False: the step is beyond a bound of the model."""
