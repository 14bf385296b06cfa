// The registry of examples/names. The variable MISTAKE switches one mistake on.

// @ts-ignore: the types of Node.js need not be installed
import { open, readFile, rename } from "node:fs/promises";

const mistake: string | undefined = (globalThis as any).process.env.MISTAKE;

export class Declined extends Error {}

async function synced(path: string, flags: string, change = async (file: any) => {}) {
  const file = await open(path, flags);
  await change(file);
  await file.sync();
  await file.close();
}

export class Registry {
  private owners = new Map<string, string>();
  private queue: Promise<unknown> = Promise.resolve();

  private constructor(private folder: string) {}

  static async open(folder: string): Promise<Registry> {
    const registry = new Registry(folder);
    await synced(`${folder}/log`, "a", async (log) => {
      const data: string = await readFile(`${folder}/log`, "utf8");
      const whole = data.slice(0, data.lastIndexOf("\n") + 1);
      await log.truncate(whole.length);
      for (const [, name, user] of whole.matchAll(/(\S+) (\S+)\n/g)) registry.set(name, user);
    });
    await synced(folder, "r");
    return registry;
  }

  register(name: string, user: string) {
    console.log(user, "wants", name);
    const wasTaken = this.owners.has(name);
    return this.inTurn(() => {
      const isTaken = mistake === "race" ? wasTaken : this.owners.has(name);
      if (isTaken && mistake !== "guard") throw new Declined("taken");
      return this.record(name, user);
    });
  }

  release(name: string, user: string) {
    return this.inTurn(() => {
      if (this.owners.get(name) !== user) throw new Declined("not the owner");
      if (mistake === "panic") throw new RangeError("no release"); // the panic
      while (mistake === "hang"); // the hang
      return this.record(name, "-");
    });
  }

  compact() {
    return this.inTurn(async () => {
      const records = [...this.owners].map(([name, user]) => `${name} ${user}\n`).join("");
      const path = `${this.folder}/${mistake === "durability" ? "log" : "log.new"}`;
      await synced(path, "w", (log) => log.write(records));
      await rename(path, `${this.folder}/log`);
      await synced(this.folder, "r");
    });
  }

  private inTurn(work: () => Promise<void>): Promise<void> {
    const done = this.queue.then(work);
    this.queue = done.catch(() => {});
    return done;
  }

  private async record(name: string, user: string) {
    await synced(`${this.folder}/log`, "a", (log) => log.write(`${name} ${user}\n`));
    this.set(name, user);
  }

  private set(name: string, user: string) {
    if (user === "-") this.owners.delete(name);
    else this.owners.set(name, user);
  }
}
