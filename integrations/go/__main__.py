"""Builds the glue for a Raft library in Go, and prints the path of the program."""

import argparse
import sys

from quorate.support.errors import UsageError

from .building import LIBRARIES, build


def main() -> None:
    """Run the command."""
    parser = argparse.ArgumentParser(prog="python -m quorate.integrations.go", description=__doc__)
    parser.add_argument("library", choices=LIBRARIES)
    try:
        sys.stdout.write(f"{build(parser.parse_args().library)}\n")
    except UsageError as error:
        parser.error(str(error))


if __name__ == "__main__":
    main()
