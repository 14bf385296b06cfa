"""Each command is declared in its own module, which is loaded on demand."""

from __future__ import annotations

import re

from quorate.cli.commands import (
    bisect,
    check,
    ci,
    cluster,
    conform,
    explore,
    export,
    histories,
    importing,
    infer,
    init,
    interleave,
    listing,
    measure,
    mutate,
    replay,
    report,
    resolve,
    review,
    serve,
    stress,
    validate,
)
from quorate.cli.commands.table import load_command
from quorate.tests.cli.conftest import Quorate

MODULES = (
    init,
    listing,
    check,
    infer,
    conform,
    interleave,
    mutate,
    review,
    ci,
    replay,
    validate,
    histories,
    serve,
    cluster,
    resolve,
    stress,
    measure,
    report,
    explore,
    bisect,
    export,
    importing,
)


def test_every_listed_command_has_its_own_help(quorate: Quorate) -> None:
    listed = re.findall(r"^  ([a-z]+)  +(.*)", quorate("--help").out, re.MULTILINE)
    for (name, summary), module in zip(listed, MODULES, strict=True):
        assert not summary.endswith("...")
        assert module.command.__doc__ in " ".join(quorate(name, "-h").out.split())
        assert all(option.help for option in load_command(name).params)
