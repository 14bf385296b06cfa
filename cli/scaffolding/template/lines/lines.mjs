// Carries version 1 of Quorate's JSON lines. This file fits any spec: keep it as it is.

import { constants, openSync, writeSync } from "node:fs";
import { Socket } from "node:net";
import { createInterface } from "node:readline";

/** A folder with two pipes, if Quorate has started this process. */
export const CHANNEL = process.env.QUORATE_CHANNEL;

/** Opens Quorate's pipes, so that the code may print, or else the standard streams. */
export function open() {
  let input = process.stdin;
  let write = (line) => process.stdout.write(line);
  if (CHANNEL) {
    const fd = openSync(`${CHANNEL}/questions`, constants.O_RDONLY | constants.O_NONBLOCK);
    const answers = openSync(`${CHANNEL}/answers`, "w");
    input = new Socket({ fd, readable: true, writable: false });
    write = (line) => writeSync(answers, line);
  }
  return {
    lines: createInterface({ input }),
    send: (answer) => write(`${JSON.stringify(answer)}\n`),
  };
}

/** Returns the text of an exception, with its stack. */
export function describe(error) {
  return error?.stack ?? `thrown: ${error}`;
}
