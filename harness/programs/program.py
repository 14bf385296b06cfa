"""A program as code under test: either a system of nodes, or a step-by-step adapter."""

from __future__ import annotations

import os
import shlex
import sys
import weakref
from collections.abc import Collection, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager
from dataclasses import replace
from pathlib import Path
from typing import Self, cast

from quorate.language.base.attributes import replaced
from quorate.language.ir.nodes import SpecIR
from quorate.language.semantics import Semantics
from quorate.support.errors import UsageError
from quorate.support.files import from_here
from quorate.support.omissions import Omission, OmissionKind
from quorate.support.results import TestedCode
from quorate.support.suggestions import brief, unknown
from quorate.traces.trace import Setting

from ..event_loop.resources import COSTLY
from ..lockstep.external import ExternalAdapter
from ..lockstep.steps import BY_ENVIRONMENT
from ..nodes.events import ClusterSetup, NodeSystem
from .channel import Channel, ProgramError
from .clock import ProgramTimers
from .cluster import ProgramCluster
from .error_output import quoted_lines
from .folders import CrashedFolders
from .launcher import BUILD_SECONDS, Command, Launcher, without_nulls
from .session import ProgramSession
from .values import json_values

CommandLine = str | Sequence[str | os.PathLike[str]]


class Program(NodeSystem, ExternalAdapter):
    """A program in any language that speaks Quorate's protocol of JSON lines.

    Its first answer says if it has nodes or is a step-by-step adapter. `build` runs once before the
    first start. Both commands run in `cwd` without a shell, with `env` added to the environment.
    `options` override those that the program gives. A command that `is_test` is a test runner,
    whose start may take as long as a build.
    """

    has_files = True

    def __init__(
        self,
        command: CommandLine,
        *,
        cwd: str | os.PathLike[str] | None = None,
        env: Mapping[str, str] | None = None,
        build: CommandLine | None = None,
        options: Mapping[str, object] | None = None,
        is_test: bool = False,
    ) -> None:
        folder = Path(cwd or ".").absolute()
        variables = dict(env or {})
        builder = Command(_words(build), folder, variables) if build else None
        runner = Command(_words(command), folder, variables)
        self._launcher = Launcher(runner, builder, is_test=is_test)
        self._builds_itself = bool(build) or is_test
        self._options = dict(options or {})
        self._cluster: ProgramCluster | None = None
        self._records_paths = False
        self._timers = ProgramTimers()
        weakref.finalize(self, self._launcher.close)

    def __repr__(self) -> str:
        return f"Program({list(self._launcher.command.words)})"

    def __getstate__(self) -> dict[str, object]:
        return vars(self) | {"_cluster": None}

    def __setstate__(self, state: dict[str, object]) -> None:
        vars(self).update(state)
        weakref.finalize(self, self._launcher.close)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def named_files(self) -> list[str]:
        """The files that the command names."""
        command = self._launcher.command
        paths = (os.path.normpath(command.cwd / word) for word in command.words)
        return [path for path in paths if os.path.isfile(path) and path != sys.executable]

    def tested_code(self) -> TestedCode:
        """The same files for a result."""
        files = sorted(set(map(from_here, self.named_files())))
        return TestedCode(tuple(files), tuple(self._outdated()))

    def _outdated(self) -> Iterator[Omission]:
        """A doubt for each binary that is older than a source, unless Quorate has it built."""
        for binary in () if self._builds_itself else self.named_files():
            if source := self._launcher.sources.newer_than(binary):
                text = f"{from_here(binary)} is older than {from_here(source)}"
                remedy = "build it again, or give the manifest a `build` command"
                yield replace(OmissionKind.OTHER_MODULE.of(text), own_remedy=remedy)

    def has_nodes(self) -> bool:
        """False for a step-by-step adapter. The program is built and started to find out."""
        return bool(self._launcher.greeting()["mode"] == "nodes")

    def options(self) -> Mapping[str, object]:
        """See `NodeSystem`."""
        return without_nulls(self._launcher.greeting().get("options") or {}) | self._options

    def open(self, setup: ClusterSetup) -> ProgramCluster:
        """See `NodeSystem`."""
        if not self.has_nodes():
            raise UsageError(f"`{self._launcher.command}` is a step-by-step adapter, without nodes")
        self._cluster = ProgramCluster(self._launcher, setup)
        return self._cluster

    def file_omissions(self, *, power_loss: bool) -> list[Omission]:
        """See `NodeSystem`."""
        found = list(self._launcher.file_doubts)
        if self._launcher.has_files:
            found += filter(None, [self._launcher.unwatchable])
            order = OmissionKind.OUT_OF_SCOPE.of("the order of syncs and sends within one event")
            found.append(order if power_loss else OmissionKind.NO_POWER_LOSS.of())
        return found

    def explained(self, error: UsageError) -> UsageError:
        """See `NodeSystem`."""
        if self._cluster is None or isinstance(error, ProgramError):
            return error
        return self._cluster.channel.fault(f"has given a wrong answer: {quoted_lines(str(error))}")

    @property
    def trusted(self) -> Collection[str]:
        """See `TrustingAdapter`."""
        return cast(Collection[str], self.options().get("trusted", ()))

    @property
    def concurrent(self) -> bool:
        """See `ConcurrentAdapter`. Only such a program can overlap any steps."""
        return bool(self.options().get("concurrent"))

    @property
    def power_loss(self) -> bool:
        """See `PowerLossAdapter`."""
        return bool(self.options().get("power_loss", True))

    @property
    def zeros(self) -> bool:
        """See `ZerosAdapter`."""
        return bool(self.options().get("zeros"))

    @property
    def has_clock(self) -> bool:
        """See `ExternalAdapter`."""
        return bool(self.options().get("clock"))

    def _in_background(self) -> tuple[str, ...]:
        """See `background_actions`."""
        return tuple(cast(Sequence[str], self.options().get("background", ())))

    @property
    def message_variables(self) -> Sequence[str] | None:
        """See `NamesNetwork`."""
        return cast("Sequence[str] | None", self.options().get("message_variables"))

    def start(
        self,
        parameters: Mapping[str, Setting],
        flaws: tuple[str, ...],
        semantics: Semantics | None = None,
        seconds: float | None = None,
    ) -> ProgramSession:
        """See `ExternalAdapter`."""
        self._require_steps()
        COSTLY.note()
        channel = self._launcher.take_if_possible(watched=self._records_paths)
        session = self._session(channel, semantics, seconds, follows_files=False)
        session.start(parameters, flaws)
        return session

    def new_session(
        self, semantics: Semantics | None, seconds: float | None, *, watched: bool
    ) -> ProgramSession:
        """A session that has yet to start. One whose files are `watched` may raise Unwatchable."""
        self._require_steps()
        channel = self._launcher.take(watched=watched)
        return self._session(channel, semantics, seconds, follows_files=watched)

    def _require_steps(self) -> None:
        command = self._launcher.command
        if self.has_nodes():
            raise UsageError(f"`{command}` has nodes, and takes no steps of a spec")
        if self._in_background() and not self.has_clock:
            raise UsageError(f"`{command}` has actions in the `background`, but no option `clock`")

    def _session(
        self,
        channel: Channel,
        semantics: Semantics | None,
        seconds: float | None,
        *,
        follows_files: bool,
    ) -> ProgramSession:
        values = json_values(semantics, plain=bool(self.options().get("plain")))
        session = ProgramSession(
            self._launcher, channel, values, self._timers, seconds, follows_files=follows_files
        )
        session.with_states = cast("Sequence[str] | None", self.options().get("with_states"))
        session.has_clock = self.has_clock
        session.background = self._in_background()
        for action in session.background:
            self._timers.is_seen.setdefault(action, False)
        return session

    def require_actions(self, ir: SpecIR) -> None:
        """See `ExternalAdapter`."""
        require_own_actions(self._in_background(), ir)
        self.folders.require_crashes(ir)

    @property
    def folders(self) -> CrashedFolders:
        """The folders that each crash strikes."""
        return CrashedFolders(cast(Mapping[str, str], self._options.get("folders", {})))

    def recording_paths(self) -> AbstractContextManager[None]:
        """See `ExternalAdapter`."""
        return replaced(self, "_records_paths", True)

    def longest_call(self, seconds: float) -> float:
        """See `ExternalAdapter`. A call may start a process, which takes longest."""
        return BUILD_SECONDS + 2 * self._launcher.answer_seconds(seconds)

    def close(self) -> None:
        """End the program's processes. The next use starts it again."""
        self._launcher.close()


def require_own_actions(background: Collection[str], ir: SpecIR) -> None:
    """Raise UsageError for a name that is no action which code could take by itself."""
    own = [action.name for action in ir.actions if action.kind not in BY_ENVIRONMENT]
    for name in background:
        if name not in own:
            raise UsageError(f"background: {unknown('action of the code', name, own)}")


def _words(command: CommandLine) -> tuple[str, ...]:
    try:
        given = shlex.split(command) if isinstance(command, str) else command
        words = tuple(os.fspath(word) for word in given)
    except (TypeError, ValueError):
        words = ()
    if not words or any("\0" in word for word in words):
        example = '["node", "raft.js"]'
        raise UsageError(f"{brief(repr(command))} is not a command: give words such as {example}")
    return words
