"""Exceptions by which a running spec abandons a step."""


class Disabled(Exception):
    """A `require` was False: the action is not enabled. Never leaves the engine."""


class LeftOut(Disabled):
    """A `within` was False: the step is beyond a bound of the model."""
