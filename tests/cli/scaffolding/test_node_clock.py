"""The clock of the library for TypeScript, by itself."""

import json
import subprocess
from pathlib import Path

from quorate.cli.scaffolding import project
from quorate.tests.cli.scaffolding.test_init_nodes import require

CLOCK = Path(project.__file__).with_name("template") / "native/typescript/clock.mjs"
SCRIPT = """
import { advance, begin } from "CLOCK";
begin();
const start = process.hrtime();
await Promise.all([advance(1500), advance(1000)]);
console.log(JSON.stringify([performance.now(), process.hrtime(start)]));
"""


def test_the_times_of_two_steps_add_up_on_each_clock():
    require("node")
    command = "node", "--input-type=module", "--eval", SCRIPT.replace("CLOCK", CLOCK.as_uri())
    ran = subprocess.run(command, capture_output=True, text=True, check=True)
    assert json.loads(ran.stdout) == [2500, [2, 500_000_000]]
