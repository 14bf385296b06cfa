"""The stage `crashes`: faults inside a step.

`search` has `trials` crash a host, or cancel a request, at one of the points of a step. `declared`
finds those points if the adapter declares its hosts. `lost_answers` breaks a connection after a
commit.
"""
