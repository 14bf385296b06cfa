// One lease, which a reaper ends. The variable MISTAKE plants a mistake.

// @ts-ignore: the types of Node.js need not be installed
import { open, readFile, rename, writeFile } from "node:fs/promises";
// @ts-ignore
import { setTimeout as sleep } from "node:timers/promises";

export const LAPSED = "lapsed";
const HOUR = 3_600_000;
const mistake: string | undefined = (globalThis as any).process.env.MISTAKE;

export class Declined extends Error {}

export class Lease {
  private turn: Promise<unknown> = Promise.resolve();
  private deadline = Date.now() + HOUR;

  /** The value is the holder, or why there is none. */
  private constructor(private folder: string, public value: string) {
    if (mistake !== "no_reaper_after_restart" || !this.isHeld) setInterval(() => this.reap(), 60_000);
  }

  static async open(folder: string) {
    return new Lease(folder, await readFile(`${folder}/lease`, "utf8").catch(() => ""));
  }

  private get isHeld() {
    return this.value !== "" && this.value !== LAPSED;
  }

  async acquire(client: string) {
    await sleep(5); // as a batch of requests would
    await this.inTurn(async () => {
      if (this.isHeld) throw new Declined("it is held");
      this.deadline = Date.now() + HOUR;
      await this.store(client);
    });
  }

  async release(client: string) {
    await this.inTurn(async () => {
      if (this.value !== client) throw new Declined("it is not yours");
      await this.store("");
    });
  }

  private reap() {
    if (mistake === "looks_before_its_turn") {
      return this.isHeld && Date.now() >= this.deadline && this.inTurn(() => this.store(LAPSED));
    }
    const work = async () => this.isHeld && Date.now() >= this.deadline && this.store(LAPSED);
    return mistake === "reaps_unlocked" ? work() : this.inTurn(work);
  }

  private inTurn(work: () => Promise<unknown>) {
    const done = this.turn.then(work);
    this.turn = done.catch(() => {});
    return done;
  }

  private async store(value: string) {
    const draft = `${this.folder}/draft-${value}`;
    await writeFile(draft, value);
    if (mistake !== "reaper_does_not_sync" || value !== LAPSED) await sync(draft);
    await rename(draft, `${this.folder}/lease`);
    await sync(this.folder);
    this.value = value;
  }
}

async function sync(path: string) {
  const file = await open(path);
  await file.sync();
  await file.close();
}
