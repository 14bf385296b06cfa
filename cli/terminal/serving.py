"""The options and errors that `serve` and `cluster` share."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from typing import Annotated

import typer

from ...runtime.node.config import ConfigError
from ...support.errors import UsageError
from .options import seconds_option, text_option

_EXTRA = ("grpc", "httptools", "msgspec", "prometheus_client", "uvloop")
_PROTOCOL = "A built-in protocol such as raft, or a service or core as FILE.py:NAME."

ProtocolArgument = Annotated[str, typer.Argument(metavar="PROTOCOL", help=_PROTOCOL)]
SettingOption = Annotated[
    list[str] | None, text_option("NAME=VALUE", "Set a limit or a protocol's option.", "--set")
]
TimeoutOption = Annotated[
    float, seconds_option("Scale of all timers; Raft's shortest election timeout.")
]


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
