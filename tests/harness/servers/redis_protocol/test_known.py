"""The list of harmless commands, against the server's own table."""

import functools
import re

import pytest

from quorate.harness.event_loop.scheduler import here
from quorate.harness.servers.redis import scripts
from quorate.harness.servers.redis.commands import Command
from quorate.harness.servers.redis.known import KNOWN, CommandInfo
from quorate.harness.servers.redis.resp import pairs
from quorate.harness.servers.redis.translating import without_timeout
from quorate.support.omissions import OmissionKind
from quorate.tests.harness.servers.fixtures import scheduled
from quorate.tests.harness.servers.newest import RELEASES, redis_of
from quorate.tests.harness.servers.redis_protocol.generated import connect, documents

redis = pytest.importorskip("redis")
pytestmark = pytest.mark.parametrize("release", RELEASES)

UNCONTROLLED = OmissionKind.UNCONTROLLED_SERVER
REVIEWED = 8, 8
"""The last version whose table was read. The additions of a later one are named in a result."""
LEFT_OUT = re.compile(
    r"""H(P?EXPIRE(AT|TIME)?|P?TTL|PERSIST|GETEX|SETEX) | [HZ]RAND\w+ | V\w+ | XINFO.CONSUMERS
    | OBJECT.(IDLETIME|FREQ|REFCOUNT) | XCFGSET | XIDMPRECORD | PUBSUB.NUMPAT | \w+.HELP
    | (CLUSTER|CLIENT|ACL|MEMORY|FUNCTION|SCRIPT|COMMAND)\ .* | ASKING | RESTORE-ASKING | TRIMSLOTS
    | ARINFO | LOLWUT | MIGRATE | RESET | SWAPDB""",
    re.VERBOSE,
)
LEFT_OUT_OPTIONS = {"XADD IDMP", "XADD IDMPAUTO", "XREADGROUP CLAIM", "XINFO STREAM FULL"}
VARYING = {"DUMP", "XTRIM", "INFO", "LASTSAVE", "OBJECT ENCODING", "CLIENT INFO", "CLIENT LIST"}
TIME = re.compile(rb"second|idle|unix-time|\bttl\b|duration|timeout")


@functools.cache
def table(release):
    """The server's version, and the description and documents of each of its commands."""
    with connect(redis_of(release)) as client:
        version = tuple(map(int, pairs(client.call("HELLO"))[b"version"].split(b".")[:2]))
        found = documents(client)
        return version, {name: (CommandInfo.read(client, name), found[name]) for name in found}


def command_of(text):
    return Command(b"", words=text.encode().split())


def is_translated(name):
    return name.split()[0].lower().encode() in scripts.translations()


def uncontrolled(info, text):
    omissions = info.omissions(command_of(text), is_translated=False)
    return [omission.subject for omission in omissions if omission.kind is UNCONTROLLED]


def test_each_command_and_option_is_known_or_named(release):
    version, commands = table(release)
    unknown = set()
    for name, (info, _) in commands.items():
        if name.startswith("COMMAND") or b"admin" in info.flags:  # The latter are refused.
            continue
        if name not in KNOWN:
            assert uncontrolled(info, name) == [name]
            unknown.add(name)
            continue
        assert not uncontrolled(info, name)
        for option in info.options - KNOWN[name]:
            used = f"{name} {option.decode()}"
            assert uncontrolled(info, f"{name} key {option.decode().lower()} 1") == [used]
            unknown.add(used)
    unexplained = {name for name in unknown - LEFT_OUT_OPTIONS if not LEFT_OUT.fullmatch(name)}
    assert "HRANDFIELD" in unknown
    assert not unexplained or version > REVIEWED
    assert version < REVIEWED or KNOWN.keys() - commands.keys() == {"COMMAND"}


def test_no_known_command_depends_on_real_time_or_chance(release):
    _, commands = table(release)
    for name in KNOWN.keys() & commands.keys():
        info, facts = commands[name]
        if is_translated(name) or name in VARYING:
            continue
        assert not any(flag.startswith(b"nondeterministic") for flag in info.flags), name
        has_timeout = bool(without_timeout(command_of(f"{name} 1 BLOCK 1 STREAMS 1 1")))
        assert has_timeout or b"blocking" not in info.flags, name
        assert has_timeout or not TIME.search(repr(facts.get(b"arguments")).encode()), name


@pytest.mark.slow
@pytest.mark.usefixtures("intercepted")
@pytest.mark.parametrize("way", ["plain", "multi", "script"])
def test_an_omission_names_what_is_unknown(release, way):
    url = redis_of(release)

    def program():
        with redis.from_url(url) as client:
            client.xadd("full", {"a": 1})
            for words in (["XINFO", "STREAM", "full", "full"], ["LOLWUT"], ["DEL", "full"]):
                start = ["EVAL", "return redis.call(unpack(ARGV))", 0] if way == "script" else []
                client.pipeline(way == "multi").execute_command(*start, *words).execute()
        log = here.scheduler.loop.servers.log
        return {found for entry in log if entry.trip for found in entry.trip.request.omissions}

    named = {omission for omission in scheduled(program) if omission.kind is UNCONTROLLED}
    assert named == {*map(UNCONTROLLED.of, ["XINFO STREAM FULL", "LOLWUT"])}
