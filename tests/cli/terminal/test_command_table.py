"""Each command is declared in its own module, which is loaded on demand."""

from __future__ import annotations

import re

import pytest

from quorate.cli import manual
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
    translate,
    validate,
)
from quorate.cli.commands.table import COMMANDS, load_command
from quorate.cli.tlc import command as tlc
from quorate.tests.cli.conftest import Quorate

MODULES = (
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
    manual,
    measure,
    mutate,
    replay,
    report,
    resolve,
    review,
    serve,
    stress,
    tlc,
    translate,
    validate,
)


@pytest.mark.slow
def test_every_command_has_its_own_help(quorate: Quorate) -> None:
    modules = {module.__name__.rpartition(".")[2]: module for module in MODULES}
    for name, command in COMMANDS.items():
        own = " ".join(quorate(name, "-h").out.split())
        assert modules.pop(command.module.rpartition(".")[2]).command.__doc__ in own
        assert ("--watch" in own) == command.watches
        assert all(option.help for option in load_command(name).params)
    assert not modules


def test_the_help_is_one_screen(quorate: Quorate) -> None:
    text = quorate("--help").out
    assert len(text.splitlines()) <= 24
    assert max(map(len, text.splitlines())) <= 80
    for name, command in COMMANDS.items():
        assert re.search(rf"  {name}  +{re.escape(command.summary)}", text)
    assert re.search(r"Exit status: 0 .* 1 .* 2 .*\n3 .* 4 ", text)
