import json
from collections import defaultdict

from quorate.harness import Control, StepRefused
from wallet import Client, Disk, Payment, Wallet, slot
from wallet_spec import MOVES, OPENING, Outcome, Pay

ACCOUNTS = {f"shop{key}/{name}": OPENING for key in range(66) for name in ("first", "second")}
KEYS = range(len(MOVES))


def outcomes(table, shop):
    return {Outcome(key, table[slot(shop, str(key))]) for key in KEYS if slot(shop, str(key)) in table}


class Session:
    def __init__(self, parameters):
        self.duplicating = parameters.get("duplicating", False)
        self.networks = defaultdict(dict)  # for each shop: the spec's message -> the code's
        self.disk = Disk()
        self.clients = {}
        self.select_key(0)

    def select_key(self, key):
        self.shop = f"shop{key}"
        self.first, self.second = f"{self.shop}/first", f"{self.shop}/second"
        self.network = self.networks[self.shop]
        self.client = self.clients.setdefault(self.shop, Client(self.shop, self.send))

    async def begin(self, initial):
        (self.server,) = initial["up"]
        self.wallet = await Wallet.open(self.disk, self.send, ACCOUNTS)

    def send(self, to, message):
        key = int(message.key)
        network = self.networks[message.client if isinstance(message, Payment) else to]
        network[Pay(key) if isinstance(message, Payment) else Outcome(key, message.paid)] = message

    def take(self, message):
        if message not in self.network:
            raise StepRefused("no such message")
        return self.network[message] if self.duplicating else self.network.pop(message)

    def running(self):
        if self.wallet is None:
            raise StepRefused("the server is down")
        return self.wallet

    async def apply(self, label, before, after):
        given = dict(label.parameters)
        match label.action:
            case "pay":
                move = MOVES[given["key"]]
                source, target = (self.first, self.second) if move > 0 else (self.second, self.first)
                self.client.pay(str(given["key"]), source, target, abs(move))
            case "retry":
                self.client.retry()
            case "handle":
                await self.running().handle(self.take(given["message"]))
            case "take_receipt":
                self.client.on_receipt(self.take(given["message"]))
            case "snapshot":
                await self.running().snapshot()
            case "lose":
                del self.network[given["message"]]
            case "crash_node":
                self.wallet = None
            case "restart_node":
                self.wallet = await Wallet.open(self.disk, self.send, ACCOUNTS)

    def project(self):
        text = self.disk.files.get("snapshot")
        image = json.loads(text) if text else {"balances": ACCOUNTS, "outcomes": {}}
        entries = [json.loads(line) for line in self.disk.files.get("journal", "").split("\n")[:-1]]
        entries = [e for e in entries if e["client"] == self.shop]
        state = {
            "network": set(self.network),
            "up": {self.server: self.wallet is not None},
            "asked": {int(key) for key in (*self.client.pending, *self.client.receipts)},
            "receipts": {Outcome(int(key), paid) for key, paid in self.client.receipts.items()},
            "journal": tuple(Outcome(int(e["key"]), e["paid"]) for e in entries if e["seq"] > image.get("seq", 0)),
            "saved_first": image["balances"][self.first],
            "saved_second": image["balances"][self.second],
            "saved_outcomes": outcomes(image["outcomes"], self.shop),
        }
        if self.wallet is not None:
            state.update(first=self.wallet.balances[self.first], second=self.wallet.balances[self.second])
            state.update(outcomes=outcomes(self.wallet.outcomes, self.shop))
        return state

    def close(self): ...


class Adapter:
    control = Control.SCHEDULED
    concurrent = True
    shared_steps = ("snapshot",)

    def start(self, parameters, flaws):
        return Session(parameters)
