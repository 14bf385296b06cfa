"""Three chains of the Quantitative Verification Benchmark Set (qcomp.org), written anew as specs.

The rates are in the files named after the classes. The set gives them per unit of time.
"""

from __future__ import annotations

from enum import Enum
from typing import Annotated

from quorate.language import Map, Spec, action, between, crash, each, parameter, require, restart


class RepairUnit(Enum):
    """A part of the cluster that the technician can be busy with."""

    LEFT = "left"
    RIGHT = "right"
    LEFT_SWITCH = "left_switch"
    RIGHT_SWITCH = "right_switch"
    BACKBONE = "backbone"


Count = Annotated[int, between(0, "size")]


class WorkstationCluster(Spec):
    """Two groups of workstations, their switches and a backbone share one technician.

    Haverkort, Hermanns and Katoen (2000).
    """

    size: int = parameter(2, at_least=1)

    broken: Map[RepairUnit, Count] = each(0)
    busy_with: RepairUnit | None = None

    @crash
    def fail_station(self, unit: RepairUnit, station: Count) -> None:
        """Any running workstation fails. The parameter only counts them."""
        require(
            unit in {RepairUnit.LEFT, RepairUnit.RIGHT} and station < self.size - self.broken[unit]
        )
        self.broken[unit] += 1

    @crash
    def fail_link(self, unit: RepairUnit) -> None:
        """A switch or the backbone fails."""
        require(unit not in {RepairUnit.LEFT, RepairUnit.RIGHT} and self.broken[unit] == 0)
        self.broken[unit] = 1

    @action
    def inspect(self, unit: RepairUnit) -> None:
        """The technician turns to something that is broken."""
        require(self.busy_with is None and self.broken[unit] > 0)
        self.busy_with = unit

    @restart
    def repair(self, unit: RepairUnit) -> None:
        """The technician finishes one repair."""
        require(self.busy_with == unit)
        self.broken[unit] -= 1
        self.busy_with = None

    def connected(self) -> int:
        """The most running workstations that reach each other."""
        left = (
            0 if self.broken[RepairUnit.LEFT_SWITCH] else self.size - self.broken[RepairUnit.LEFT]
        )
        right = (
            0 if self.broken[RepairUnit.RIGHT_SWITCH] else self.size - self.broken[RepairUnit.RIGHT]
        )
        return max(left, right) if self.broken[RepairUnit.BACKBONE] else left + right

    def premium(self) -> bool:
        """As many workstations are connected as a group has."""
        return self.connected() >= self.size

    def minimum(self) -> bool:
        """Three quarters of that."""
        return self.connected() >= 3 * self.size // 4


Station = Annotated[int, between(0, "stations - 1")]


class PollingServer(Spec):
    """A server goes round stations that hold one job each. Ibe and Trivedi (1990)."""

    stations: int = parameter(3, at_least=2)

    full: Map[Station, bool] = each(False)
    at: Station = 0
    serving: bool = False

    @action
    def arrive(self, station: Station) -> None:
        """A job arrives at an empty station."""
        require(not self.full[station])
        self.full[station] = True

    @action
    def poll(self) -> None:
        """The server finds a job, or moves on."""
        require(not self.serving)
        self.serving = self.full[self.at]
        if not self.serving:
            self.at = (self.at + 1) % self.stations

    @action
    def serve(self) -> None:
        """The server finishes a job, and moves on."""
        require(self.serving)
        self.full[self.at] = False
        self.serving = False
        self.at = (self.at + 1) % self.stations

    def first_waits(self) -> bool:
        """The first station has a job that is not being served."""
        return self.full[0] and not (self.serving and self.at == 0)


Cell = Annotated[int, between(0, 3)]
Parts = Annotated[int, between(0, "cards")]


class KanbanSystem(Spec):
    """Parts pass cell 0, then 1 and 2 together, then 3. Ciardo and Tilgner (1996)."""

    cards: int = parameter(1, at_least=1)  # the parts that a cell may hold

    machining: Map[Cell, Parts] = each(0)
    rejected: Map[Cell, Parts] = each(0)
    finished: Map[Cell, Parts] = each(0)

    def admit(self, cell: int) -> None:
        """A cell that has a free card takes a part."""
        require(self.machining[cell] + self.rejected[cell] + self.finished[cell] < self.cards)
        self.machining[cell] += 1

    def hand_on(self, cell: int) -> None:
        """A finished part leaves a cell."""
        require(self.finished[cell] > 0)
        self.finished[cell] -= 1

    @action
    def enter(self) -> None:
        """A part enters the system."""
        self.admit(0)

    @action
    def machine(self, cell: Cell, good: bool) -> None:
        """A cell is done with a part."""
        require(self.machining[cell] > 0)
        self.machining[cell] -= 1
        if good:
            self.finished[cell] += 1
        else:
            self.rejected[cell] += 1

    @action
    def rework(self, cell: Cell) -> None:
        """A rejected part goes back to the machine."""
        require(self.rejected[cell] > 0)
        self.rejected[cell] -= 1
        self.machining[cell] += 1

    @action
    def split(self) -> None:
        """A part goes on to both middle cells."""
        self.hand_on(0)
        self.admit(1)
        self.admit(2)

    @action
    def join(self) -> None:
        """Their results go on to the last cell."""
        self.hand_on(1)
        self.hand_on(2)
        self.admit(3)

    @action
    def leave(self) -> None:
        """A part leaves the system."""
        self.hand_on(3)
