"""Starts a node with the options of `quorate serve`, without loading the other commands."""

from __future__ import annotations

import argparse
import gc
import sys
import traceback

from quorate.support.memory import without_collector

with without_collector():  # Modules stay, so collections would only delay the start.
    from .config import USUAL_TIMEOUT, ConfigError, NodeConfig
    from .process import serve

    gc.freeze()


def main() -> int:
    """Run the node, and return the exit status."""
    parser = argparse.ArgumentParser(description="See `quorate serve --help`.")
    parser.add_argument("protocol")
    for name in ("node", "data", "listen", "http"):
        parser.add_argument(f"--{name}", required=True)
    for name in ("peer", "flaw", "set"):
        parser.add_argument(f"--{name}", action="append")
    for name in ("role", "tls-ca", "tls-cert", "tls-key"):
        parser.add_argument(f"--{name}")
    parser.add_argument("--timeout", type=float, default=USUAL_TIMEOUT)
    parser.add_argument("--seed", type=int)
    parser.add_argument("--tied", action="store_true", help="stop when standard input ends")
    given = parser.parse_args()
    try:
        serve(NodeConfig.parse(given.protocol, vars(given)), tied=given.tied)
    except ConfigError as error:
        sys.stderr.write(f"error: {error}\n")
        return 2
    except Exception:  # noqa: BLE001 - Python's own status, 1, would mean a violation
        traceback.print_exc()
        return 4
    return 0


if __name__ == "__main__":
    sys.exit(main())
