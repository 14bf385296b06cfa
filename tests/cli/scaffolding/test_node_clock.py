"""The clock of the library for TypeScript, by itself."""

import json
import shutil
import subprocess
from pathlib import Path

import pytest

from quorate.cli.scaffolding import project
from quorate.tests.cli.scaffolding.test_init_nodes import require

TEMPLATE = Path(project.__file__).with_name("template")
HEAD = """
import crypto from "node:crypto";
import { once } from "node:events";
import { promisify } from "node:util";
import { Worker } from "node:worker_threads";
import zlib from "node:zlib";
import { advance, begin } from "./clock.mjs";
import { Player } from "./steps.mjs";

const show = (value) => console.log(JSON.stringify(value));
const sleep = (time) => new Promise((resolve) => setTimeout(resolve, time));

async function player(seconds, apply) {
  const made = new Player({ apply }, () => ({}), { clock: true });
  await made.answer({ type: "start", seconds });
  await made.answer({ type: "begin" });
  return (action) => made.answer({ type: "apply", action });
}
"""


@pytest.fixture
def shown(tmp_path):
    require("node")
    shutil.copytree(TEMPLATE / "native/typescript", tmp_path, dirs_exist_ok=True)
    shutil.copy(TEMPLATE / "lines/lines.mjs", tmp_path)

    def run(script):
        (tmp_path / "script.mjs").write_text(HEAD + script)
        command = "node", tmp_path / "script.mjs"
        return json.loads(subprocess.run(command, stdout=subprocess.PIPE, check=True).stdout)

    return run


def test_the_times_of_two_steps_add_up_on_each_clock(shown):
    script = """
    begin();
    const start = process.hrtime();
    await Promise.all([advance(1500), advance(1000)]);
    show([performance.now(), process.hrtime(start)]);
    """
    assert shown(script) == [2500, [2, 500_000_000]]


@pytest.mark.parametrize(
    "job",
    [
        'promisify(crypto.pbkdf2)("a", "b", 50_000, 8, "sha256")',
        'crypto.subtle.digest("SHA-512", new Uint8Array(1e7))',
        "promisify(zlib.gzip)(crypto.randomBytes(1e6))",
        'zlib.gzipSync(crypto.pbkdf2Sync(crypto.randomUUID(), "b", 1, 8, "sha256"))',
    ],
    ids=["pbkdf2", "subtle", "gzip", "blocking"],
)
def test_the_job_of_a_timer_ends_before_more_time_passes(shown, job):
    script = f"""
    begin();
    const ends = [];
    setInterval(async () => ends.push((await {job}) && performance.now()), 100);
    await advance(250);
    show(ends);
    """
    assert shown(script) == [100, 200]


@pytest.mark.slow
def test_a_step_that_waits_for_a_real_thread_does_not_time_out(shown):
    script = """
    const take = await player(30, () => {
      const thread = new Worker("setTimeout(() => {}, 2500)", { eval: true });
      const late = sleep(60_000).then(() => "timed out");
      return Promise.race([once(thread, "exit").then(() => "done"), late]);
    });
    show([await take("Hash"), await take("Hash")]);
    """
    assert shown(script) == [{"result": "done"}] * 2


@pytest.mark.slow
def test_a_step_that_sleeps_for_long_is_no_hang_and_fires_no_later_timer(shown):
    script = """
    let hasFired = false;
    const take = await player(4, () => {
      setTimeout(() => (hasFired = true), 9_000_000);
      return sleep(3_600_000).then(() => "awake");
    });
    show([await take("Sleep"), await take("Sleep"), hasFired]);
    """
    assert shown(script) == [{"result": "awake"}, {"result": "awake"}, False]
