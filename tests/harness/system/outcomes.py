"""Shorthands for the result of a campaign."""

from quorate.checkers.code.conformance import ConformanceVerdict


def reason(result):
    """The reason for the first divergence; empty if the code conforms."""
    if result.agreement is ConformanceVerdict.CONFORMS:
        return ""
    return result.divergences[0].reason if result.divergences else str(result)


def varied(adapter, **attributes):
    """An adapter with other attributes, such as the class of its code."""
    return type(adapter.__name__, (adapter,), {"__module__": adapter.__module__, **attributes})
