"""Plays the update server and the flash chip. Versions are read from the images in the slots."""

import asyncio
import hashlib
import random

from updater import BadSequenceError, BootRecord, Release, Updater

from quorate.harness import Control, Host, StepRefused


def number(version):
    """The spec's number for a version."""
    return int(version.removeprefix("2."))


def page_of(version, index):
    """One page of a release's image."""
    return f"{version}/{index}".encode()


async def latency():
    """Wait as the chip does."""
    await asyncio.sleep(random.uniform(0.001, 0.005))


class Flash:
    """Two slots and the sector of the boot record."""

    def __init__(self, image):
        self.record = BootRecord(0, "2.1")
        self.slots = [dict(enumerate(image)), {}]

    async def load_record(self):
        await latency()
        return self.record

    async def store_record(self, record):
        await latency()
        self.record = record

    async def read_page(self, slot, index):
        await latency()
        return self.slots[slot].get(index, b"\xff")

    async def write_page(self, slot, index, page):
        await latency()
        self.slots[slot][index] = page


class Download:
    """The server's side of the stream: it takes turns, and goes on where the device is."""

    def __init__(self):
        self.turn = asyncio.Lock()

    async def send(self, updater, garbled):
        async with self.turn:
            record = await updater.status()
            version = record.release.version if record.release else record.version
            return await updater.append(b"noise" if garbled else page_of(version, record.next_page))


class Session:
    """One fresh copy of the system."""

    def __init__(self, pages, trial_boots):
        self.pages, self.trial_boots = pages, trial_boots
        self.flash = Flash(self.image("2.1"))
        self.updater = Updater(self.flash, trial_boots)
        self.updater.record, self.updater.running_slot = self.flash.record, 0
        self.download = Download()

    def image(self, version):
        return [page_of(version, index) for index in range(self.pages)]

    async def apply(self, label, before, after):
        if label.action == "power_cut":
            Host("device").crash()
            self.updater = None
            return None
        with Host("device"):
            if label.action == "power_on":
                updater = Updater(self.flash, self.trial_boots)
                await updater.load()
                self.updater, self.download = updater, Download()
                return None
            if self.updater is None:
                raise StepRefused("the device is off")
            try:
                return await self.command(label.action)
            except BadSequenceError as error:
                raise StepRefused(str(error)) from error

    async def command(self, action):
        if jump := {"offer_next": 1, "offer_later": 2, "offer_older": -1}.get(action):
            status = await self.updater.status()
            version = f"2.{number(status.version) + jump}"
            digest = hashlib.sha256(b"".join(self.image(version))).hexdigest()
            return await self.updater.offer(Release(version, self.pages, digest))
        if action in ("send_page", "send_garbled_page"):
            return await self.download.send(self.updater, action == "send_garbled_page")
        return await getattr(self.updater, action)()

    def version_in(self, slot):
        """The version of the image in a slot, or 0 if it is not whole."""
        found = [self.flash.slots[slot].get(index, b"") for index in range(self.pages)]
        version = found[0].decode().partition("/")[0]
        return number(version) if found == self.image(version) else 0

    def project(self):
        record = self.updater.record if self.updater else self.flash.record
        version = record.release.version if record.release else "2.0"
        booted = self.updater.running_slot if self.updater else None
        spare = self.flash.slots[record.spare]
        return {
            "powered": self.updater is not None,
            "phase": record.phase.value,
            "installed": self.version_in(record.slot),
            "running": 0 if booted is None else self.version_in(booted),
            "candidate": number(version),
            "written": record.next_page,
            "garbled": any(spare.get(i) != page_of(version, i) for i in range(record.next_page)),
            "boots_left": record.boots_left,
        }

    def close(self):
        pass


class Adapter:
    """Starts sessions."""

    control = Control.SCHEDULED
    concurrent = True
    trusted = ("power_cut", "power_on")

    def start(self, parameters, flaws):
        return Session(parameters["pages"], parameters["trial_boots"])
