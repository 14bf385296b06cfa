"""A program gets the same spelling of values in every session, also after a divergence."""

import sys
from pathlib import Path

from quorate.tests.cli.conftest import own_imports, quorate

__all__ = ["own_imports", "quorate"]

MODULE = r"""---- MODULE Batch ----
EXTENDS Naturals
CONSTANT Job
VARIABLE runs
Init == runs = [j \in Job |-> 0]
Run(j) == runs[j] = 0 /\ runs' = [runs EXCEPT ![j] = 1]
Next == \E j \in Job : Run(j)
Once == \A j \in Job : runs[j] <= 1
====
"""
CONFIGURATION = "INIT Init NEXT Next CHECK_DEADLOCK FALSE CONSTANT Job = {j1, j2} INVARIANT Once"
PROGRAM = """
import json, sys

for line in map(json.loads, sys.stdin):
    if line["type"] == "begin":
        state = line["state"]
        with open("begins.txt", "a") as file:
            print(json.dumps(state), file=file)
    answers = {"hello": {"version": 1, "mode": "steps"}, "apply": {"refuse": "never"}}
    answer = {"state": state} if line["type"] == "project" else answers.get(line["type"], {})
    print(json.dumps(answer), flush=True)
"""


def test_the_sessions_that_explain_a_divergence_spell_values_alike(quorate):
    Path("Batch.tla").write_text(MODULE)
    Path("Batch.cfg").write_text(CONFIGURATION)
    Path("program.py").write_text(PROGRAM)
    against = "--against", f"exec:{sys.executable} program.py"
    assert quorate("conform", "Batch.tla", *against).status == 1
    assert quorate("replay", "quorate-traces", *against).status == 1
    assert set(Path("begins.txt").read_text().splitlines()) == {'{"runs": {"j1": 0, "j2": 0}}'}
