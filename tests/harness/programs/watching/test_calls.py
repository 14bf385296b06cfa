"""The numbers of the calls and the seccomp filter, for both processors."""

import platform
import re
import socket
import struct
from pathlib import Path

import pytest

from quorate.harness.programs.watching import calls

HEADERS = {
    "x86_64": "/usr/include/x86_64-linux-gnu/asm/unistd_64.h",
    "aarch64": "/usr/include/asm-generic/unistd.h",
}
CREATE = 0o100


def decision(machine, number, *arguments, architecture=None):
    """Interpret the filter as the kernel does."""
    code = architecture or calls.ARCHITECTURES[machine][0]
    data = struct.pack("<iIQ6Q", number, code, 0, *(*arguments, *[0] * 6)[:6])
    program = list(struct.iter_unpack("HBBI", calls.seccomp_filter(machine)))
    at = value = 0
    while True:
        operation, if_true, if_false, operand = program[at]
        at += 1
        if operation == 0x06:
            return operand
        if operation == 0x20:
            (value,) = struct.unpack_from("<I", data, operand)
        else:
            tests = {0x15: value == operand, 0x25: value > operand, 0x45: value & operand}
            at += if_true if tests[operation] else if_false


def number_of(machine, name):
    return getattr(calls.SYSCALLS[name], machine)


@pytest.mark.parametrize("machine", HEADERS)
def test_the_numbers_are_those_of_the_kernels_headers(machine):
    header = Path(HEADERS[machine])
    if not header.exists():
        pytest.skip(f"{header} is not installed")
    defined = re.findall(r"#define __NR(?:3264)?_(\w+)\s+(\d+)", header.read_text())
    known = {name: int(number) for name, number in defined}
    wanted = {name: known.get(name) for name in calls.SYSCALLS}
    assert {name: number_of(machine, name) for name in calls.SYSCALLS} == wanted
    assert calls.ARCHITECTURES[machine][1] == known["seccomp"]


@pytest.mark.slow
@pytest.mark.parametrize("machine", HEADERS)
def test_the_filter_pauses_the_listed_calls_and_no_others(machine):
    paused = {x for x in range(500) if decision(machine, x, *[0xFFFF] * 6) == calls.NOTIFY}
    assert paused == set(calls.numbered(machine))
    sync = number_of(machine, "fsync")
    assert decision(machine, sync, 5, architecture=0x40000003) == calls.ALLOW


@pytest.mark.parametrize("machine", HEADERS)
@pytest.mark.parametrize(
    ("name", "passing", "paused"),
    [
        ("write", (2,), (3,)),
        ("openat", (3, 0, 0), (3, 0, CREATE)),
        ("mmap", (0, 0, 3, 2), (0, 0, 3, 1)),
        ("mmap", (0, 0, 1, 1), (0, 0, 2, 1)),
    ],
)
def test_a_call_that_changes_no_file_passes(machine, name, passing, paused):
    number = number_of(machine, name)
    assert decision(machine, number, *passing) == calls.ALLOW
    assert decision(machine, number, *paused) == calls.NOTIFY


@pytest.mark.parametrize(("fact", "value"), [("machine", "riscv64"), ("release", "4.19.0")])
def test_another_system_is_named(monkeypatch, fact, value):
    monkeypatch.setattr(platform, fact, lambda: value)
    with socket.socket(socket.AF_UNIX) as channel, pytest.raises(calls.Unwatchable, match=value):
        calls.watched_command(channel)
