"""Options that several commands share. All others are declared with their command."""

from __future__ import annotations

import functools
import inspect
import math
import re
from collections.abc import Callable
from pathlib import Path
from typing import Annotated, Any

import typer

from quorate.checkers.specs.second_opinion.budgets import confirm_seconds
from quorate.support.errors import UsageError
from quorate.support.suggestions import brief

from .detail import Verbosity, detailed


def int_option(
    text: str, least: int = 1, most: int | None = None, *names: str, metavar: str = "N"
) -> Any:
    """Declare an integer option with an allowed range."""
    return typer.Option(*names, metavar=metavar, parser=_whole(least, most), help=text)


def text_option(metavar: str, text: str, *names: str) -> Any:
    """Declare a string option; `names` replace the name of the function's parameter."""
    return typer.Option(*names, metavar=metavar, help=text)


def path_option(metavar: str, text: str) -> Any:
    """Declare an option that names a file or folder."""
    return typer.Option(metavar=metavar, parser=parse_path, help=text)


def path_argument(metavar: str, text: str) -> Any:
    """Declare an argument that names a file or folder."""
    return typer.Argument(metavar=metavar, parser=parse_path, help=text)


def output_option(text: str) -> Any:
    """Declare an option that names an output file, or `-` for stdout."""
    return typer.Option(metavar="FILE|-", parser=_target, help=text)


def parse_path(text: str) -> Path:
    """Convert an argument to a path; reject one that is blank."""
    if not text.strip() or "\0" in text:  # Path("") would be the folder we are in
        raise typer.BadParameter(f"{text!r} names no file or folder")
    return Path(text)


def _target(text: str) -> str:
    return str(parse_path(text))


def _whole(least: int, most: int | None = None) -> Callable[[str | int], int]:
    """A parser of whole numbers; what it refuses it names, with what is allowed."""

    def parse(given: str | int) -> int:
        text = str(given)  # a default comes as it is
        if re.fullmatch(r"[0-9]{1,18}", text):
            number = int(text)
            if number >= least and (most is None or number <= most):
                return number
        allowed = f"from {least}" if most is None else f"from {least} to {most}"
        raise typer.BadParameter(f"{brief(text)!r} is not a whole number {allowed}")

    return parse


def seconds_option(text: str) -> Any:
    """Declare an option that takes a number of seconds above 0."""
    return typer.Option(metavar="SECONDS", parser=_seconds, help=text)


def size_option(text: str) -> Any:
    """Declare an option that takes a number of bytes, such as 500M."""
    return typer.Option(metavar="SIZE", parser=_bytes, help=text)


def _seconds(text: str) -> float:
    try:
        number = float(text)
    except ValueError:
        number = math.nan
    if not 0 < number < math.inf:
        raise typer.BadParameter(f"{brief(text)!r} is not a number of seconds above 0")
    return number


def _bytes(text: str) -> int:
    found = re.fullmatch(r"([0-9]{1,9}(?:\.[0-9]{1,9})?) ?([KMGT])(?:I?B)?", text.upper())
    if not found or not float(found[1]):
        raise typer.BadParameter(f"{brief(text)!r} is not a size such as 500M or 2G")
    return int(float(found[1]) * 1024 ** " KMGT".index(found[2]))


def parse_confirm(text: str) -> float:
    """Convert the budget of a second opinion to seconds."""
    try:
        return confirm_seconds(text)
    except UsageError as error:
        raise typer.BadParameter(str(error)) from None


def with_plain_conversion(parameters: list[Any]) -> list[Any]:
    """Have parameters convert the usual values themselves: Typer would import Pydantic for it."""
    for one in parameters:
        if hasattr(one, "type_descriptor"):  # earlier versions of Typer do without Pydantic
            one.process_value = functools.partial(_converted, one)
    return parameters


def _converted(parameter: Any, context: Any, value: Any) -> Any:
    """The value of a parameter. Errors and unusual cases are left to Typer."""
    general = functools.partial(type(parameter).process_value, parameter)
    described = parameter.type_descriptor
    is_text = described.annotation in (str, list[str])
    parser: Any = described.parameter_info.parser or (str if is_text else None)
    many = parameter.multiple or parameter.nargs == -1
    given = list(value or ()) if many else [] if value is None else [value]
    if (given and parser is None) or (parameter.required and not given):
        return general(context, value)
    try:
        parsed = [parser(text) for text in given]
    except (typer.BadParameter, ValueError):
        return general(context, value)
    value = parsed if many else next(iter(parsed), None)
    return parameter.callback(context, parameter, value) if parameter.callback else value


def with_switches(
    command: Callable[..., None], run: Callable[..., None], **switches: Any
) -> Callable[..., None]:
    """Make `run` the function of a command that has these switches after its own options."""
    own = inspect.signature(command, eval_str=True)
    kind = inspect.Parameter.KEYWORD_ONLY
    added = (
        inspect.Parameter(name, kind, default=False, annotation=Annotated[bool, option])
        for name, option in switches.items()
    )
    signature = own.replace(parameters=[*own.parameters.values(), *added])
    run = functools.wraps(command)(run)
    run.__annotations__ = {
        name: parameter.annotation for name, parameter in signature.parameters.items()
    }
    run.__dict__["__signature__"] = signature
    return run


def with_detail(command: Callable[..., None]) -> Callable[..., None]:
    """Add `-v` and `-q` to a command, which finds them in `detail.py`."""

    def run(*, verbose: bool, quiet: bool, **given: Any) -> None:
        if verbose and quiet:
            raise typer.BadParameter("-q and -v exclude each other")
        usual = Verbosity.QUIET if quiet else Verbosity.BRIEF
        with detailed(Verbosity.FULL if verbose else usual):
            command(**given)

    more = typer.Option("--verbose", "-v", help="Print every detail, and what was not checked.")
    less = typer.Option("--quiet", "-q", help="Print one line: the verdict.")
    return with_switches(command, run, verbose=more, quiet=less)


MODEL_HELP = "A name from `quorate list`, file.py[:Class], package.module:Class or Module.tla."
AGAINST_HELP = "Implementation: a name from the manifest, module:name or exec:COMMAND."
ModelArgument = Annotated[str, typer.Argument(metavar="MODEL", help=MODEL_HELP)]
ModelOption = Annotated[str, text_option("MODEL", MODEL_HELP, "--model")]
TracedOption = Annotated[
    str | None,
    text_option("MODEL", "Default: the trace's model, if it belongs to this project.", "--model"),
]
InstanceOption = Annotated[
    str | None,
    text_option("NAME", "Instance from the manifest. Default without --set and --flaw: the first."),
]
_CFG = "Configuration of a TLA+ module. Default: the instance's, or the module's own."
CfgOption = Annotated[Path | None, path_option("FILE", _CFG)]
TracedCfgOption = Annotated[
    Path | None, path_option("FILE", "Configuration of the TLA+ module that --model names.")
]
_SET = "Set a parameter of the spec, or the size of a set of nodes."
SetOption = Annotated[
    list[str] | None,
    text_option("NAME=VALUE", _SET, "--set"),
]
FlawOption = Annotated[list[str] | None, text_option("NAME", "Switch on a known flaw.")]
_PROPERTY = "Claim to check, or `deadlock`. Default: the instance's; without a manifest, all."
PropertyOption = Annotated[list[str] | None, text_option("NAME", _PROPERTY, "--property")]
_DEADLOCK = "Look for deadlocks. Default: on with a @process; else as an instance or a .cfg says."
DeadlockOption = Annotated[bool | None, typer.Option("--deadlock/--no-deadlock", help=_DEADLOCK)]
WorkersOption = Annotated[int, int_option("Number of parallel workers.", most=64)]
_JOBS = "Number of parallel jobs. Default: the project's `workers`, or all cores."
JobsOption = Annotated[int | None, int_option(_JOBS, most=64)]
STAGES_HELP = "Stages that test code: transitions, larger, crashes, overlaps, guards. Default: all."
StagesOption = Annotated[str | None, text_option("A,B", STAGES_HELP)]
_CAMPAIGN_SEED = "Seed of the random runs, crashes and schedules on code. Default: 0."
CampaignSeedOption = Annotated[int | None, int_option(_CAMPAIGN_SEED, 0, (1 << 31) - 1)]
_FAIL_FAST = "Stop testing an implementation at its first failure."
FailFastOption = Annotated[bool, typer.Option("--fail-fast", help=_FAIL_FAST)]
_QUICK = "Test code only briefly, with a small sample of each kind of run."
QuickOption = Annotated[bool, typer.Option("--quick", help=_QUICK)]
_SOAK = "Go on with fresh runs on code: three more seeds, or until the time limit."
SoakOption = Annotated[bool, typer.Option("--soak", help=_SOAK)]
_CLUSTER = "Run on a Ray cluster: HOST:PORT of its head, `auto`, or `local` to start one."
ClusterOption = Annotated[str | None, text_option("ADDRESS", _CLUSTER)]
MaxStatesOption = Annotated[int | None, int_option("Stop as inconclusive after N states.")]
TimeLimitOption = Annotated[float | None, seconds_option("Stop as inconclusive after this time.")]
MaxMemoryOption = Annotated[int | None, size_option("Stop as inconclusive at this much memory.")]
_CONFIRM = "Seconds in which to cross-check the compiled spec. Default: QUORATE_CONFIRM, or 1."
ConfirmOption = Annotated[
    float | None, typer.Option(metavar="SECONDS|all|none", parser=parse_confirm, help=_CONFIRM)
]
TraceDirOption = Annotated[Path | None, path_option("DIR", "Folder for counterexamples.")]
JsonOption = Annotated[str | None, output_option("Write the result as one JSON object.")]
ConfigOption = Annotated[
    Path | None, path_option("FILE", "Configuration. Default: [tool.quorate] in pyproject.toml.")
]
SinceOption = Annotated[
    str | None,
    text_option("REVISION", "Show the changes since this git commit, and check its claims."),
]
_SLOW = "Also take what the manifest marks with `fast = false`."
SlowOption = Annotated[bool | None, typer.Option("--slow/--fast", help=_SLOW)]
CacheOption = Annotated[bool, typer.Option("--cache/--no-cache", help="Reuse earlier verdicts.")]
