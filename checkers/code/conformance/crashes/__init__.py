"""The stage `crashes`: faults inside a step.

`search` has `trials` crash a host, or cancel a request, at one of the points of a step. `declared`
finds those points if the adapter declares its hosts. `lost_answers` breaks a connection after a
commit.

A step is interrupted where the spec lets its node crash. The spec's crash and restart follow, and
the state must then look as if the step had happened wholly or not at all. Only a message that was
not yet sent, or that the node was handling, may be lost.

A crash can come at both ends of an `await`, before a line of a thread, before a change or a sync of
a file, before a commit to SQLite, and around a request to a server or a call of another host. Where
the code does not wait, the crash is an exception, so `finally` and `except` blocks do run. If such
a block changes a variable on which the verdict depends, the crash is not judged.
"""
