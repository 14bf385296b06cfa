"""Judges the states that free nodes report by the claims of a spec.

A node is down from its crash until its first report after the restart, and its `volatile` variables
have their declared values meanwhile. A first report need not be an initial state.

A claim does not pass if it has met an unknown value, has raised an exception, or reads nothing that
the nodes report. Nor does it if a variable has only had names that the spec lacks, such as
`"StateLeader"`. The result names such a claim as not judged, as it does refinements and liveness.
"""

from quorate.language.observable.reported import as_argument, fresh_member

from .monitor import ClaimMonitor

__all__ = ["ClaimMonitor", "as_argument", "fresh_member"]
