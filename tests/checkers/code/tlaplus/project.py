"""A lock with fencing tokens: a module, its code, and a way to change either."""

from pathlib import Path

MODULE = r"""
---- MODULE Fence ----
EXTENDS Naturals
CONSTANTS Clients, Nil, MaxToken, Careless
VARIABLES holder, token, grants, known
vars == <<holder, token, grants, known>>
Init == holder = Nil /\ token = 0 /\ grants = {} /\ known = [c \in Clients |-> 0]
Acquire(c) ==
    /\ holder = Nil \/ Careless
    /\ holder' = c
    /\ token' = token + 1
    /\ grants' = grants \cup {[to |-> c, token |-> token']}
    /\ UNCHANGED known
Learn(m) == known' = [known EXCEPT ![m.to] = m.token] /\ UNCHANGED <<holder, token, grants>>
Release == holder # Nil /\ holder' = Nil /\ UNCHANGED <<token, grants, known>>
Next == (\E c \in Clients : Acquire(c)) \/ (\E m \in grants : Learn(m)) \/ Release
Spec == Init /\ [][Next]_vars /\ WF_vars(Release)
Issued == \A c \in Clients : known[c] <= token /\ holder \in Clients \cup {Nil}
NoTheft == [][holder = Nil \/ holder' \in {holder, Nil}]_vars
Unused == token = 0
Freed == []<>(holder = Nil)
Few == token <= MaxToken
FewSteps == token' <= MaxToken
====
"""
CONFIGURATION = """
SPECIFICATION Spec
CONSTANTS Clients = {c1, c2} Nil = Nil MaxToken = 1 Careless = FALSE
CONSTRAINT Few
INVARIANT Issued
PROPERTY NoTheft
"""
MANIFEST = """
[model]
name = "fence"
spec = "Fence.tla"
title = "A lock"
grow = ["Clients", "MaxToken"]

[kinds]
Learn = "deliver"

[[instances]]
name = "careless"
cfg = "Careless.cfg"
expected = "violated"
violates = "NoTheft"

[[instances]]
name = "small"

[[implementations]]
name = "lock"
adapter = "fence_adapter:Adapter"
"""
CODE = """
class Lock:
    def __init__(self, clients):
        self.holder = None
        self.token = 0
        self.grants = []
        self.known = dict.fromkeys(clients, 0)

    def Acquire(self, c):
        if self.holder is None:
            self.holder = c
            self.token += 1
            self.grants.append({"to": c, "token": self.token})

    def Learn(self, m):
        if m in self.grants:
            self.known[m["to"]] = m["token"]

    def Release(self):
        self.holder = None
"""
ADAPTER = """
from fence_code import Lock
from quorate.harness import Control, plain

class Session:
    def begin(self, initial):
        self.lock = Lock(plain(initial["known"]))

    def apply(self, label, before, after):
        getattr(self.lock, label.action)(**plain(dict(label.parameters)))

    def project(self):
        return vars(self.lock)

    def close(self):
        pass

class Adapter:
    control = Control.IN_PROCESS

    def start(self, parameters, flaws):
        return Session()
"""
PROGRAM = """
import json, sys
from fence_code import Lock

for line in map(json.loads, sys.stdin):
    answer = {}
    match line["type"]:
        case "hello":
            answer = {"version": 1, "mode": "steps"}
        case "begin":
            lock = Lock(line["state"]["known"])
        case "apply":
            getattr(lock, line["action"])(**line["arguments"])
        case "project":
            answer = {"state": vars(lock)}
    print(json.dumps(answer), flush=True)
"""
FILES = {
    "Fence.tla": MODULE,
    "Fence.cfg": CONFIGURATION,
    "Careless.cfg": CONFIGURATION.replace("FALSE", "TRUE").replace("c1, c2", "x, y, z"),
    "pyproject.toml": '[tool.quorate]\nmanifests = ["."]',
    "manifest.toml": MANIFEST,
    "fence_code.py": CODE,
    "fence_adapter.py": ADAPTER,
    "fence_program.py": PROGRAM,
}


def change(name, old, new):
    text = Path(name).read_text(encoding="utf-8")
    assert old in text
    Path(name).write_text(text.replace(old, new), encoding="utf-8")
