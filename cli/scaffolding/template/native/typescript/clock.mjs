// Puts the code's timers under the test's control. This file fits any spec: keep it as it is.
//
// The date is that of node:test. Its mock timers would not do: they ignore `refresh`, and do not
// say when the next one is due, so the promises of one firing could not settle before the next.

import { createHook } from "node:async_hooks";
import { syncBuiltinESMExports } from "node:module";
import { mock } from "node:test";
import timers from "node:timers";
import promises from "node:timers/promises";

/** The functions that the library itself needs. */
export const real = { setInterval, clearInterval, sleep: promises.setTimeout };

const PATIENCE = 1000; // real milliseconds that a step waits before the clock may leap
const SECOND = 1_000_000_000n; // nanoseconds
const pending = new Set();
const sleepers = new Set(); // the actions that are known to wait for a timer
const jobs = new Set();
let isInstalled = false;
let advancing = 0;
let numbers = 0;
let resting;
let turn = Promise.resolve();

class Timer {
  constructor(work, delay, repeats) {
    Object.assign(this, { work, repeats, delay: delay >= 1 && delay < 2 ** 31 ? +delay : 1 });
    this.refresh();
  }

  refresh() {
    this.due = Date.now() + Math.trunc(this.delay);
    pending.delete(this);
    if (!this.isClosed) pending.add(this);
    return this;
  }

  close() {
    this.isClosed = true;
    return this.refresh();
  }

  number = ++numbers;
  [Symbol.toPrimitive] = () => this.number;
  ref = () => this;
  unref = () => this;
  hasRef = () => true;
}

function sleep(delay, value, { signal } = {}) {
  return new Promise((resolve, reject) => {
    const abort = () => {
      timer.close();
      const error = new Error("The operation was aborted", { cause: signal.reason });
      reject(Object.assign(error, { name: "AbortError", code: "ABORT_ERR" }));
    };
    const timer = new Timer(() => {
      signal?.removeEventListener("abort", abort);
      resolve(value);
    }, delay);
    if (signal?.aborted) abort();
    signal?.addEventListener("abort", abort);
  });
}

function abortAfter(delay) {
  const controller = new AbortController();
  new Timer(() => controller.abort(new DOMException("timed out", "TimeoutError")), delay);
  return controller.signal;
}

/** Replaces the timers of this process, and cancels those of an earlier run. */
export function begin() {
  cancelTimers();
  if (isInstalled) return;
  try {
    mock.timers.enable({ apis: ["Date"], now: Date.UTC(2000, 0) });
  } catch (cause) {
    throw new Error("the option `clock` needs Node.js 20.11", { cause });
  }
  const starter = (repeats) => {
    return (work, delay, ...given) => new Timer(() => work(...given), delay, repeats);
  };
  const clear = (timer) => {
    (timer?.close ? timer : [...pending].find(({ number }) => number === +timer))?.close();
  };
  const own = { setTimeout: starter(false), setInterval: starter(true) };
  own.setTimeout[Symbol.for("nodejs.util.promisify.custom")] = sleep;
  for (const holder of [globalThis, timers]) {
    Object.assign(holder, own, { clearTimeout: clear, clearInterval: clear });
  }
  promises.setTimeout = sleep;
  promises.scheduler.wait = (delay, options) => sleep(delay, undefined, options);
  promises.setInterval = async function* (...given) {
    for (;;) yield await sleep(...given);
  };
  AbortSignal.timeout = abortAfter;
  performance.now = () => Date.now() - Date.UTC(2000, 0);
  const nanoseconds = () => BigInt(performance.now()) * 1_000_000n;
  process.hrtime = ([seconds, rest] = [0, 0]) => {
    const since = nanoseconds() - BigInt(seconds) * SECOND - BigInt(rest);
    return [Number(since / SECOND), Number(since % SECOND)];
  };
  process.hrtime.bigint = nanoseconds;
  syncBuiltinESMExports();
  watchJobs();
  isInstalled = true;
}

/** Notes the work of crypto and zlib in other threads, which Node.js does not list as active. */
function watchJobs() {
  const init = (id, type, _, job) => {
    const name = type === "ZLIB" ? "write" : type.endsWith("REQUEST") && "run";
    const start = name && job[name];
    if (!start) return;
    job[name] = (...given) => {
      const result = start.apply(job, given); // A blocking call returns its outcome.
      if (result === undefined || result instanceof Promise) jobs.add(id);
      return result;
    };
  };
  createHook({ init, before: (id) => jobs.delete(id) }).enable();
}

/** Cancels all timers, so that the code which waits for them never wakes. */
export function cancelTimers() {
  for (const timer of pending) timer.close();
}

/** Waits until no promise can go on, and no job or call on a file is under way. */
export function rest() {
  return (resting ??= awaitRest()); // Two such loops would keep each other busy.
}

async function awaitRest() {
  for (let active = ["Immediate"]; active.length || jobs.size; ) {
    await (active.includes("Immediate") ? promises.setImmediate() : real.sleep(1));
    active = process.getActiveResourcesInfo().filter((name) => /Req|Immediate/.test(name));
  }
  resting = undefined;
}

/**
 * Lets some milliseconds pass. The work of each timer comes to rest before the next one fires.
 * If that `overlaps` a step, its calls on files are not awaited, since Quorate may be holding one.
 */
export async function advance(time, overlaps = false) {
  if (!isInstalled) throw new Error("this needs the option `clock`");
  const done = turn.then(() => pass(time, overlaps)); // So the times of two steps add up.
  turn = done.catch(() => {});
  await done;
}

async function pass(time, overlaps) {
  const end = Date.now() + time;
  advancing++;
  try {
    let held = overlaps ? requests() : 0;
    const pause = async () => {
      if (!held) return rest();
      for (await promises.setImmediate(); requests() > held || jobs.size; ) await real.sleep(1);
      held = requests();
    };
    for (await pause(); first()?.due <= end; await pause()) fire(first());
    mock.timers.setTime(Math.max(end, Date.now()));
  } finally {
    advancing--;
  }
}

/**
 * Fires the timers for which a step of an action may wait, until it `isOver`.
 * It may wait for a real thread instead. So the clock keeps to the real one until the step
 * `isLate`, unless an earlier step of that action has ended with a timer.
 */
export async function serveWaiting(action, isOver, isLate) {
  let waited = 0;
  for (await rest(); !isOver(); await rest()) {
    const isForTimer = isLate() || (waited >= PATIENCE && sleepers.has(action));
    const mayLeap = isForTimer && pending.size && !advancing;
    if (!mayLeap) await real.sleep(1).then(rest);
    if (advancing || isOver()) continue;
    waited++;
    if (first()?.due <= (mayLeap ? Infinity : Date.now() + 1)) {
      fire(first());
      await rest().then(() => promises.setImmediate()); // The step rests too before it is over.
      if (isOver() && (mayLeap || waited >= PATIENCE)) sleepers.add(action);
    } else {
      mock.timers.setTime(Date.now() + 1);
    }
  }
}

function requests() {
  return process.getActiveResourcesInfo().filter((name) => /Req/.test(name)).length;
}

function first() {
  let found;
  for (const timer of pending) if (!found || timer.due < found.due) found = timer;
  return found;
}

function fire(timer) {
  mock.timers.setTime(timer.due);
  if (timer.repeats) timer.refresh();
  else pending.delete(timer);
  timer.work();
}
