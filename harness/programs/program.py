"""A program as code under test: either a system of nodes, or a step-by-step adapter."""

from __future__ import annotations

import os
import shlex
import sys
import weakref
from collections.abc import Mapping, Sequence
from functools import lru_cache
from pathlib import Path
from typing import Self, cast

from quorate.language.semantics import Semantics, is_untyped
from quorate.support.errors import UsageError
from quorate.support.suggestions import brief
from quorate.traces.trace import Setting

from ..lockstep.external import ExternalAdapter
from ..nodes.events import ClusterSetup, NodeSystem
from .channel import ProgramError
from .cluster import ProgramCluster
from .error_output import quoted_lines
from .launcher import HELLO_SECONDS, Command, Launcher, without_nulls
from .session import ProgramSession
from .values import JsonValues, UntypedJsonValues

CommandLine = str | Sequence[str | os.PathLike[str]]

_values_of = lru_cache(maxsize=8)(JsonValues)


class Program(NodeSystem, ExternalAdapter):
    """A program in any language that speaks Quorate's protocol of JSON lines.

    Its first answer says if it has nodes or is a step-by-step adapter. `build` runs once before the
    first start. Both commands run in `cwd` without a shell, with `env` added to the environment.
    `options` override those that the program gives.
    """

    def __init__(
        self,
        command: CommandLine,
        *,
        cwd: str | os.PathLike[str] | None = None,
        env: Mapping[str, str] | None = None,
        build: CommandLine | None = None,
        options: Mapping[str, object] | None = None,
    ) -> None:
        folder = Path(cwd or ".").absolute()
        variables = dict(env or {})
        builder = Command(_words(build), folder, variables) if build else None
        self._launcher = Launcher(Command(_words(command), folder, variables), builder)
        self._options = dict(options or {})
        self._cluster: ProgramCluster | None = None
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

    def explained(self, error: UsageError) -> UsageError:
        """See `NodeSystem`."""
        if self._cluster is None or isinstance(error, ProgramError):
            return error
        return self._cluster.channel.fault(f"has given a wrong answer: {quoted_lines(str(error))}")

    @property
    def trusted(self) -> Sequence[str]:
        """See `TrustingAdapter`."""
        return cast(Sequence[str], self.options().get("trusted", ()))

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
        if self.has_nodes():
            raise UsageError(f"`{self._launcher.command}` has nodes, and takes no steps of a spec")
        values: JsonValues = UntypedJsonValues()
        if not is_untyped(semantics):
            values = _values_of(getattr(semantics, "machine", None))
        session = ProgramSession(self._launcher, values, seconds)
        session.start(parameters, flaws)
        return session

    def longest_call(self, seconds: float) -> float:
        """See `ExternalAdapter`. A call may start a process, and waits for up to two answers."""
        return HELLO_SECONDS + 2 * self._launcher.answer_seconds(seconds)

    def close(self) -> None:
        """End the program's processes. The next use starts it again."""
        self._launcher.close()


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
