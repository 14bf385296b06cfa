"""A model-written module for these tests."""

from __future__ import annotations

from pathlib import Path

TURNS = r"""---- MODULE Turns ----
EXTENDS Naturals, Sequences, FiniteSets, TLC
CONSTANTS Worker, Nil, Careful
VARIABLES holder, \* The worker with the <b>key</b>.
          busy, log, lamp
vars == <<holder, busy, log, lamp>>
Init == holder = Nil /\ busy = [w \in Worker |-> FALSE] /\ log = <<>> /\ lamp = FALSE
IsFree(key) == Careful => key = Nil
\* A worker takes the key.
Take(w) == /\ IsFree(holder)
           /\ Len(log) < 3
           /\ holder' = w
           /\ busy' = [busy EXCEPT ![w] = TRUE]
           /\ log' = Append(log, [by |-> w, note |-> "in"])
           /\ UNCHANGED lamp
Leave(w) == /\ busy[w]
            /\ ~lamp
            /\ log # <<>>
            /\ holder' = Nil
            /\ busy' = [busy EXCEPT ![w] = FALSE]
            /\ UNCHANGED <<log, lamp>>
Switch(on) == lamp # on /\ lamp' = on /\ UNCHANGED <<holder, busy, log>>
Next == (\E w \in Worker : Take(w) \/ Leave(w)) \/ \E on \in BOOLEAN : Switch(on)
Spec == Init /\ [][Next]_vars
Weak == Spec /\ WF_vars(Switch(FALSE)) /\ \A w \in Worker : WF_vars(Leave(w))
Strong == Spec /\ WF_vars(Switch(FALSE)) /\ \A w \in Worker : SF_vars(Leave(w))
TypeOK == busy \in [Worker -> BOOLEAN]
Apart(a, b) == ~(busy[a] /\ busy[b])
Alone == /\ Len(log) < 4
         /\ \A v, w \in Worker : v # w => Apart(v, w)
Leaves == \A w \in Worker : busy[w] ~> ~busy[w]
Lit == lamp /\ [][TRUE]_vars
Dark == ~lamp
StaysDark == ~lamp'
Vacuous == Len(log) > 7 => lamp
Trivial == lamp = lamp
Few == Cardinality({log[i].by : i \in DOMAIN log}) < 3
Second == log # <<>> => log[2].note = "in"
Peek(entry) == PrintT(<<"saw", entry>>) /\ lamp' = TRUE /\ UNCHANGED <<holder, busy, log>>
Failing == Next \/ \E entry \in {log[1]} : Peek(entry)
Printing == Peek(TRUE)
====
"""


def line_of(text: str) -> int:
    """The number of the first line of the module with a text."""
    return TURNS[: TURNS.index(text)].count("\n") + 1


def turns(statements: str, *, careful: bool = True, manifest: str = "") -> str:
    """Write the module into the working directory, and return its name."""
    if "SPECIFICATION" not in statements and "NEXT" not in statements:
        statements += " SPECIFICATION Spec"
    constants = f"CONSTANTS Worker = {{ann, bob}} Nil = Nil Careful = {str(careful).upper()}"
    Path("Turns.tla").write_text(TURNS)
    Path("Turns.cfg").write_text(f"{constants}\n{statements}\n")
    if manifest:
        model = '[model]\nname = "turns"\ntitle = "Turns"\nspec = "Turns.tla"'
        Path("manifest.toml").write_text(f'{model}\n{manifest}\n[[instances]]\nname = "two"\n')
    return "Turns.tla"
