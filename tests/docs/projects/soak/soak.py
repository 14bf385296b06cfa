# ruff: noqa: T201
import mirror
import mirror_adapter

from quorate.checkers.code.simulation import InvariantMonitor
from quorate.harness.simulation import Faults, simulate
from quorate.language import instantiate

instance = instantiate(mirror.Mirror, {"servers": 5})
judge = InvariantMonitor(instance.ir, instance.universe)
bad_network = Faults(loss=0.3, duplicate=0.1, crash=0)
for seed in range(10):
    run = simulate(
        instance, mirror_adapter.adapter, seed=seed, events=500, faults=bad_network, watch=judge
    )
    assert run.violated is None, run.log()
print(run.log().splitlines()[0])
