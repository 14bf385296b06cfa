"""Turns the errors of the optional runtime into those that callers expect."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

from quorate.runtime.node.config import ConfigError
from quorate.support.errors import UsageError

_EXTRA = ("grpc", "httptools", "msgspec", "prometheus_client", "uvloop")


@contextmanager
def needing_the_runtime(extra: str = "serve") -> Iterator[None]:
    """Turn a wrong configuration, and the lack of the extra, into UsageError."""
    try:
        yield
    except ConfigError as error:
        raise UsageError(str(error)) from None
    except ModuleNotFoundError as error:
        if error.name not in _EXTRA:
            raise
        advice = f"pip install 'quorate-protocol-checker[{extra}]'"
        raise UsageError(f"running nodes needs {error.name}: {advice}") from None
