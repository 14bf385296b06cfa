import { Declined, LAPSED, Lease } from "./lease.mjs";
import { test } from "./quorate/lease/actions.mjs";

test(
  async (run) => {
    let lease = await Lease.open(run.folder("data"));
    return {
      acquire: (c) => lease.acquire(c),
      release: (c) => lease.release(c),
      async restart() {
        run.cancelTimers();
        lease = await Lease.open(run.folder("data"));
      },
      project: () => ({ holder: lease.value.replace(LAPSED, ""), lapsed: lease.value === LAPSED }),
    };
  },
  { refusals: [Declined], concurrent: true, clock: true },
);
