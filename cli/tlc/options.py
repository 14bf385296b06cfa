"""Reads TLC's arguments. Each is followed, is known to leave the verdict alone, or is refused.

These flags need a remark:

- `-workers` speeds up only compiled code. As in TLC, `num=` of `-simulate` counts the runs of each
  worker.
- `-continue` shows every state and step that breaks an invariant or an action property. As in TLC,
  these leave the status at 0. Random runs also go on after a deadlock, but not after a violation in
  an initial state.
- `-coverage` counts no expressions.
- `-dump` leaves out the states outside a constraint.
- `-dumpTrace json` writes no counterexample that `-continue` has gone past.
- `-nowarning` does not hide the warnings about Java overrides or an incomplete verdict.
- `-Dtlc2.TLC.stopAfter` ends the search with a warning and the status 0. If that leaves an initial
  state, a temporal formula, a postcondition or a `_POSSIBLE` unchecked, the status is 255.
- `-debugger nosuspend`, with which VS Code starts its smoke test, runs without a debugger.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from quorate.support.errors import UsageError

_HARMLESS = (
    *("-modelcheck", "-cleanup", "-gzip", "-terse", "-debug", "-view"),
    *("-noGenerateSpecTE", "-noTE", "-noGenerateSpecTEBin", "-noTEBin"),
)
_HARMLESS_WITH_VALUE = "-teSpecOutDir", "-suppressMessages"
_HARMLESS_WITH_NUMBER = "-checkpoint", "-fp", "-fpbits", "-fpmem", "-aril", "-maxSetSize"
_IN_ANY_CASE = {
    name.lower(): name
    for name in ("-dumpTrace", "-loadTrace", "-postCondition", "-noTE", "-noTEBin")
}
_REFUSED = {
    "-recover": "TLC's checkpoints cannot be read; see --checkpoint of `quorate check`",
    "-loadTrace": "`quorate import` reads a trace of TLC, and `quorate replay` follows it",
    "-debugger": "`quorate explore` steps through a spec",
    "-dfid": "the search is breadth first; see --max-depth of `quorate check`",
    "-messagesAsErrors": "Quorate's warnings do not have TLC's numbers",
}
_TRACE_FORMATS = "json", "tla", "tlc", "tlcplain", "tlctespec", "tlcaction", "dot"
_DOT_OPTIONS = "dot", "colorize", "actionlabels", "snapshot", "strict", "stuttering", "constrained"


@dataclass
class TlcOptions:
    """The meaning of a command line. `notes` say what is accepted, but has no effect."""

    module: str = ""
    config: str = ""
    deadlock: bool | None = None
    workers: int | None = 1
    simulates: bool = False
    runs: int | None = None
    run_files: str = ""
    depth: int = 100
    seed: int | None = None
    time_limit: int | None = None
    keeps_going: bool = False
    coverage: bool = False
    dump: Path | None = None
    metadir: str = "states"
    dot: frozenset[str] = frozenset()
    trace_files: list[tuple[str, Path]] = field(default_factory=list)
    invariants: list[str] = field(default_factory=list)
    level_limit: int | None = None
    postconditions: list[tuple[str, str]] = field(default_factory=list)
    user_file: Path | None = None
    tool: bool = False
    warns: bool = True
    only_changes: bool = False
    wants_help: bool = False
    notes: list[str] = field(default_factory=list)


def tlc_options(words: Sequence[str], properties: Mapping[str, str]) -> TlcOptions:
    """Read the arguments of TLC, and the properties of its JVM. Raises UsageError."""
    options = _Reader(words).read()
    seconds = properties.get("tlc2.TLC.stopAfter", "")
    if seconds.isdecimal() and int(seconds):
        options.time_limit = int(seconds)
    if properties.get("tlc2.tool.queue.IStateQueue", "").endswith("StateDeque"):
        options.notes.append("StateDeque has no effect: the search is breadth first")
    if options.dump:
        options.dump = Path(str(options.dump).replace("${metadir}", options.metadir))
    if options.simulates and options.dump:
        options.notes.append("-dump has no effect together with -simulate")
        options.dump = None
    if not (options.module or options.wants_help):
        raise UsageError("Missing input TLA+ module.")
    return options


class _Reader:
    def __init__(self, words: Sequence[str]) -> None:
        self._words = list(words)
        self._options = TlcOptions()
        self._flag = ""

    def read(self) -> TlcOptions:
        compound: dict[str, Callable[[], None]] = {
            "-simulate": self._simulate,
            "-generate": self._simulate,
            "-dump": self._dump,
            "-dumpTrace": self._dump_trace,
            "-postCondition": self._postcondition,
            "-generateSpecTE": self._trace_spec,
            "-workers": self._workers,
        }
        while self._words:
            word = self._words.pop(0)
            self._flag = flag = _IN_ANY_CASE.get(word.lower(), word)
            if flag == "-debugger" and self._words and "nosuspend" in self._words[0].split(","):
                self._options.notes.append(f"-debugger has no effect, nor has {self._value()}")
            elif flag in _REFUSED:
                raise UsageError(f"Quorate does not support {flag}: {_REFUSED[flag]}")
            elif flag in compound:
                compound[flag]()
            elif flag in _HARMLESS_WITH_VALUE:
                self._value()
            elif flag in _HARMLESS_WITH_NUMBER:
                self._number(kind=float)
            elif flag not in _HARMLESS:
                self._simple(flag)
        return self._options

    def _simple(self, word: str) -> None:
        options = self._options
        match word:
            case "-config":
                options.config = self._value()
            case "-metadir":
                options.metadir = self._value()
            case "-deadlock":
                options.deadlock = False
            case "-depth":
                options.depth = self._number(least=-1)
            case "-seed":
                options.seed = self._number()
            case "-continue":
                options.keeps_going = True
            case "-coverage":
                self._number(least=0)
                options.coverage = True
            case "-lncheck":
                if self._value().lower() == "off":
                    raise UsageError("Quorate does not support -lncheck off: remove the PROPERTY")
            case "-inv":
                options.invariants.append(self._value())
            case "-invlevel":
                options.level_limit = self._number(least=0)
            case "-userFile":
                options.user_file = Path(self._value())
            case "-tool":
                options.tool = True
            case "-nowarning":
                options.warns = False
            case "-difftrace":
                options.only_changes = True
            case "-h" | "-help":
                options.wants_help = True
            case _ if word.startswith("-") or not word:
                raise UsageError(f"unrecognized option: {word}")
            case _ if options.module:
                raise UsageError(f"more than one input files: {options.module} and {word}")
            case _:
                options.module = word

    def _value(self) -> str:
        if not self._words:
            raise UsageError(f"{self._flag} needs a value")
        return self._words.pop(0)

    def _number(
        self, text: str | None = None, least: int | None = None, kind: Callable[[str], float] = int
    ) -> int:
        text = self._value() if text is None else text
        try:
            number = int(kind(text))
        except (ValueError, OverflowError):
            raise UsageError(f"{self._flag} needs a number, and not {text!r}") from None
        if least is not None and number < least:
            raise UsageError(f"{self._flag} needs a number of at least {least}, and not {text}")
        return number

    def _workers(self) -> None:
        text = self._value()
        is_auto = text.strip().lower() == "auto"
        self._options.workers = None if is_auto else self._number(text, least=1)

    def _simulate(self) -> None:
        options = self._options
        options.simulates = True
        if not (self._words and self._words[0].startswith(("num=", "file=", "stats=", "sched="))):
            return
        for setting in self._value().split(","):
            name, _, value = setting.partition("=")
            if name == "num":
                options.runs = self._number(value, least=1)
            elif name == "file":
                options.run_files = value
            elif name in ("stats", "sched"):
                options.notes.append(f"{setting} of {self._flag} has no effect")
            else:
                raise UsageError(f"{self._flag} has no setting {setting!r}")
        if options.run_files and options.runs is None:
            raise UsageError(f"file= of {self._flag} needs num=")

    def _dump(self) -> None:
        options = self._options
        name = self._value()
        if name.startswith("class,"):
            raise UsageError("Quorate does not support -dump class: it runs no Java")
        suffix = ".dump"
        if name.partition(",")[0] == "dot" and self._words:
            options.dot = frozenset(name.lower().split(","))
            if unknown := sorted(options.dot.difference(_DOT_OPTIONS)):
                raise UsageError(f"-dump dot has no setting {unknown[0]!r}")
            if "constrained" in options.dot:
                options.notes.append("-dump dot leaves out the states outside the constraints")
            name = self._value()
            suffix = ".dot"
        options.dump = Path(name.removesuffix(suffix) + suffix)

    def _dump_trace(self) -> None:
        form = self._value().lower()
        if form not in _TRACE_FORMATS:
            raise UsageError(f"-dumpTrace has no format {form!r}")
        self._options.trace_files.append((form, Path(self._value())))

    def _postcondition(self) -> None:
        text = self._value()
        module, _, name = text.partition("!")
        if not (module.isidentifier() and name.isidentifier()):
            raise UsageError(f"-postCondition needs Module!Operator, and not {text!r}")
        self._options.postconditions.append((module, name))

    def _trace_spec(self) -> None:
        if self._words[:1] == ["nomonolith"]:
            self._value()
        self._options.notes.append("-generateSpecTE has no effect: no spec of a trace is written")
