// Makes code take the steps of a spec. This file fits any spec: keep it as it is.

import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { Worker } from "node:worker_threads";

import * as clock from "./clock.mjs";
import { describe, open } from "./lines.mjs";
import "./watchdog.mjs"; // so that the compiler copies it

/**
 * @typedef {object} Options The ways in which the code may be tested.
 * @property {Function[]} [refusals] The classes of the errors by which the code refuses a step.
 * @property {boolean} [concurrent] Lets a step begin while another awaits something.
 * @property {boolean} [clock] Fires timers only when Quorate lets time pass. Needs Node.js 20.11.
 * @property {Record<string, string>} [trusted] Actions that the code need not refuse, with reasons.
 * @property {boolean} [keepsPower] Makes a crash end only the process, and keep unsynced writes.
 * @property {boolean} [zeros] Lets a file end in zeros after a loss of power.
 */

/**
 * @typedef {object} Step Read `after` only to learn what the step chooses, and never copy from it.
 * @property {any[]} choices
 * @property {Record<string, any>} before
 * @property {Record<string, any>} after
 */

/** Stands for a variable, or a part of one, that the glue cannot see. */
export const IGNORE = { "#ignore": true };

/** Refuses a step. Any error that is not among the refusals is a finding. */
export class Refusal extends Error {}

/** @param {unknown} condition Refuses a step unless this holds. */
export function refuseUnless(condition) {
  if (!condition) throw new Refusal("the code declines");
}

/** One run of the code, from its first start to the end of the steps. */
export class Run {
  #folder;
  /** @type {(() => unknown)[]} */
  cleanups = [];

  constructor(setup, initial, sent) {
    this.#folder = setup.folder;
    /** @type {string[]} The mistakes that the user has switched on. */
    this.flaws = setup.flaws;
    /** @type {Record<string, any>} The spec's first state. */
    this.initial = initial;
    /** @type {() => void} Says that the code has sent a message, so no crash may undo the step. */
    this.sent = sent;
  }

  /**
   * Returns a folder whose files survive a crash, as far as they are synced. It is empty at first.
   * @param {string} name With several nodes, give each the folder with its name in the spec.
   * @returns {string}
   */
  folder(name) {
    const path = join(this.#folder, name.replaceAll("/", "-"));
    mkdirSync(path, { recursive: true });
    return path;
  }

  /**
   * Lets time pass within a step, for a spec that has a step for that. Needs the option `clock`.
   * @param {number} milliseconds
   */
  async advance(milliseconds) {
    await clock.advance(milliseconds);
  }

  /** Cancels all timers, as a crash of the whole process does. Needs the option `clock`. */
  cancelTimers() {
    clock.cancelTimers();
  }

  /** @param {() => unknown} release Is called at the end of the run. */
  cleanup(release) {
    this.cleanups.push(release);
  }
}

/** Answers the lines of the mode "steps", from Quorate or from a saved run. */
export class Player {
  setup = { seconds: 10 };
  sent = () => {};
  #run;
  #glue;

  constructor(spec, start, options) {
    this.spec = spec;
    this.start = start;
    this.hasClock = options.clock;
    this.refusals = [Refusal, ...(options.refusals ?? [])];
  }

  /** Handles a line, and turns an error or a hang into its answer. */
  async answer(line) {
    const { seconds } = this.setup;
    let ticker;
    // Ticks are counted in place of seconds, so that a pause in a debugger is no hang.
    let ticks = 0;
    const late = new Promise((resolve) => {
      const hang = { hang: `no answer within ${seconds} s: it awaits something for ever` };
      ticker = clock.real.setInterval(() => ++ticks > 10 * seconds && resolve(hang), 100);
    });
    let isOver = false;
    const work = [this.#handle(line)];
    const isLate = () => ticks > 8 * seconds; // four fifths of the time until a hang
    if (this.hasClock) work.push(clock.serveWaiting(line.action, () => isOver, isLate));
    const done = Promise.race(work).catch((error) => ({ panic: describe(error) }));
    return Promise.race([done, late]).finally(() => {
      isOver = true;
      clock.real.clearInterval(ticker);
    });
  }

  async #handle(line) {
    const answer = {};
    try {
      if (line.type === "start") {
        this.setup = line;
      } else if (line.type === "begin") {
        if (this.hasClock) clock.begin();
        this.#run = new Run(this.setup, line.state, () => this.sent());
        this.#glue = await this.start(this.#run, this.setup.constants);
      } else if (line.type === "apply") {
        answer.result = plain(await this.spec.apply(this.#glue, line));
      } else if (line.type === "advance") {
        await clock.advance(Math.round(1000 * line.seconds), line.id && !line.alone);
        await clock.rest();
      } else if (line.type === "close") {
        while (this.#run?.cleanups.length) await this.#run.cleanups.pop()();
      }
    } catch (error) {
      if (this.refusals.some((kind) => error instanceof kind)) return { refuse: String(error) };
      throw error;
    }
    if (this.hasClock && !line.id) await clock.rest();
    if (line.type === "project" || line.project) answer.state = plain(await this.#glue.project());
    return answer;
  }
}

/** Takes Quorate's steps until its input ends. */
export async function serve(spec, start, options) {
  const { lines, send } = open();
  const player = new Player(spec, start, options);
  const progress = new Float64Array(new SharedArrayBuffer(16));
  new Worker(new URL("watchdog.mjs", import.meta.url), { workerData: { progress } }).unref();
  let launched = 0;
  let uncaught;
  process.on("uncaughtExceptionMonitor", (error) => (uncaught ??= { panic: describe(error) }));
  process.on("unhandledRejection", (error) => (uncaught ??= { panic: describe(error) }));
  player.sent = () => launched > 0 && send({ sent: true });

  async function respond(line) {
    launched += line.id ? 1 : 0;
    progress.set([progress[0] + 1, player.setup.seconds]);
    const answer = await player.answer(line);
    progress[1] = 0;
    launched -= line.id ? 1 : 0;
    send({ ...(uncaught ?? answer), id: line.id });
    uncaught = undefined;
  }

  for await (const text of lines) {
    const line = JSON.parse(text);
    if (line.type === "hello") send(greeting(spec, options));
    else for (const step of line.steps ?? [line]) respond(step);
  }
}

function greeting(spec, { concurrent, clock, trusted, keepsPower, zeros }) {
  const options = { concurrent, clock, trusted, zeros, plain: true };
  const named = { with_states: spec.withStates, power_loss: !keepsPower };
  return { version: 1, mode: "steps", options: { ...options, ...named } };
}

/** Copies a value as JSON, with a list for each Set and an object for each Map. */
function plain(value) {
  const replace = (_, part) => {
    if (part instanceof Map) return Object.fromEntries(part);
    if (part instanceof Set) return [...part];
    return typeof part === "bigint" ? Number(part) : (part ?? null);
  };
  return JSON.parse(JSON.stringify(value, replace));
}
