"""The authority over the ring. Reads and writes go on while it is down."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import Any, Self

from quorate.runtime import contract

from .store_messages import STORE_CODEC, Poll, Publish, Record, View


class ShardDirectory(contract.BaseCore[object]):
    """Logs each version of the ring, and gives it to the nodes and clients that ask."""

    interface = contract.CoreInterface(
        messages=Poll | View, receives=Poll, requests=Publish, journal=STORE_CODEC.journal
    )

    def __init__(self, records: Iterable[Record] = (), *, arcs: int = 4096) -> None:
        """Rebuild it from its log. The first view fixes `arcs`: no ring may ever have more."""
        if arcs < 1 or arcs.bit_count() > 1:
            raise ValueError(f"arcs must be a power of two, not {arcs}")
        self.views = [record for record in records if isinstance(record, View)]
        self._arcs = self.views[0].arcs if self.views else arcs

    def report(self) -> dict[str, Any]:
        """The latest version of the ring, and its nodes."""
        nodes = sorted(self.views[-1].ring.shares()) if self.views else []
        return {"version": len(self.views) - 1, "nodes": nodes}

    @classmethod
    def _open(
        cls, setup: contract.NodeSetup, records: Sequence[Record]
    ) -> tuple[Self, Sequence[object]]:
        return cls(records, arcs=setup.get("arcs", int, 4096)), ()

    def _handle(self, event: object) -> list[object]:
        match event:
            case Publish(ring):
                if ring.version != len(self.views):
                    raise contract.LocalError(
                        f"the next version is {len(self.views)}, not {ring.version}"
                    )
                if objection := View(ring, self._arcs).objection():
                    raise contract.LocalError(objection)
                self.views.append(View(ring, self._arcs))
                return [contract.Persist(self.views[-1])]
            case contract.Received(sender, Poll(version)):
                return [contract.Send(sender, view) for view in self.views[version : version + 1]]
        raise contract.LocalError(f"the directory cannot take {event!r}")
