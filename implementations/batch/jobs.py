"""Word count and a join, as the functions that both our workers and Spark run."""

from __future__ import annotations

import sys
import zlib
from argparse import ArgumentParser, Namespace
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass
from itertools import product
from pathlib import Path

Pair = tuple[bytes, bytes]


@dataclass(frozen=True)
class MapReduceJob:
    """`map` turns a line into pairs. `reduce` turns a key and its values by file into lines."""

    map: Callable[[bytes], Iterable[Pair]]
    reduce: Callable[[bytes, Sequence[Iterable[bytes]]], Iterable[bytes]]

    def mapped(self, path: Path, split: int, splits: int) -> Iterator[Pair]:
        """Map the lines that begin in one of `splits` equal ranges of a file's bytes."""
        start, end = (path.stat().st_size * one // splits for one in (split, split + 1))
        with path.open("rb") as file:
            if start:
                file.seek(start - 1)
                file.readline()
            while file.tell() < end and (line := file.readline()):
                yield from self.map(line.removesuffix(b"\n"))

    def reduced(self, pairs: Iterable[tuple[int, Pair]], files: int) -> bytes:
        """The sorted lines of a partition, from pairs that come with the number of their file."""
        groups: dict[bytes, list[list[bytes]]] = defaultdict(lambda: [[] for _ in range(files)])
        for file, (key, value) in pairs:
            groups[key][file].append(value)
        lines = (line for key, values in groups.items() for line in self.reduce(key, values))
        return b"".join(line + b"\n" for line in sorted(lines))

    def sequential(self, files: Sequence[Path], partitions: int) -> list[bytes]:
        """The output files of a run without workers or splits."""
        parts: list[list[tuple[int, Pair]]] = [[] for _ in range(partitions)]
        for number, path in enumerate(files):
            for pair in self.mapped(path, 0, 1):
                parts[zlib.crc32(pair[0]) % partitions].append((number, pair))
        return [self.reduced(part, len(files)) for part in parts]


def _words(line: bytes) -> Iterable[Pair]:
    return ((word, b"1") for word in line.split())


def _count(word: bytes, counts: Sequence[Iterable[bytes]]) -> Iterable[bytes]:
    return [b"%s\t%d" % (word, sum(int(one) for file in counts for one in file))]


def _row(line: bytes) -> Iterable[Pair]:
    key, _, rest = line.partition(b"\t")
    return [(key, rest)]


def _join(key: bytes, tables: Sequence[Iterable[bytes]]) -> Iterable[bytes]:
    return (b"\t".join((key, *rows)) for rows in product(*tables))


JOBS = {"wordcount": MapReduceJob(_words, _count), "join": MapReduceJob(_row, _join)}


def part(folder: Path, partition: int) -> Path:
    """The final name of a partition, as in Hadoop and Spark."""
    return folder / f"part-{partition:05}"


def parse(parser: ArgumentParser, arguments: Sequence[str] | None) -> Namespace:
    """Add the options that both engines have, and read a command line."""
    parser.add_argument("job", choices=JOBS)
    parser.add_argument("files", nargs="+", type=lambda name: Path(name).resolve())
    parser.add_argument("--output", type=Path, required=True, help="a new folder")
    parser.add_argument("--workers", type=int, default=2)
    parser.add_argument("--partitions", type=int, default=4)
    parser.add_argument("--kill", type=int, default=0, help="workers to kill on the way")
    parser.add_argument("--compare", action="store_true", help="compare with a sequential run")
    given = parser.parse_args(arguments)
    if min(given.workers, given.partitions) < 1 or not 0 <= given.kill <= given.partitions:
        parser.error("--workers and --partitions start at 1; --kill is from 0 to --partitions")
    if given.output.exists() and not getattr(given, "resume", False):
        parser.error(f"{given.output} exists already")
    for path in given.files:
        if not path.is_file():
            parser.error(f"{path} is not a file")
    return given


def compare(given: Namespace) -> int:
    """Carry out `--compare`, and return the exit status."""
    if not given.compare:
        return 0
    written = [part(given.output, one).read_bytes() for one in range(given.partitions)]
    same = written == JOBS[given.job].sequential(given.files, given.partitions)
    sys.stdout.write(f"the output {'equals' if same else 'DIFFERS from'} the sequential one\n")
    return int(not same)
