"""The limits of a process's memory are read as Linux states them."""

import errno
import resource

import pytest

from quorate.support import memory, system

MIB = 1 << 20


@pytest.fixture
def linux(tmp_path, monkeypatch):
    """Writes files in place of those of Linux, for a process of 100 MiB with 10 MiB resident."""
    monkeypatch.setattr(system, "_PROC", tmp_path)
    monkeypatch.setattr(system, "_GROUPS", tmp_path / "groups")
    (tmp_path / "self").mkdir()
    figures = "VmSize:\t 102400 kB\nVmRSS:\t 10240 kB\nVmData:\t 51200 kB\n"
    (tmp_path / "self/status").write_text(f"Name:\tx\n{figures}")

    def write(groups, limits):
        (tmp_path / "self/cgroup").write_text(groups)
        for name, text in limits.items():
            file = tmp_path / "groups" / name
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_text(f"{text}\n")

    return write


@pytest.mark.parametrize(
    ("groups", "limits"),
    [
        ("0::/\n", {"memory.max": 64 * MIB}),
        ("0::/job/step\n", {"job/step/memory.max": "max", "job/memory.max": 64 * MIB}),
        ("0::/job/step\n", {"job/step/memory.max": 64 * MIB, "job/memory.max": 99 * MIB}),
        ("4:cpu,memory:/a:b\n0::/\n", {"memory/a:b/memory.limit_in_bytes": 64 * MIB}),
        ("4:memory:/of/the/host\n", {"memory/memory.limit_in_bytes": 64 * MIB}),
    ],
)
def test_the_least_limit_of_the_groups_above_a_process_counts(linux, groups, limits):
    linux(groups, limits)
    assert system.machine_memory() == 64 * MIB
    assert memory.free_memory() == 54 * MIB


def test_a_limit_of_addresses_counts(linux, monkeypatch):
    limits = {resource.RLIMIT_AS: 130 * MIB}
    monkeypatch.setattr(
        resource, "getrlimit", lambda kind: (limits.get(kind, resource.RLIM_INFINITY), 0)
    )
    assert system.free_addresses() == memory.free_memory() == 30 * MIB
    limits[resource.RLIMIT_DATA] = 70 * MIB
    assert system.free_addresses() == 20 * MIB
    limits.clear()
    assert system.free_addresses() is None


def test_a_lack_of_memory_is_known_under_other_names():
    wrapped = OSError("could not load a library")
    wrapped.__context__ = ImportError("lib.so: failed to map segment from shared object")
    assert memory.is_out_of_memory(wrapped)
    assert memory.is_out_of_memory(OSError(errno.ENOMEM, ""))
    assert not memory.is_out_of_memory(ImportError("no module named x"))
