"""The update agent and boot selector of a device with two firmware slots."""

import asyncio
import hashlib
from dataclasses import dataclass, replace
from enum import Enum


class Phase(Enum):
    """How far an update has come."""

    IDLE = "idle"
    RECEIVING = "receiving"
    VERIFIED = "verified"
    ARMED = "armed"
    TRIAL = "trial"


class BadSequenceError(Exception):
    """The command makes no sense at this point of an update."""


@dataclass(frozen=True)
class Release:
    """What the update server announces."""

    version: str
    pages: int
    sha256: str


@dataclass(frozen=True)
class BootRecord:
    """Fits into one sector, which the flash driver replaces atomically."""

    slot: int
    version: str
    phase: Phase = Phase.IDLE
    release: Release | None = None
    next_page: int = 0
    boots_left: int = 0

    @property
    def spare(self):
        return 1 - self.slot

    def without_update(self):
        return BootRecord(self.slot, self.version)


def is_newer(offered, current):
    """Compare two dotted versions."""
    return [int(n) for n in offered.split(".")] > [int(n) for n in current.split(".")]


class Updater:
    """Runs one command at a time."""

    def __init__(self, flash, trial_boots):
        self.flash = flash
        self.trial_boots = trial_boots
        self.record = None
        self.running_slot = None
        self.busy = asyncio.Lock()

    async def _commit(self, record):
        await self.flash.store_record(record)
        self.record = record

    def _expect(self, *phases):
        if self.running_slot is None:
            raise BadSequenceError("still in the boot loader")
        if self.record.phase not in phases:
            raise BadSequenceError(f"the update is {self.record.phase.value}")
        return self.record

    async def load(self):
        self.record = await self.flash.load_record()

    async def boot(self):
        async with self.busy:
            if self.running_slot is not None:
                raise BadSequenceError("already booted")
            self.running_slot = await self._choose_slot(self.record)

    async def _choose_slot(self, record):
        if record.phase not in (Phase.ARMED, Phase.TRIAL):
            return record.slot
        if record.boots_left == 0:
            await self._commit(record.without_update())
            return record.slot
        # The image may hang, so the attempt is counted before it runs.
        await self._commit(replace(record, phase=Phase.TRIAL, boots_left=record.boots_left - 1))
        return record.spare

    async def status(self):
        async with self.busy:
            return self.record

    async def offer(self, release):
        """Say whether the device wants this release."""
        async with self.busy:
            record = self._expect(Phase.IDLE)
            if not is_newer(release.version, record.version):
                return False
            await self._commit(
                BootRecord(record.slot, record.version, Phase.RECEIVING, release=release)
            )
            return True

    async def append(self, page):
        """Return how many pages are safe. A download resumes there after a power cut."""
        async with self.busy:
            record = self._expect(Phase.RECEIVING)
            if record.next_page >= record.release.pages:
                raise BadSequenceError("the image is complete")
            await self.flash.write_page(record.spare, record.next_page, page)
            await self._commit(replace(record, next_page=record.next_page + 1))
            return self.record.next_page

    async def verify(self):
        async with self.busy:
            record = self._expect(Phase.RECEIVING)
            if record.next_page < record.release.pages:
                raise BadSequenceError("pages are missing")
            digest = hashlib.sha256()
            for index in range(record.release.pages):
                digest.update(await self.flash.read_page(record.spare, index))
            if digest.hexdigest() != record.release.sha256:
                await self._commit(record.without_update())
                return False
            await self._commit(replace(record, phase=Phase.VERIFIED))
            return True

    async def arm(self):
        async with self.busy:
            record = self._expect(Phase.VERIFIED)
            await self._commit(replace(record, phase=Phase.ARMED, boots_left=self.trial_boots))

    async def cancel(self):
        async with self.busy:
            record = self._expect(Phase.RECEIVING, Phase.VERIFIED, Phase.ARMED)
            await self._commit(record.without_update())

    async def confirm(self):
        """Keep the new image for good."""
        async with self.busy:
            record = self._expect(Phase.TRIAL)
            await self._commit(BootRecord(record.spare, record.release.version))
