"""Runs three ZooKeeper servers, writes to them, kills them, and saves the events in their logs."""

from __future__ import annotations

import argparse
import json
import re
import shutil
import signal
import sys
from collections.abc import Sequence
from contextlib import closing
from pathlib import Path

from quorate.support.outputs import OutputForm, require_replaceable, write_output
from quorate.support.programs import scratch_folder

from .ensemble import SERVERS, ZooKeeperEnsemble, exercise, missing
from .events import Event, extract

MOST_WRITES = 100
_LOG = OutputForm("log of ZooKeeper", re.compile(r'\{"time": 0, "server": \d, "event": ').match)


def record(writes: int, keep: Path | None) -> list[Event]:
    """Run the ensemble in a temporary folder. Its text logs are copied to `keep`."""
    with scratch_folder("quorate-zookeeper-") as folder:
        try:
            with closing(ZooKeeperEnsemble(folder)) as ensemble:
                exercise(ensemble, writes)
        finally:
            for log in folder.glob("*.log") if keep else ():
                shutil.copy(log, str(keep))
        return extract(
            {one: ensemble.log(one).read_text(errors="surrogateescape") for one in SERVERS}
        )


def main(arguments: Sequence[str] | None = None) -> None:
    """Run the command. It exits with status 2 if it gets no log."""
    parser = argparse.ArgumentParser(f"python -m {__package__}", description=__doc__)
    parser.add_argument("output", type=Path, help="the file for `quorate validate`")
    parser.add_argument("--writes", type=int, default=2, help="writes at each of six stages (2)")
    parser.add_argument("--keep", type=Path, metavar="FOLDER", help="also save the text logs")
    given = parser.parse_args(arguments)
    if not 1 <= given.writes <= MOST_WRITES:
        parser.error(f"--writes {given.writes}: allowed is 1 to {MOST_WRITES}")
    if not given.output.parent.is_dir():
        parser.error(f"there is no folder {given.output.parent}")
    if reason := missing():
        parser.exit(2, f"{reason}\n")
    try:
        require_replaceable(given.output, _LOG, str(given.output))
        if given.keep:
            given.keep.mkdir(parents=True, exist_ok=True)
        events = record(given.writes, given.keep)
        write_output(given.output, "".join(f"{json.dumps(x)}\n" for x in events), _LOG)
    except (OSError, ValueError) as error:
        parser.exit(2, f"{error}\n")
    command = f"quorate validate {given.output} --model zab-zookeeper --map zookeeper"
    sys.stdout.write(f"{len(events)} events; next: {command}\n")


if __name__ == "__main__":
    for ending in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):  # unwind, so that servers stop
        signal.signal(ending, lambda number, _: sys.exit(128 + number))
    main()
