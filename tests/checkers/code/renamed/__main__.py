"""Holds Quorate to the rule of `rule.py`, on some projects."""

# ruff: noqa: T201 - it is a program

import argparse
import os
import sys
from pathlib import Path

from .projects import benchmark
from .renamer import read_project, renamed
from .rule import AMOUNTS, both_styles, comparisons, write


def _options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog=f"python -m {__package__}", description=__doc__)
    parser.add_argument("projects", nargs="+", help="folders, or a benchmark's PROJECT[/MISTAKE]")
    parser.add_argument("--seed", type=int, default=0, help="chooses the new words")
    parser.add_argument("--fast", action="store_true", help="never go on to the default amounts")
    parser.add_argument("--write", type=Path, help="only write the renamed copies to this folder")
    parser.add_argument("-v", "--verbose", action="store_true", help="show what Quorate has said")
    return parser.parse_args()


def main() -> int:
    options = _options()
    os.environ.setdefault("QUORATE_CONFIRM", "none")
    amounts = AMOUNTS[:1] if options.fast else AMOUNTS
    breaches = 0
    for name in options.projects:
        is_folder = Path(name).is_dir()
        files = read_project(Path(name)) if is_folder else benchmark(name)
        renamings = both_styles(files, options.seed)
        if options.write:
            for style, names in renamings.items():
                write(renamed(files, names), options.write / f"{Path(name).name}-{style}")
            continue
        is_right = not is_folder and "/" not in name
        for found in comparisons(files, renamings, is_right=is_right, amounts=amounts):
            print(f"{'BREACH' if found.is_breach else 'ok':6}  {name}: {found}", flush=True)
            breaches += found.is_breach
            if options.verbose and found.before.verdict is not found.after.verdict:
                print(found.details)
    return int(breaches > 0)


if __name__ == "__main__":
    sys.exit(main())
