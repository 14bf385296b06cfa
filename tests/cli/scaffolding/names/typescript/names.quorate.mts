import { test } from "./quorate/names/actions.mjs";
import { Declined, Registry } from "./src/registry.mjs";

test(
  async (run, constants) => {
    let registry: Registry | null = await Registry.open(run.folder("data"));
    const owner = (name: string) => [name, registry!["owners"].get(name)];
    return {
      register: (n, u) => registry!.register(n, u),
      release: (n, u) => registry!.release(n, u),
      compact: () => registry!.compact(),
      crash: () => void (registry = null),
      recover: async () => void (registry = await Registry.open(run.folder("data"))),
      project: () =>
        registry ? { up: true, owner: new Map(constants.Name.map(owner) as any) } : { up: false },
    };
  },
  { refusals: [Declined], concurrent: true },
);
