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
const LEAVES = "the code may have chosen a state from which this run does not go on";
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
    test(run.name, async (t) => {
      let first = 0;
      while (!(await replay(t, run, new Player(spec, start, options), first))) first++;
    });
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

/**
 * Takes the code through a run. Returns false if the code declines the first state with that
 * number, and there is a further one.
 *
 * A line's `outcomes` are the states that the spec allows after it, of which the first is the
 * planned one. Each comes `from` some outcomes of the previous line. The spec may have `more`.
 * For each outcome of the previous line, `told` has the spec's states that the glue gets.
 */
async function replay(t, run, player, first) {
  const folder = mkdtempSync(join(tmpdir(), "quorate-"));
  const planned = {};
  let possible = [0]; // the outcomes that fit all that the glue has shown
  let steps = `${run.note}\nafter these steps:\n`;
  let isDeclined = false;
  let shown;
  for (const line of run.lines.filter(({ type }) => type !== "close")) {
    const outcomes = line.outcomes ?? [{ ...line, from: [0] }];
    const isStuck = (source) => !outcomes.some(({ from }) => from.includes(source));
    if (possible.some(isStuck)) {
      t.skip(LEAVES);
      break;
    }
    const isBegin = line.type === "begin";
    steps += line.text ?? "";
    const told = isBegin ? { state: outcomes[first].state } : line.told?.[possible[0]];
    let answer = await player.answer({ ...line, ...told, folder });
    for (const seconds of line.further ?? []) {
      if (JSON.stringify(answer.state) !== shown) break;
      answer = await player.answer({ ...line, seconds });
    }
    shown = JSON.stringify(answer.state);
    const isRefused = "refuse" in answer;
    isDeclined = isRefused && isBegin && first + 1 < outcomes.length;
    if (isDeclined) break;
    if (isRefused && line.forbidden) answer = await player.answer({ type: "project" });
    Object.assign(planned, line.changes);
    const isReached = (number) => outcomes[number].from.some((x) => possible.includes(x));
    const reached = [...outcomes.keys()].filter(isReached);
    const problemWith = (number) => {
      const outcome = outcomes[number];
      return difference({ ...line, ...outcome }, answer, { ...planned, ...outcome.differs });
    };
    possible = reached.filter((number) => !problemWith(number));
    if (possible.length) continue;
    const mayBeUnlisted = line.more && ("state" in answer || (isRefused && isBegin));
    assert.ok(mayBeUnlisted, steps + problemWith(reached[0]));
    t.skip(LEAVES);
    break;
  }
  const close = { type: "close" };
  const problem = difference(close, await player.answer(close), {});
  assert.ok(!problem, steps + problem);
  rmSync(folder, { recursive: true, force: true });
  return !isDeclined;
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
