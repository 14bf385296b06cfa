"""The `quorate` command. Options and exit statuses are a contract: scripts depend on them."""

from __future__ import annotations

import functools
import importlib
import io
from typing import Annotated, Any

import typer
from typer.core import TyperCommand, TyperGroup

from ...language.version import VERSION
from ..terminal.status import Status, outcome, prepare_process, quit_with, say

_COMMANDS = {
    "init": ("init", "Write a small project."),
    "list": ("listing", "List the models, or describe one."),
    "check": ("check", "Check the properties of a model."),
    "infer": ("infer", "Find invariants that make a property inductive."),
    "conform": ("conform", "Test an implementation against a model's state graph."),
    "interleave": ("interleave", "Find races in asyncio code by trying many schedules."),
    "mutate": ("mutate", "Run mutation tests on a spec or an implementation."),
    "review": ("review", "Find empty claims, and parts of a spec that no instance uses."),
    "ci": ("ci", "Check everything in a project's manifests."),
    "replay": ("replay", "Replay traces on a spec and an implementation."),
    "validate": ("validate", "Validate an implementation's log against a spec."),
    "histories": ("histories", "Check that clients' histories are linearizable."),
    "serve": ("serve", "Run one node of a protocol."),
    "cluster": ("cluster", "Run a cluster of nodes on this machine."),
    "resolve": ("resolve", "Finish the database transactions that a crash left in doubt."),
    "stress": ("stress", "Run a system as real processes under faults."),
    "measure": ("measure", "Compute availability, times and costs from rates."),
    "report": ("report", "Write an HTML report."),
    "explore": ("explore", "Step through a model or a trace in a browser."),
    "bisect": ("bisect", "Find the package versions that have a bug."),
    "export": ("export", "Export a model to TLA+, or a trace to another format."),
    "import": ("importing", "Import a trace from Apalache, Quint or TLC."),
}
"""The module and summary of each command. The module's function `command` declares the options."""

_HELP = {"help_option_names": ["-h", "--help"]}


@functools.cache
def load_command(name: str) -> Any:
    """Import a command's module and build its parser."""
    single = typer.Typer(add_completion=False, rich_markup_mode=None)
    module = importlib.import_module(f".{_COMMANDS[name][0]}", __package__)
    epilog = getattr(module, "EPILOG", None)
    single.command(name, epilog=epilog, context_settings=_HELP)(module.command)
    return typer.main.get_command(single)


class _LazyGroup(TyperGroup):
    """Lists all commands, but imports only the one that runs."""

    def __init__(self, **options: Any) -> None:
        super().__init__(**options)
        for name, (_, summary) in _COMMANDS.items():
            self.add_command(TyperCommand(name, help=summary))

    def resolve_command(self, ctx: Any, args: list[str]) -> tuple[str | None, Any, list[str]]:
        name, _, rest = super().resolve_command(ctx, args)
        return name, name and load_command(name), rest


app = typer.Typer(
    cls=_LazyGroup,
    add_completion=False,
    no_args_is_help=True,
    pretty_exceptions_enable=False,
    rich_markup_mode=None,
    context_settings=_HELP,
    help="Check distributed protocols, and the code that implements them, from one spec.",
    epilog="Exit status: 0 as expected, 1 violated or diverged, 2 usage or spec error, "
    "3 inconclusive, 4 internal error.",
)


def _version(wanted: bool) -> None:
    if wanted:
        typer.echo(VERSION)
        raise typer.Exit


@app.callback()
def _common(
    version: Annotated[
        bool, typer.Option("--version", callback=_version, is_eager=True, help="Show the version.")
    ] = False,
) -> None:
    pass


_MISUSE: Any = typer.BadParameter.__base__
"""Click's UsageError: versions of Typer have it in different places."""


def run() -> None:
    """Run the command in `sys.argv` and exit with its status."""
    prepare_process()

    def command() -> Status:
        try:
            status = app(prog_name="quorate", standalone_mode=False)
        except _MISUSE as error:  # it quotes user input, which `say` escapes
            told = io.StringIO()
            error.show(told)
            say(told.getvalue())
            return Status.USAGE
        if status:
            raise KeyboardInterrupt  # all that Typer returns a status for
        return Status.HOLDS

    quit_with(outcome(command))
