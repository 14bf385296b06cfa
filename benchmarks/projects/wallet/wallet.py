"""Payments between accounts, with idempotency keys, a write-ahead journal and snapshots."""

import asyncio
import json
from dataclasses import asdict, dataclass


@dataclass(frozen=True)
class Payment:
    client: str
    key: str  # chosen by the client, and unique only among its own payments
    source: str
    target: str
    amount: int


@dataclass(frozen=True)
class Receipt:
    key: str
    paid: bool


class Disk:
    """`replace` is atomic. A crash during `append` can leave the first part of the text behind."""

    def __init__(self) -> None:
        self.files: dict[str, str] = {}

    async def read(self, name: str) -> str:
        await asyncio.sleep(0.001)
        return self.files.get(name, "")

    async def append(self, name: str, text: str) -> None:
        for part in (text[: len(text) // 2], text[len(text) // 2 :]):
            await asyncio.sleep(0.001)
            self.files[name] = self.files.get(name, "") + part

    async def replace(self, name: str, text: str) -> None:
        await asyncio.sleep(0.001)
        self.files[name] = text


def slot(client: str, key: str) -> str:
    return json.dumps([client, key])


class Wallet:
    def __init__(self, disk: Disk, send, opening: dict[str, int]) -> None:
        self.disk = disk
        self.send = send
        self.balances = dict(opening)
        self.outcomes: dict[str, bool] = {}
        self.seq = 0
        self._lock = asyncio.Lock()  # the state and the journal
        self._snapshotting = asyncio.Lock()

    @classmethod
    async def open(cls, disk: Disk, send, opening: dict[str, int]) -> "Wallet":
        wallet = cls(disk, send, opening)
        if text := await disk.read("snapshot"):
            image = json.loads(text)
            wallet.seq, wallet.balances, wallet.outcomes = image["seq"], image["balances"], image["outcomes"]
        journal = await disk.read("journal")
        whole = journal[: journal.rfind("\n") + 1]
        if whole != journal:
            await disk.replace("journal", whole)
        for line in whole.splitlines():
            entry = json.loads(line)
            if entry["seq"] > wallet.seq:
                wallet._apply(entry)
        return wallet

    def outcome(self, client: str, key: str) -> bool | None:
        return self.outcomes.get(slot(client, key))

    async def handle(self, payment: Payment) -> None:
        """Decide a payment once. Every repetition gets the same receipt, also if it was declined."""
        async with self._lock:
            paid = self.outcome(payment.client, payment.key)
            if paid is None:
                paid = self._covered(payment)
                entry = {"seq": self.seq + 1, "paid": paid, **asdict(payment)}
                await self.disk.append("journal", json.dumps(entry) + "\n")
                self._apply(entry)
        self.send(payment.client, Receipt(payment.key, paid))

    async def snapshot(self) -> None:
        """Save the state and shorten the journal. Payments go on while the image is written."""
        async with self._snapshotting:
            async with self._lock:
                upto = self.seq
                image = json.dumps({"seq": upto, "balances": self.balances, "outcomes": self.outcomes})
            await self.disk.replace("snapshot", image)
            async with self._lock:
                lines = (await self.disk.read("journal")).splitlines(keepends=True)
                rest = [line for line in lines if json.loads(line)["seq"] > upto]
                await self.disk.replace("journal", "".join(rest))

    def _covered(self, payment: Payment) -> bool:
        return payment.target in self.balances and 0 < payment.amount <= self.balances.get(payment.source, 0)

    def _apply(self, entry: dict) -> None:
        self.seq = entry["seq"]
        self.outcomes[slot(entry["client"], entry["key"])] = entry["paid"]
        if entry["paid"]:
            self.balances[entry["source"]] -= entry["amount"]
            self.balances[entry["target"]] += entry["amount"]


class Client:
    """Repeats each payment until it has a receipt."""

    def __init__(self, name: str, send) -> None:
        self.name = name
        self.send = send
        self.pending: dict[str, Payment] = {}
        self.receipts: dict[str, bool] = {}

    def pay(self, key: str, source: str, target: str, amount: int) -> None:
        if key not in self.receipts:
            payment = self.pending.setdefault(key, Payment(self.name, key, source, target, amount))
            self.send("wallet", payment)

    def retry(self) -> None:
        for payment in list(self.pending.values()):
            self.send("wallet", payment)

    def on_receipt(self, receipt: Receipt) -> None:
        self.pending.pop(receipt.key, None)
        self.receipts[receipt.key] = receipt.paid
