"""The checkpoint and the cluster of a check, which last through all its attempts."""

from __future__ import annotations

from contextlib import ExitStack, closing
from dataclasses import dataclass, replace
from os import PathLike
from pathlib import Path

from quorate.language.instance import Instance
from quorate.support.errors import UsageError

from .attempt import ExplorerOptions
from .checkpoint_identity import saved_widths
from .store.checkpoint import Checkpoint

MOST_ACTORS = 1024


@dataclass(frozen=True)
class CheckpointClusterOptions:
    """The parameters of `explore` with these names."""

    checkpoint: str | PathLike[str] | None
    checkpoint_every: float | None
    resume: str | PathLike[str] | None
    cluster: str | None
    actors: int | None

    def opened(
        self, instance: Instance, options: ExplorerOptions, stack: ExitStack
    ) -> ExplorerOptions:
        """Options that have them, for as long as a stack is open. Raises UsageError."""
        self._validate(options)
        actors = self.actors
        if folder := self.resume or self.checkpoint:
            resume = bool(self.resume)
            checkpoint = Checkpoint(Path(folder), resume=resume, every=self.checkpoint_every)
            options = replace(options, checkpoint=stack.enter_context(closing(checkpoint)))
            options = replace(options, widths=saved_widths(instance, checkpoint))
            if checkpoint.levels:
                actors = self._as_saved(checkpoint)
        if self.cluster is None:
            return options
        from quorate.support.ray.connection import connect

        from .distributed.actors import RayShardHosts

        cluster = stack.enter_context(connect(self.cluster))
        return replace(options, team=stack.enter_context(closing(RayShardHosts(cluster, actors))))

    def _as_saved(self, checkpoint: Checkpoint) -> int:
        """States stay in their parts, so there are as many actors as before."""
        parts = int(checkpoint.summary["parts"])
        if parts != (self.actors or parts if self.cluster else 1):
            how = "leave out --actors" if self.cluster else "resume it with --cluster"
            were = "one machine" if parts == 1 else f"{parts} actors"
            raise UsageError(f"{checkpoint.folder} holds a checkpoint of {were}: {how}")
        return parts

    def _validate(self, options: ExplorerOptions) -> None:
        folders = [Path(one) for one in (self.resume, self.checkpoint) if one]
        if len(folders) == 2 and folders[0].resolve() != folders[1].resolve():
            raise UsageError("--resume goes on saving to its own folder: leave out --checkpoint")
        if self.checkpoint_every is not None and not (self.checkpoint or self.resume):
            raise UsageError("--checkpoint-every needs --checkpoint DIR")
        if self.actors is not None and not self.cluster:
            raise UsageError("--actors needs --cluster; on one machine, --workers sets the cores")
        if self.actors is not None and not 1 <= self.actors <= MOST_ACTORS:
            raise UsageError(f"actors is {self.actors}; allowed: 1 to {MOST_ACTORS}")
        if self.cluster and options.partial_order:
            advice = "add --no-partial-order, or leave out --cluster"
            raise UsageError(f"partial order reduction works on one machine only: {advice}")
