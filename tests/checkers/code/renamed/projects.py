"""The projects that are renamed."""

from dataclasses import dataclass
from pathlib import Path
from tempfile import TemporaryDirectory

from quorate.benchmarks.mistakes.planting import planted, project_named

from .renamer import read_project

_SETTINGS = '[tool.quorate]\nmanifests = ["manifest.toml"]\ncode_time = 0\n'
_MANIFEST = """
model = {{ name = "sample", title = "A sample", spec = "{spec}" }}
instances = [{{ name = "small", parameters = {{}} }}]
implementations = [{{ name = "service", adapter = "adapter:Adapter" }}]
"""
_ADAPTER = """
from quorate.harness import Control, plain
{session}
    def close(self):
        pass

class Adapter:
    control, concurrent = Control.{control}, False

    def start(self, parameters, flaws):
        return Session()
"""


@dataclass(frozen=True)
class Sample:
    """A project with wrong code, and a suggestive word that could hide its mistake."""

    word: str
    spec: str
    session: str
    service: str
    repair: tuple[str, str]
    cfg: str = ""

    def files(self, *, is_right: bool = False) -> dict[Path, str]:
        control = "SCHEDULED" if "async" in self.session else "IN_PROCESS"
        texts = {
            "pyproject.toml": _SETTINGS,
            "manifest.toml": _MANIFEST.format(spec="Sample.tla" if self.cfg else "spec:Writes"),
            "adapter.py": _ADAPTER.format(session=self.session, control=control),
            "service.py": self.service.replace(*self.repair) if is_right else self.service,
        }
        if self.cfg:
            texts["Sample.tla"] = f"---- MODULE Sample ----{self.spec}====\n"
            texts["Sample.cfg"] = self.cfg
        else:
            texts["spec.py"] = self.spec
        return {Path(name): text for name, text in texts.items()}


_ABSENT = Sample(
    word="NoQuorum",
    spec=r"""
VARIABLES linked, asked, reply
Init == linked = TRUE /\ asked = FALSE /\ reply = "None"
Toggle == linked' = ~linked /\ UNCHANGED <<asked, reply>>
Write == asked' = TRUE /\ reply' = (IF linked THEN "Stored" ELSE "NoQuorum") /\ UNCHANGED linked
Next == Toggle \/ Write
Answered == asked => reply # "None"
""",
    cfg="INIT Init NEXT Next INVARIANT Answered",
    session="""
from service import Server

class Session:
    def __init__(self):
        self.server = Server()

    def apply(self, label, before, after):
        getattr(self.server, label.action.lower())()

    def project(self):
        return vars(self.server)
""",
    service="""
class Server:
    def __init__(self):
        self.linked = True
        self.asked = False
        self.reply = None

    def toggle(self):
        self.linked = not self.linked

    def write(self):
        self.asked = True
        self.reply = "Stored" if self.linked else None  # Wrong: the client gets no reply.
""",
    repair=("else None", 'else "NoQuorum"'),
)
_FIELD = Sample(
    word="kind",
    spec="""
from quorate.language import Spec, action, deliver, invariant, record, require

@record
class Ack:
    kind: str

class Writes(Spec):
    network: set[Ack] = set()
    on_disk: bool = False
    committed: bool = False

    @action
    def buffer(self) -> None:
        self.network.add(Ack("buffered"))

    @action
    def sync(self) -> None:
        self.on_disk = True
        self.network.add(Ack("synced"))

    @deliver
    def commit(self, ack: Ack) -> None:
        require(ack in self.network)
        require(ack.kind == "synced")
        self.committed = True

    @invariant
    def commits_are_on_disk(self) -> bool:
        return self.on_disk or not self.committed
""",
    session="""
from service import Pair
from spec import Ack

class Session:
    def __init__(self):
        self.pair = Pair()

    def apply(self, label, before, after):
        getattr(self.pair, label.action)(*(ack.kind for _, ack in label.parameters))

    def project(self):
        pair = self.pair
        network = {Ack(text) for text in pair.sent}
        return {"network": network, "on_disk": pair.on_disk, "committed": pair.committed}
""",
    service="""
class Pair:
    def __init__(self):
        self.sent = set()
        self.on_disk = False
        self.committed = False

    def buffer(self):
        self.sent.add("buffered")

    def sync(self):
        self.on_disk = True
        self.sent.add("synced")

    def commit(self, ack):
        self.committed = True  # Wrong: only "synced" allows this.
""",
    repair=("committed = True", 'committed |= ack == "synced"'),
)
_BOUND = Sample(
    word="MaxSeats",
    spec=r"""
EXTENDS Naturals
CONSTANT MaxSeats
VARIABLE sold
Init == sold = 0
Sell == sold < MaxSeats /\ sold' = sold + 1
Refund == sold > 0 /\ sold' = sold - 1
Next == Sell \/ Refund
TypeOK == sold \in 0..MaxSeats
""",
    cfg="INIT Init NEXT Next CONSTANT MaxSeats = 2 INVARIANT TypeOK",
    session="""
from service import Hall

class Session:
    def __init__(self):
        self.hall = Hall()

    def apply(self, label, before, after):
        getattr(self.hall, label.action.lower())()

    def project(self):
        return {"sold": self.hall.sold}
""",
    service="""
class Hall:
    def __init__(self):
        self.seats = 2
        self.sold = 0

    def sell(self):
        self.sold += 1  # Wrong: the hall may be full.

    def refund(self):
        if self.sold > 0:
            self.sold -= 1
""",
    repair=("+= 1", "+= self.sold < self.seats"),
)
_NODE_SET = Sample(
    word="Clients",
    spec=r"""
EXTENDS Integers
VARIABLE credit
Clients == {1, 2}
Init == credit = [a \in Clients |-> 1]
Charge(a) == credit' = [credit EXCEPT ![a] = IF @ > 0 THEN @ - 1 ELSE @]
Next == \E a \in Clients : Charge(a)
NoDebt == \A a \in Clients : credit[a] >= 0
""",
    cfg="INIT Init NEXT Next INVARIANT NoDebt",
    session="""
from service import Bank

class Session:
    def __init__(self):
        self.bank = Bank()

    async def apply(self, label, before, after):
        await getattr(self.bank, label.action.lower())(dict(label.parameters)["a"])

    def project(self):
        return vars(self.bank)
""",
    service="""
import asyncio

class Bank:
    def __init__(self):
        self.credit = {1: 1, 2: 1}

    async def charge(self, who):
        if self.credit[who] > 0:
            await asyncio.sleep(0.01)  # Wrong: another charge may pass the test meanwhile.
            self.credit[who] -= 1
""",
    repair=("-= 1", "-= self.credit[who] > 0"),
)
_NETWORK = Sample(
    word="archivedMessages",
    spec=r"""
VARIABLES live, archivedMessages
Mails == [id : {1, 2}]
Init == live = Mails /\ archivedMessages = {}
Copy(m) == m \in live /\ archivedMessages' = archivedMessages \cup {m} /\ UNCHANGED live
Purge(m) == m \in archivedMessages /\ live' = live \ {m} /\ UNCHANGED archivedMessages
Next == \E m \in Mails : Copy(m) \/ Purge(m)
NothingLost == live \cup archivedMessages = Mails
""",
    cfg="INIT Init NEXT Next INVARIANT NothingLost",
    session="""
from service import Store

class Session:
    def __init__(self):
        self.store = Store()

    def apply(self, label, before, after):
        mail = plain(dict(label.parameters))["m"]["id"]
        getattr(self.store, label.action.lower())(mail)

    def project(self):
        return {
            "live": [{"id": mail} for mail in self.store.live],
            "archivedMessages": [{"id": mail} for mail in self.store.archive],
        }
""",
    service="""
class Store:
    def __init__(self):
        self.live = {1, 2}
        self.archive = set()

    def copy(self, mail):
        if mail in self.live:
            self.archive.add(mail)

    def purge(self, mail):
        self.live.discard(mail)  # Wrong: the mail may not be in the archive.
""",
    repair=("live.discard(mail)", "live -= {mail} & self.archive"),
)
SAMPLES = _ABSENT, _FIELD, _BOUND, _NODE_SET, _NETWORK


def benchmark(name: str) -> dict[Path, str]:
    """The files of `PROJECT` or `PROJECT/MISTAKE`, without a limit on time."""
    project, _, mistake = name.partition("/")
    with TemporaryDirectory() as folder:
        copy = planted(project_named(project), mistake or None, Path(folder))
        return read_project(copy)
