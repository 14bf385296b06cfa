"""Random commands, made from the grammar that a server gives in `COMMAND DOCS`."""

import re
from random import Random
from urllib.parse import urlsplit

from quorate.harness.servers.redis.known import KNOWN
from quorate.harness.servers.redis.resp import RedisClient, pairs

GROUPS = "string", "list", "set", "sorted-set", "hash", "bitmap", "geo", "hyperloglog", "array"
GROUPS += "stream", "generic"
LEFT_OUT = "DUMP", "RESTORE", "MOVE", "WAIT", "WAITAOF"
OPEN_ORDER = re.compile(r"KEYS|S(MEMBERS|INTER|UNION|DIFF|POP)|S?SCAN")
BY_CHANCE = "RANDOMKEY", "SRANDMEMBER"
FILLING = [
    "MSET string1 1 string2 a",
    "RPUSH list1 1 2 a b",
    "SADD set1 1 2 a b",
    "SADD set2 1 2",
    "ZADD sorted-set1 1 a 2 b 0.5 1",
    "HSET hash1 a 1 b 2",
    "GEOADD geo1 1 1 a 2 2 b",
    "XADD stream1 1-1 a 1",
    "XADD stream1 2-1 b 2",
    "XGROUP CREATE stream1 group 0",
    "XREADGROUP GROUP group a COUNT 1 STREAMS stream1 >",
]
FAR = 4_000_000_000  # seconds since 1970
STEP = 100_000  # seconds, so that real time is rounded away


def connect(url, version=2):
    parts = urlsplit(url)
    client = RedisClient((parts.hostname, parts.port))
    client.call("HELLO", version, "AUTH", "default", parts.password)
    return client


def documents(client):
    """The documents of each command and subcommand, by a name such as `XINFO STREAM`."""
    found = {}
    waiting = [*pairs(client.call("COMMAND", "DOCS")).items()]
    for name, cells in waiting:
        facts = pairs(cells)
        if b"subcommands" in facts:
            waiting += pairs(facts[b"subcommands"]).items()
        else:
            found[name.decode().upper().replace("|", " ")] = facts
    return dict(sorted(found.items()))


class Commands:
    """Most are valid, and some have a key of another type or a word too few."""

    def __init__(self, grammar, seed):
        self.chance = Random(seed)
        self.grammar = {
            name: facts
            for name, facts in grammar.items()
            if name in KNOWN and facts[b"group"].decode() in GROUPS and name not in LEFT_OUT
        }
        self.deadlines = 0

    def sequence(self, count):
        commands = [line.split() for line in FILLING]
        for name in self.chance.sample([*self.grammar], count):
            self.name = name
            words = [*name.split(), *self.words(self.grammar[name].get(b"arguments", []))]
            if name == "SPOP":  # The only draw that leaves no choice
                words[2:] = ["99"]
            elif re.fullmatch(".?SCAN", name):
                words += ["COUNT", "999"]
            elif self.chance.random() < 0.03 and words[2:]:
                words.pop()
            commands.append(words)
        return commands

    def words(self, arguments):
        return [word for argument in arguments for word in self.argument(pairs(argument))]

    def argument(self, facts):
        token = facts.get(b"token", b"").upper()
        is_skipped = b"optional" in facts.get(b"flags", []) and self.chance.random() < 0.5
        is_skipped |= token == b"DB" or (token == b"COUNT" and self.name.endswith("SCAN"))
        if is_skipped or (token and token not in KNOWN[self.name]):
            return []
        words = [token.decode()] if token else []
        match facts[b"type"].decode():
            case "oneof":
                return words + self.words([self.chance.choice(facts[b"arguments"])])
            case "block":
                return words + self.words(facts[b"arguments"])
            case "pure-token":
                return words
            case kind:
                return [*words, str(self.value(kind, facts[b"name"].decode().lower(), token))]

    def value(self, kind, name, token):
        choice = self.chance.choice
        if kind == "key":
            group = self.grammar[self.name][b"group"].decode()
            if group == "generic" or self.chance.random() < 0.1:
                group = choice(GROUPS[:5])
            return group + choice("112")
        if name == "timeout" or token == b"BLOCK":
            return 1 if token else 0.002
        if kind == "unix-time" or name.endswith("seconds"):
            self.deadlines += 1  # No two are equal.
            seconds = (100 * self.chance.randrange(4) + self.deadlines) * STEP
            seconds += FAR if kind == "unix-time" else 0
            return seconds * 1000 if "milli" in name else seconds
        if name.startswith("num"):
            return 1
        if name in ("min-idle-time", "cursor"):
            return 0 if name == "cursor" else choice([0, STEP * 100])
        if self.name.startswith("X") and kind == "string":
            ids = ["0", "1-1", "2-1", "3-1", *([">"] * 4 if self.name == "XREADGROUP" else [])]
            special = {"start": ["-"], "end": ["+"], "threshold": ["1"], "consumer": "ab"}
            return "group" if name.startswith("group") else choice(special.get(name, ids))
        values = {"integer": [0, 1, 1, 2, 5, -1], "double": [0.1, 1, 2], "pattern": ["*", "*1"]}
        return choice(values.get(kind, ["a", "b", "1", "2"]))


def comparable(words, answer):
    """An answer without its times, its chance, and the orders that the server leaves open."""
    name = words[0]
    if isinstance(answer, Exception):
        return type(answer), str(answer)
    if name in BY_CHANCE:
        return len(answer) if isinstance(answer, list) else type(answer)
    if name.endswith(("TTL", "EXPIRETIME")) and answer > 0:
        seconds = answer / 1000 if name.startswith("P") else answer
        is_as_given = seconds < FAR / 10 if name.endswith("TTL") else seconds > FAR
        return round(seconds / STEP) if is_as_given else "it depends on the date"
    if name == "XPENDING" and words[4:]:
        return [(_without_dates(entry[:2]), entry[3]) for entry in answer]
    if OPEN_ORDER.fullmatch(name):
        return sorted(answer[1] if name.endswith("SCAN") else answer)
    return _without_dates(answer)


def _without_dates(answer):
    return re.sub(r"\d{13}-\d+", "an id", repr(answer))
