"""Every function reaches a result in a new process without Typer, Rich or the commands."""

import subprocess
import sys
from pathlib import Path

import pytest

from quorate.tests.api.functions.test_commands_agree import FUNCTIONS, KEEPS_HOLDERS, LENDS_TWICE
from quorate.tests.checkers.code.stress.test_maelstrom import NODE
from quorate.tests.cli.commands.test_bisect import cache, trace  # noqa: F401
from quorate.tests.cli.specs import edited, write
from quorate.tests.cli.terminal.project import FILES

SCRIPT = """
import os
import sys

# These imports now fail, in forked workers too.
sys.modules.update(dict.fromkeys(["typer", "rich", "quorate.cli"]))

from quorate import api
from quorate.checkers.code.stress import search
from quorate.checkers.code.stress.workloads import WORKLOADS
from quorate.runtime.postgres import resolve


class NeverRight(WORKLOADS["echo"]):
    def wrong(self, operations):
        return ["it is never right"]


async def nothing_prepared(*_, dry_run):
    return []


def call(status, function, *arguments, **options):
    result = function(*arguments, **options)
    assert result.status == status, result
    assert str(result) and result.document() and result._repr_html_()
    print(function.__name__)
    return result


resolve.resolve = nothing_prepared
call(0, api.resolve, "stand-in")
call(0, api.bisect, sys.argv[1], package="tally", bad="1.2", good="1.10")
os.chdir("lending")
violated = call(1, api.check, "lease", flaws=["impatient"])
call(1, api.replay, violated, against="server")
call(1, api.conform, "lease")
call(1, api.ci, cache=False)
call(1, api.report, trials=0)
call(1, api.validate, "bad.ndjson", "lease")
call(1, api.histories, "stale.jsonl", "register")
call(1, api.interleave, "server.py:two_clients")
call(0, api.import_trace, "foreign.json", "turns.py")
call(1, api.review, "turns.py", {"workers": 1})
call(1, api.mutate, "lease")
call(0, api.infer, "turns.py")
call(0, api.measure, "turns.py", rates="rates.toml", share="idle")
with open("Idle.tla", "w") as file:
    file.write("---- MODULE Idle ----\\n(* --algorithm Idle { { skip } } *)\\n====")
call(0, api.translate, "Idle.tla")
search.FIRST_CHECK = search._AFTER = 0.2
call(1, api.stress, maelstrom=sys.argv[2], workload=NeverRight, only=[], time_limit=600)
"""


@pytest.mark.slow
def test_every_function_works_without_the_command_line(trace):  # noqa: F811
    project = Path("lending")
    project.mkdir()
    for file, text in FILES.items():
        write(project, file, text)
    write(project, "server.py", edited(FILES["server.py"], LENDS_TWICE[1:], KEEPS_HOLDERS[1:]))
    ran = subprocess.run(
        [sys.executable, "-c", SCRIPT, trace, NODE], capture_output=True, text=True
    )
    assert ran.stderr.replace("a library may print\n", "") == ""
    assert sorted(ran.stdout.split()) == sorted(FUNCTIONS.values())
