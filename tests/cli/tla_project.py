"""A small project in TLA+: a lock whose holder may crash."""

from __future__ import annotations

from pathlib import Path

FILES = {
    "Lock.tla": r"""---- MODULE Lock ----
EXTENDS Naturals, FiniteSets, TLC, Limits
CONSTANTS Clients, Turns, Careful, Label
VARIABLES holders, turns
vars == <<holders, turns>>
Init == holders = {} /\ turns = 0
Take(c) == /\ Careful => holders = {}
           /\ turns < Turns
           /\ holders' = holders \cup {c}
           /\ turns' = turns + 1
Crash(c) == c \in holders /\ holders' = holders \ {c} /\ UNCHANGED turns
Next == \E c \in Clients : Take(c) \/ Crash(c)
Spec == Init /\ [][Next]_vars /\ WF_vars(Next)
Exclusive == Cardinality(holders) <= Most
Ends == <>(turns = Turns) /\ [][turns' >= turns]_vars
Renamings == Permutations(Clients)
Seen == holders
Early == turns < 1
====
""",
    "lib/Limits.tla": "---- MODULE Limits ----\nMost == 1\n====\n",
    "Lock.cfg": """SPECIFICATION Spec
CONSTANTS Clients = {c1, c2} Turns = 2 Careful = TRUE Label = "Door"
INVARIANT Exclusive
CHECK_DEADLOCK FALSE
""",
    "Hasty.cfg": """SPECIFICATION Spec
CONSTANTS Clients = {a, b} Turns = 2 Careful = FALSE Label = Gate
INVARIANT Exclusive
""",
    "manifest.toml": """[model]
name = "lock"
title = "A lock"
spec = "Lock.tla"
module_path = ["lib"]
grow = ["Clients"]

[kinds]
Crash = "crash"

[[instances]]
name = "two"
distinct = 7
provenance = "1 + Turns * (1 + Clients)"

[[instances]]
name = "hasty"
cfg = "Hasty.cfg"
expected = "violated"
violates = "Exclusive"
length = 3
""",
    "pyproject.toml": '[tool.quorate]\nmanifests = ["manifest.toml"]\nworkers = 1\n',
}


def write_project() -> None:
    """Write the files into the current folder."""
    for name, text in FILES.items():
        Path(name).parent.mkdir(exist_ok=True)
        Path(name).write_text(text)


def edit(name: str, old: str, new: str) -> None:
    """Replace a text that a file has."""
    text = Path(name).read_text()
    assert old in text
    Path(name).write_text(text.replace(old, new))


def configure(*lines: str) -> None:
    """Add statements to the default configuration."""
    edit("Lock.cfg", "SPECIFICATION", "\n".join([*lines, "SPECIFICATION"]))
