"""Peering of one placement group in Ceph's RADOS (Weil et al., PDSW 2007), with min_size 1.

A new primary must hear from each past interval that may have taken writes. The
monitor's up_thru record says which those are. The textbook case is the sequence
of acting sets [A, B], [A], [B]: B must not go on if A served writes alone.
"""

from typing import TypedDict

from quorate.language import (
    Node, Nodes, Spec, action, crash, each, flaw, invariant,
    parameter, request, require, restart, within, witness,
)


class Info(TypedDict):
    started: int  # last_epoch_started
    log: list[int]


class Peering(Spec):
    osds: Nodes
    size: int = parameter(2)
    max_epochs: int = parameter(3)
    max_writes: int = parameter(2)
    skip_up_thru: bool = flaw("a primary goes active before the monitor has recorded up_thru")

    down: set[Node] = set()
    maps: list[list[Node]] = []  # the acting set of each epoch, primary first
    up_thru: dict[Node, int] = each(0)
    went_rw: set[int] = set()
    info: dict[Node, Info] = each({"started": 0, "log": []})
    active: bool = False
    acked: list[int] = []

    def crush(self):
        # a fixed order of preference stands in for the hash
        return sorted(o for o in self.osds if o not in self.down)[: self.size]

    def acting(self):
        require(bool(self.maps))
        members = self.maps[-1]
        require(not self.down.intersection(members))
        return members

    @crash
    def fail(self, osd: Node) -> None:
        require(osd not in self.down)
        self.down.add(osd)

    @restart
    def boot(self, osd: Node) -> None:
        require(osd in self.down)
        self.down.remove(osd)

    @action
    def publish_map(self) -> None:
        wanted = self.crush()
        require(wanted and self.maps[-1:] != [wanted])
        epoch = len(self.maps)
        within(epoch < self.max_epochs, "more maps")
        if epoch and self.up_thru[self.maps[-1][0]] >= epoch:
            self.went_rw.add(epoch)
        self.maps.append(wanted)
        self.active = False

    @action
    def record_up_thru(self) -> None:
        primary, *_ = self.acting()
        self.up_thru[primary] = len(self.maps)

    @action
    def peer(self) -> None:
        require(not self.active)
        acting, epoch = self.acting(), len(self.maps)
        require(self.skip_up_thru or self.up_thru[acting[0]] == epoch)

        def rank(info):
            return info["started"], len(info["log"])

        heard = {o: i for o, i in self.info.items() if o not in self.down}
        best = max(heard.values(), key=rank)  # infos that tie are equal
        for past, members in enumerate(self.maps[:-1], start=1):
            if past < best["started"] or past not in self.went_rw:
                continue
            require(any(o in heard for o in members))
        for o in acting:
            self.info[o] = {"started": epoch, "log": best["log"][:]}
        self.active = True

    @request
    def write(self) -> None:
        require(self.active)
        acting = self.acting()
        within(len(self.acked) < self.max_writes, "more writes")
        op = len(self.acked)
        for o in acting:
            self.info[o]["log"].append(op)
        self.acked.append(op)

    @invariant
    def no_lost_write(self) -> bool:
        """An active group has every acknowledged write."""
        return not self.active or all(self.info[o]["log"] == self.acked for o in self.maps[-1])

    @witness
    def data_moved(self) -> bool:
        return self.active and len(self.acked) > 0 and not set(self.maps[0]) & set(self.maps[-1])
