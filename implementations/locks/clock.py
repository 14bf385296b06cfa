"""The check of `Clock` events."""

from quorate.runtime.contract import LocalError


def advanced(before: int, now: int) -> int:
    """The new time. Raises LocalError if the clock went back, which would stretch leases."""
    if now < before:
        raise LocalError(f"the clock went back from {before} to {now}")
    return now
