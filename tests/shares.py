"""`pytest --share K/N` runs one of N shares of the cases.

The share of a case follows from its id alone. So N nights run every case, also if other tests are
added or removed in between.
"""

import re
import zlib
from argparse import ArgumentTypeError


def _share(text):
    numbers = re.fullmatch(r"(\d+)/(\d+)", text)
    if not numbers or not 1 <= int(numbers[1]) <= int(numbers[2]):
        raise ArgumentTypeError(f"{text!r} is no share: write 2/7 for the second of seven")
    return int(numbers[1]), int(numbers[2])


def share_of(case_id, count):
    return zlib.crc32(case_id.encode()) % count + 1


def pytest_addoption(parser):
    parser.addoption("--share", type=_share, metavar="K/N", help="one of N shares of the cases")


def pytest_collection_modifyitems(config, items):
    if share := config.getoption("--share"):
        number, count = share
        others = [item for item in items if share_of(item.nodeid, count) != number]
        config.hook.pytest_deselected(items=others)
        items[:] = [item for item in items if share_of(item.nodeid, count) == number]
