"""Calls of TLC on one small module, each with the status and a line that TLC gives."""

from __future__ import annotations

from pathlib import Path
from typing import NamedTuple

MODULE = r"""---- MODULE M ----
EXTENDS Integers, Sequences, TLC
CONSTANT P
VARIABLES x, f
vars == <<x, f>>
Init == x = 0 /\ f = [p \in P |-> [n |-> <<"a", {TRUE}>>]]
Inc(p) == /\ x < 2
          /\ x' = x + 1
          /\ f' = [f EXCEPT ![p].n = <<>>]
Back == x = 2 /\ x' = 1 /\ UNCHANGED f
Never == x = 9 /\ UNCHANGED vars
Up == \E p \in P : Inc(p)
Next == Up \/ Back \/ Never
Spec == Init /\ [][Next]_vars
Fair == Spec /\ WF_vars(Next)
Small == x < 2
Zero == x # 0
One == x # 1
Rises == [][x' > x]_vars
Always == []Small
Both == []Small /\ Rises
Starts == x = 1
Settles == <>[](x = 2)
Reaches == <>(x = 2)
Broken == <<1>>[x + 1] = 1
Fails == x' = x + <<1>>[x + 1] /\ UNCHANGED f
Asserts == Assert(x < 1, "too big") /\ x' = x + 1 /\ UNCHANGED f
Deep == TLCGet("stats").diameter = 9
Alias == [y |-> x + 1]
Prints == x < 2 /\ PrintT(<<"at", x>>) /\ Print("s", TRUE) /\ x' = x + 1 /\ UNCHANGED f
Quiet == IF x > 5 THEN PrintT("never") ELSE TRUE
Stays == [](x = 2 => [](x = 2))
Shown == x
Nothing == x \in {} /\ f = 0
ASSUME P # {}
Tiny == Assert(x < 1, "too big")
Risky == Init /\ Tiny /\ Assert(x > 0, "too small")
Skips == x # 1 \/ <<1>>[x + 1] = 1
Tells == [](x = 1 => <>(x = 2 /\ PrintT("n") /\ <>(x = 1)))
Top == x = 2
Arrives == x' = 2
Falls == x' < x
Climbs == x' > x
Early == TLCGet("level") < 3
Talks == PrintT(<<"at", x>>)
Narrow == TLCGet("diameter") < 2
Ranged == TLCGet("diameter") \in 1..9
Stamped == x = TLCGet("level") /\ f = [p \in P |-> [n |-> <<>>]]
ASSUME TLCSet(7, 2)
Registered == x < TLCGet(7)
Named == (CHOOSE s \in {"alice", ""} : TRUE) = "" \/ x = 0
Signed == (CHOOSE s \in {"x", "+", "*"} : TRUE) # "*" \/ x = 0
Untimed == P = {} => JavaTime > x
Mixed == \E t \in {<<IF k = 3 THEN "a" ELSE k>> : k \in 1..4} : x' = x /\ f' = f
Stores == x' = x /\ f' = {<<1>>, <<2, 2>>} \cup {<<"a">>}
Tagged == x = 0 /\ f = {<<1, 1>>, <<2, "a">>, <<3, {}>>}
Leaves == x' = 2 /\ f' = {<<0, x>>, <<1, x>>, <<1, "a">>}
Outside == x \in {0, 2} /\ f = IF x = 0 THEN {} ELSE {<<0, x>>, <<1, x>>, <<1, "a">>}
Idles == UNCHANGED vars
====
"""
OTHER = """---- MODULE Other ----
LOCAL INSTANCE TLC
Shallow == TLCGet("stats").diameter = 2
====
"""
SPEC = "SPECIFICATION Spec"
FAIR = "SPECIFICATION Fair"
PASSED = "Model checking completed. No error has been found."
STARTED = "Computing initial states..."
NO_START = "Error: There is no state satisfying the initial state predicate"


class Case(NamedTuple):
    """`is_exact`: TLC's trace is the same, and so is all that the spec prints."""

    cfg: str
    status: int
    line: str
    flags: str = ""
    is_exact: bool = True
    members: str = "a, b"

    def write(self, folder: Path = Path()) -> list[str]:
        """Write the files, and return the arguments."""
        (folder / "M.tla").write_text(MODULE)
        (folder / "Other.tla").write_text(OTHER)
        (folder / "Own.cfg").write_text(f"CONSTANT P = {{{self.members}}}\n{self.cfg}\n")
        return ["-noTE", "-config", "Own", *self.flags.split(), "M"]


CASES = {
    "pass": Case(SPEC, 0, "12 states generated, 7 distinct states found, 0 states left on queue."),
    "coverage": Case(
        SPEC, 0, "<Inc line 7, col 1 to line 7, col 6 of module M>: 5:8", "-coverage 1"
    ),
    "invariant": Case(f"{SPEC} INVARIANT Small", 12, "Error: Invariant Small is violated."),
    "tool": Case(f"{SPEC} INVARIANT Small", 12, "@!@!@STARTMSG 2110:1 @!@!@", "-tool"),
    "initial": Case(
        f"{SPEC} INVARIANT Zero", 12, "Error: Invariant Zero is violated by the initial state:"
    ),
    "always": Case(f"{SPEC} PROPERTY Always", 12, "Error: Invariant Small is violated."),
    "both": Case(f"{SPEC} PROPERTY Both", 12, "Error: Invariant Small is violated."),
    "starts": Case(
        f"{SPEC} PROPERTY Starts", 13, "Error: Property Starts is violated by the initial state:"
    ),
    "step": Case(f"{SPEC} PROPERTY Rises", 13, "Error: Action property Rises is violated."),
    "lasso": Case(
        f"{FAIR} PROPERTY Settles",
        13,
        "Back to state 2: <Back line 10, col 9 to line 10, col 38 of module M>",
        members="a",
    ),
    "stuttering": Case(
        f"{SPEC} PROPERTY Reaches", 13, "Error: Temporal property Reaches was violated.", "", False
    ),
    "formula that prints": Case(f"{FAIR} PROPERTY Tells", 0, PASSED, "", False),
    "progress": Case(f"{FAIR} PROPERTY Reaches", 0, PASSED),
    "deadlock": Case("INIT Init NEXT Up", 11, "Error: Deadlock reached."),
    "no deadlock": Case("INIT Init NEXT Up CHECK_DEADLOCK TRUE", 0, PASSED, "-deadlock"),
    "alias": Case(f"{SPEC} INVARIANT Small ALIAS Alias", 12, "y = 3"),
    "assert": Case("INIT Init NEXT Asserts", 14, '"too big"'),
    "undefined step": Case("INIT Init NEXT Fails", 75, "Error: The behavior up to this point is:"),
    "undefined invariant": Case(
        f"{SPEC} INVARIANT Broken", 76, "Error: Evaluating invariant Broken failed.", members="a"
    ),
    "asserting invariant": Case(f"{SPEC} INVARIANT Tiny", 76, '"too big"', members="a"),
    "asserting start": Case("INIT Risky NEXT Next", 75, '"too small"'),
    "invariant and property": Case(
        f"{SPEC} INVARIANT Small PROPERTY Small", 12, "Error: Invariant Small is violated."
    ),
    "assumption": Case(
        SPEC,
        10,
        "Error: Assumption line 35, col 8 to line 35, col 13 of module M is false.",
        members="",
    ),
    "postcondition": Case(
        f"{SPEC} POSTCONDITION Deep",
        10,
        "Error: Postcondition Deep at line 28, col 9 to line 28, col 36 of module M is false.",
    ),
    "witness inside": Case(f"{SPEC} _POSSIBLE Zero Climbs CONSTRAINT Small Early", 0, PASSED),
    "witness outside": Case(f"{SPEC} _POSSIBLE Top CONSTRAINT Small", 10, STARTED),
    "witness too deep": Case(f"{SPEC} _POSSIBLE Arrives CONSTRAINT Early", 10, STARTED),
    "witness that leaves": Case(f"{SPEC} _POSSIBLE Arrives CONSTRAINT Small", 10, STARTED),
    "witness beyond": Case(f"{SPEC} _POSSIBLE Falls CONSTRAINT Small", 10, STARTED),
    "witness that is cut": Case(f"{SPEC} _POSSIBLE Falls ACTION_CONSTRAINT Climbs", 10, STARTED),
    "witness after a cut": Case(f"{SPEC} _POSSIBLE Zero ACTION_CONSTRAINT Falls", 0, PASSED),
    "witness and print": Case(f"{SPEC} _POSSIBLE Top CONSTRAINT Talks", 0, PASSED, "", False),
    "added postcondition": Case(
        SPEC, 10, "Computing initial states...", "-postCondition Other!Shallow"
    ),
    "added invariant": Case(SPEC, 12, "/\\ x = 1", "-inv x#1"),
    "level": Case(SPEC, 12, "/\\ x = 2", "-invlevel 3"),
    "configuration": Case(f"{SPEC} INVARIANT Nope", 151, "Semantic processing of module M"),
    "no start": Case("INIT Nothing NEXT Next", 0, PASSED),
    "no start, postcondition": Case(
        "INIT Nothing NEXT Next POSTCONDITION Deep",
        10,
        "Error: Postcondition Deep at line 28, col 9 to line 28, col 36 of module M is false.",
    ),
    "continue, start": Case(
        f"{SPEC} PROPERTY Starts",
        13,
        "Error: Property Starts is violated by the initial state:",
        "-continue",
    ),
    "continue, hidden error": Case(f"{SPEC} INVARIANT One Skips", 0, PASSED, "-continue"),
    "continue": Case(f"{SPEC} INVARIANT One Zero PROPERTY Rises", 0, PASSED, "-continue"),
    "print": Case("INIT Init NEXT Prints INVARIANT Quiet", 0, '<<"at", 1>>', "-deadlock"),
    "runs": Case(
        f"{FAIR} PROPERTY Reaches", 0, "Semantic processing of module M", "-simulate num=3", False
    ),
    "runs invariant": Case(
        f"{SPEC} INVARIANT Small", 12, "Error: Invariant Small is violated.", "-simulate", True, "a"
    ),
    "runs formula": Case(
        f"{FAIR} PROPERTY Stays", 13, "Semantic processing of module M", "-simulate", False
    ),
    "formula": Case(
        f"{FAIR} PROPERTY Stays", 13, "Error: Temporal property Stays was violated.", "", False
    ),
    "view": Case(f"{FAIR} PROPERTY Reaches VIEW Shown", 0, PASSED),
    "refinement under a constraint": Case(f"{FAIR} PROPERTY Fair CONSTRAINT Small", 0, PASSED),
    "constraint": Case(f"{FAIR} PROPERTY Reaches CONSTRAINT Small", 0, PASSED),
    "bound on the diameter": Case(f"{SPEC} CONSTRAINT Narrow", 0, PASSED, members="a"),
    "range of the diameter": Case(
        f"{SPEC} CONSTRAINT Ranged INVARIANT Small", 12, "Error: Invariant Small is violated."
    ),
    "empty string": Case(f"{SPEC} INVARIANT Named", 12, "Error: Invariant Named is violated."),
    "signs": Case(f"{SPEC} INVARIANT Signed", 12, "Error: Invariant Signed is violated."),
    "level at the start": Case(
        "INIT Stamped NEXT Next INVARIANT Zero",
        12,
        "Error: Invariant Zero is violated by the initial state:",
    ),
    "register of an assumption": Case(
        f"{SPEC} INVARIANT Registered", 12, "Error: Invariant Registered is violated."
    ),
    "refused operator, switched off": Case(f"{SPEC} INVARIANT Untimed", 0, PASSED),
    "kinds in a set that is enumerated": Case("INIT Init NEXT Mixed", 75, STARTED, "", False),
    "kinds in a set of a next state": Case("INIT Init NEXT Stores", 75, STARTED, "", False),
    "kinds in a set outside": Case("INIT Init NEXT Leaves CONSTRAINT Small", 0, PASSED),
    "kinds in a start outside": Case("INIT Outside NEXT Idles CONSTRAINT Small", 0, PASSED),
    "kinds behind a tag": Case("INIT Tagged NEXT Idles", 0, PASSED),
    "runs deadlock": Case("INIT Init NEXT Up", 11, "Error: Deadlock reached.", "-simulate", False),
    "runs constraint": Case(
        f"{SPEC} CONSTRAINT Small", 11, "Error: Deadlock reached.", "-simulate num=1", True, "a"
    ),
    "runs, no start": Case("INIT Nothing NEXT Next", 255, f"{NO_START}.", "-simulate num=1"),
    "runs, start outside": Case(
        f"{SPEC} CONSTRAINT Zero", 255, f"{NO_START} and the state-constraint(s).", "-simulate"
    ),
    "runs continue, start": Case(
        f"{SPEC} INVARIANT Zero",
        12,
        "Error: Invariant Zero is violated by the initial state:",
        "-simulate num=2 -continue",
    ),
    "runs continue, deadlock": Case(
        "INIT Init NEXT Up", 0, "Error: Deadlock reached.", "-simulate num=2 -continue", True, "a"
    ),
    "runs lasso": Case(
        f"{FAIR} PROPERTY Settles",
        13,
        "Error: The following behavior constitutes a counter-example:",
        "-simulate",
        False,
    ),
}
