"""The options that `serve` and `cluster` share."""

from __future__ import annotations

from typing import Annotated

import typer

from .options import seconds_option, text_option

_PROTOCOL = "A built-in protocol such as raft, or a service or core as FILE.py:NAME."

ProtocolArgument = Annotated[str, typer.Argument(metavar="PROTOCOL", help=_PROTOCOL)]
SettingOption = Annotated[
    list[str] | None, text_option("NAME=VALUE", "Set a limit or a protocol's option.", "--set")
]
TimeoutOption = Annotated[
    float, seconds_option("Scale of all timers; Raft's shortest election timeout.")
]
