"""Recognizes the exceptions by which drivers say that a connection is broken."""

from __future__ import annotations

_OF_CONNECTIONS = {
    "ConnectionError",  # Python's, and redis-py's
    "OperationalError",  # PEP 249
    "InterfaceError",
    "PendingRollbackError",  # SQLAlchemy's, for the next use of that session
}
_CONNECTION_EXCEPTION = "08"  # a class of SQLSTATE


def is_disconnect(error: BaseException | None) -> bool:
    """True for the error of a broken connection, and for one that was raised in its place.

    A failed assertion is neither, nor is an error that the server has answered with.
    """
    chain: list[BaseException] = []
    while error is not None and error not in chain:
        if isinstance(error, AssertionError) or not (chain or isinstance(error, Exception)):
            return False
        if state := getattr(error, "sqlstate", None) or getattr(error, "pgcode", None):
            return str(state).startswith(_CONNECTION_EXCEPTION)
        chain.append(error)
        error = error.__cause__ or error.__context__
    return any(kind.__name__ in _OF_CONNECTIONS for link in chain for kind in type(link).__mro__)
