"""Start three etcd members, try Chubby's claims on their locks, and write a log for each try.

The exit status is 0 if all experiments ran, whatever they found, and 2 otherwise.
"""

from __future__ import annotations

import argparse
import json
import re
import shutil
import signal
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from quorate.support.outputs import OutputForm, write_output

from .cluster import EtcdError, cluster
from .experiments import EXPERIMENTS
from .recorder import EtcdLockRecorder

_LOG = OutputForm("log of etcd", re.compile(r'\{"event": "(KeepAlive", "client|Second)"').match)


def record(program: str, folder: Path) -> None:
    """Run all experiments."""
    folder.mkdir(parents=True, exist_ok=True)
    with ThreadPoolExecutor(8) as pool, cluster(program) as members:
        for name, (claim, experiment) in EXPERIMENTS.items():
            run = EtcdLockRecorder(members, name, pool)
            path = folder / f"{name}.ndjson"
            kept = experiment(run)
            write_output(path, "".join(f"{json.dumps(x)}\n" for x in run.lines()), _LOG)
            sys.stdout.write(f"{path}: {claim} {'kept' if kept else 'broken'}\n")


def main() -> None:
    """Run the command."""
    parser = argparse.ArgumentParser("python -m quorate.integrations.etcd", description=__doc__)
    parser.add_argument("folder", type=Path, help="the folder for the logs")
    folder = parser.parse_args().folder
    program = shutil.which("etcd")
    if program is None:
        parser.error("etcd is not installed (Debian: etcd-server)")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(2))  # so that the members are stopped
    try:
        record(program, folder)
    except (EtcdError, OSError) as error:
        parser.exit(2, f"error: {error}\n")


if __name__ == "__main__":
    main()
