import json

from quorate.harness import Control, StepRefused
from wallet import Client, Disk, Payment, Wallet, slot
from wallet_spec import MOVES, OPENING, Outcome, Pay

CLIENT = "shop"
ACCOUNTS = {"first": OPENING, "second": OPENING}
KEYS = range(len(MOVES))


def outcomes(table):
    return {Outcome(key, table[slot(CLIENT, str(key))]) for key in KEYS if slot(CLIENT, str(key)) in table}


class Session:
    def __init__(self, parameters):
        self.duplicating = parameters.get("duplicating", False)
        self.network = {}  # the spec's message -> the code's
        self.disk = Disk()
        self.client = Client(CLIENT, self.send)

    async def begin(self, initial):
        (self.server,) = initial["up"]
        self.wallet = await Wallet.open(self.disk, self.send, ACCOUNTS)

    def send(self, to, message):
        key = int(message.key)
        self.network[Pay(key) if isinstance(message, Payment) else Outcome(key, message.paid)] = message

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
                source, target = ("first", "second") if move > 0 else ("second", "first")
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
        state = {
            "network": set(self.network),
            "up": {self.server: self.wallet is not None},
            "asked": {int(key) for key in (*self.client.pending, *self.client.receipts)},
            "receipts": {Outcome(int(key), paid) for key, paid in self.client.receipts.items()},
            "journal": tuple(Outcome(int(e["key"]), e["paid"]) for e in entries if e["seq"] > image.get("seq", 0)),
            "saved_first": image["balances"]["first"],
            "saved_second": image["balances"]["second"],
            "saved_outcomes": outcomes(image["outcomes"]),
        }
        if self.wallet is not None:
            state.update(self.wallet.balances, outcomes=outcomes(self.wallet.outcomes))
        return state

    def close(self): ...


class Adapter:
    control = Control.SCHEDULED
    concurrent = True

    def start(self, parameters, flaws):
        return Session(parameters)
