// A thread that finds the line of a loop which never awaits anything. Keep this file as it is.

import { appendFileSync, existsSync, readFileSync } from "node:fs";
import { Session } from "node:inspector";
import { SourceMap } from "node:module";
import { workerData } from "node:worker_threads";

import { CHANNEL } from "./lines.mjs";

const LATER = 8; // ticks, so that a step which only awaits for ever is reported first

// The shared memory has the number of lines so far, and the seconds for the last; 0 once it ends.
if (workerData?.progress) {
  let known;
  let ticks = 0;
  setInterval(() => {
    const [number, seconds] = workerData.progress;
    ticks = seconds && number === known ? ticks + 1 : 0;
    known = number;
    if (ticks === Math.ceil(10 * seconds) + LATER) interrupt(seconds);
  }, 100);
}

function interrupt(seconds) {
  const session = new Session();
  const urls = new Map();
  session.connectToMainThread();
  session.on("Debugger.scriptParsed", ({ params }) => urls.set(params.scriptId, params.url));
  session.on("Debugger.paused", ({ params }) => {
    const places = params.callFrames.map(({ location: at }) => place(urls.get(at.scriptId), at));
    const hang = [`no answer within ${seconds} s`, ...places].join("\n");
    appendFileSync(`${CHANNEL}/answers`, `${JSON.stringify({ hang })}\n`);
  });
  session.post("Debugger.enable", () => session.post("Debugger.pause"));
}

function place(url, { lineNumber, columnNumber }) {
  const file = url.startsWith("file:") && new URL(`${url}.map`);
  if (!file || !existsSync(file)) return `${url}:${lineNumber + 1}`;
  const map = new SourceMap(JSON.parse(readFileSync(file, "utf8")));
  const { originalSource, originalLine } = map.findEntry(lineNumber, columnNumber);
  return `${new URL(originalSource, url)}:${originalLine + 1}`;
}
