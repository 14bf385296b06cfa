// Replays saved runs, and has Quorate run its campaign. Keep this file as it is.

import assert from "node:assert";
import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";

import { CHANNEL } from "./lines.mjs";
import { Player, serve } from "./steps.mjs";

const ONLY = "only the saved runs were tested, since Quorate is not installed or is off";
const MISSING =
  "Quorate is not on the PATH, but CI is set. " +
  "Install it, or set QUORATE to the empty string to test only the saved runs";

/**
 * Declares a test for each saved run, and one for the campaign.
 * If Quorate has started this process, it takes Quorate's steps instead.
 * @param {any} spec
 * @param {Function} start
 * @param {import("./steps.mjs").Options} options
 */
export function declareTests(spec, start, options) {
  if (CHANNEL) {
    serve(spec, start, options);
    return;
  }
  for (const run of JSON.parse(readFileSync(spec.runs, "utf8")).runs) {
    test(run.name, () => replay(run, new Player(spec, start, options)));
  }
  test("campaign", (t) => {
    const command = process.env.QUORATE ?? "quorate";
    if (!command) return t.skip(ONLY);
    const ran = spawnSync(command, spec.campaign, { encoding: "utf8" });
    if (ran.error?.code === "ENOENT" && !process.env.QUORATE) {
      assert.ok(!process.env.CI, MISSING);
      return t.skip(ONLY);
    }
    if (ran.error) throw ran.error;
    assert.ok(ran.status === 0, `quorate: status ${ran.status}\n${ran.stdout}${ran.stderr}`);
    t.diagnostic(ran.stdout);
  });
}

async function replay(run, player) {
  const folder = mkdtempSync(join(tmpdir(), "quorate-"));
  const expected = {};
  let steps = `${run.note}\nafter these steps:\n`;
  for (const line of run.lines) {
    steps += line.text ?? "";
    let answer = await player.answer({ ...line, folder });
    if (line.forbidden && "refuse" in answer) answer = await player.answer({ type: "project" });
    Object.assign(expected, line.changes);
    const problem = difference(line, answer, expected);
    assert.ok(!problem, steps + problem);
  }
  rmSync(folder, { recursive: true, force: true });
}

function difference(line, answer, expected) {
  const show = JSON.stringify;
  const failure = ["panic", "hang", "refuse"].find((key) => key in answer);
  if (failure) return `the code fails (${failure}): ${answer[failure]}`;
  if ("result" in line && !fits(answer.result, line.result)) {
    return `the code returns ${show(answer.result)}, but the spec ${show(line.result)}`;
  }
  const state = Object.entries(answer.state ?? {});
  const isBlind = state.every(([, shown]) => shown?.["#ignore"]);
  if (isBlind && line.type === "begin") return "the glue shows no variable";
  const [name, shown] = state.find(([name, shown]) => !fits(shown, expected[name])) ?? [];
  return name && `${name} is ${show(shown)} in the code, but ${show(expected[name])} in the spec`;
}

/** Tells if a value is a way to write the spec's. "#any" lists spellings, and "#set" elements. */
function fits(shown, want) {
  if (shown?.["#ignore"]) return true;
  if (want?.["#any"]) return want["#any"].some((spelling) => fits(shown, spelling));
  if (want?.["#set"]) {
    return (
      Array.isArray(shown) &&
      shown.every((x) => want["#set"].some((y) => fits(x, y))) &&
      want["#set"].every((y) => shown.some((x) => fits(x, y)))
    );
  }
  if (!(shown instanceof Object && want instanceof Object)) return shown === want;
  if (Array.isArray(want) && !Array.isArray(shown)) {
    // A sequence is a function on 1..n.
    return fits(shown, Object.fromEntries(want.map((item, at) => [at + 1, item])));
  }
  return (
    Array.isArray(shown) === Array.isArray(want) &&
    Object.keys(shown).length === Object.keys(want).length &&
    Object.keys(want).every((key) => fits(shown[key], want[key]))
  );
}
