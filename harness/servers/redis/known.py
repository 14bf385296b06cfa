"""The commands and options that are harmless or translated. Any other is a doubt.

One is harmless if it depends on neither real time nor chance, and stays within the run's databases.
The server tells which words are options, so those of a later version are noticed too.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

from quorate.support.omissions import Omission, OmissionKind

from .commands import Command
from .resp import RedisClient, pairs

_TABLE = """
SET GETEX MSETEX INCREX: NX XX GET EX PX EXAT PXAT KEEPTTL PERSIST IFEQ IFNE IFDEQ IFDNE BYFLOAT
  BYINT SATURATE LBOUND UBOUND ENX;
APPEND DECR DECRBY DELEX DIGEST GET GETDEL GETRANGE GETSET INCR INCRBY INCRBYFLOAT LCS MGET MSET
  MSETNX PSETEX SETEX SETNX SETRANGE STRLEN SUBSTR PFADD PFCOUNT PFMERGE: IFEQ IFNE IFDEQ IFDNE LEN
  IDX MINMATCHLEN WITHMATCHLEN;
BITCOUNT BITFIELD BITFIELD_RO BITOP BITPOS GETBIT SETBIT: BYTE BIT GET SET INCRBY OVERFLOW WRAP SAT
  FAIL AND OR XOR NOT DIFF DIFF1 ANDOR ONE;
COPY DEL DUMP EXISTS EXPIRE EXPIREAT EXPIRETIME KEYS MOVE OBJECT|ENCODING PERSIST PEXPIRE PEXPIREAT
  PEXPIRETIME PTTL RANDOMKEY RENAME RENAMENX RESTORE TOUCH TTL TYPE UNLINK WAIT WAITAOF: DB REPLACE
  NX XX GT LT ABSTTL IDLETIME FREQ;
SCAN HSCAN SSCAN ZSCAN SORT SORT_RO: MATCH COUNT TYPE NOVALUES BY LIMIT GET ASC DESC ALPHA STORE;
HDEL HEXISTS HGET HGETALL HGETDEL HINCRBY HINCRBYFLOAT HKEYS HLEN HMGET HMSET HSET HSETNX HSTRLEN
  HVALS: FIELDS;
BLMOVE BLMPOP BLPOP BRPOP BRPOPLPUSH LINDEX LINSERT LLEN LMOVE LMPOP LPOP LPOS LPUSH LPUSHX LRANGE
  LREM LSET LTRIM RPOP RPOPLPUSH RPUSH RPUSHX: LEFT RIGHT COUNT BEFORE AFTER RANK MAXLEN;
SADD SCARD SDIFF SDIFFSTORE SINTER SINTERCARD SINTERSTORE SISMEMBER SMEMBERS SMISMEMBER SMOVE SPOP
  SRANDMEMBER SREM SUNION SUNIONSTORE: LIMIT;
BZMPOP BZPOPMAX BZPOPMIN ZADD ZCARD ZCOUNT ZDIFF ZDIFFSTORE ZINCRBY ZINTER ZINTERCARD ZINTERSTORE
  ZLEXCOUNT ZMPOP ZMSCORE ZPOPMAX ZPOPMIN ZRANGE ZRANGEBYLEX ZRANGEBYSCORE ZRANGESTORE ZRANK ZREM
  ZREMRANGEBYLEX ZREMRANGEBYRANK ZREMRANGEBYSCORE ZREVRANGE ZREVRANGEBYLEX ZREVRANGEBYSCORE ZREVRANK
  ZSCORE ZUNION ZUNIONSTORE: MIN MAX COUNT NX XX GT LT CH INCR WITHSCORE WITHSCORES WEIGHTS
  AGGREGATE SUM LIMIT BYSCORE BYLEX REV;
GEOADD GEODIST GEOHASH GEOPOS GEORADIUS GEORADIUS_RO GEORADIUSBYMEMBER GEORADIUSBYMEMBER_RO
  GEOSEARCH GEOSEARCHSTORE: NX XX CH M KM FT MI WITHCOORD WITHDIST WITHHASH COUNT ANY ASC DESC STORE
  STOREDIST FROMMEMBER FROMLONLAT BYRADIUS BYBOX;
ARCOUNT ARDEL ARDELRANGE ARGET ARGETRANGE ARGREP ARINSERT ARLASTITEMS ARLEN ARMGET ARMSET ARNEXT
  AROP ARRING ARSCAN ARSEEK ARSET: EXACT MATCH GLOB RE AND OR XOR LIMIT WITHVALUES NOCASE REV SUM
  MIN MAX USED;
XACK XACKDEL XADD XAUTOCLAIM XCLAIM XDEL XDELEX XGROUP|CREATE XGROUP|CREATECONSUMER XGROUP|DESTROY
  XGROUP|DELCONSUMER XGROUP|SETID XINFO|GROUPS XINFO|STREAM XLEN XNACK XPENDING XRANGE XREAD
  XREADGROUP XREVRANGE XSETID XTRIM: KEEPREF DELREF ACKED IDS NOMKSTREAM MAXLEN MINID LIMIT = ~ * $
  COUNT JUSTID IDLE TIME RETRYCOUNT FORCE LASTID MKSTREAM ENTRIESREAD SILENT FAIL FATAL BLOCK
  STREAMS GROUP NOACK ENTRIESADDED MAXDELETEDID;
PUBLISH SPUBLISH PUBSUB|CHANNELS PUBSUB|NUMSUB PUBSUB|SHARDCHANNELS PUBSUB|SHARDNUMSUB SUBSCRIBE
  PSUBSCRIBE SSUBSCRIBE UNSUBSCRIBE PUNSUBSCRIBE SUNSUBSCRIBE MULTI EXEC DISCARD WATCH UNWATCH:;
EVAL EVAL_RO EVALSHA EVALSHA_RO FCALL FCALL_RO SCRIPT|EXISTS SCRIPT|FLUSH SCRIPT|LOAD FUNCTION|LOAD
  FUNCTION|DELETE FUNCTION|FLUSH FLUSHALL FLUSHDB DBSIZE TIME: ASYNC SYNC REPLACE;
AUTH HELLO ECHO PING QUIT SELECT READONLY READWRITE CLIENT|GETNAME CLIENT|SETNAME CLIENT|SETINFO
  CLIENT|INFO CLIENT|LIST CLIENT|NO-EVICT CLIENT|NO-TOUCH ACL|WHOAMI COMMAND CONFIG|GET CONFIG|SET
  INFO LASTSAVE MEMORY|USAGE ROLE: AUTH SETNAME LIB-NAME LIB-VER ON OFF TYPE NORMAL MASTER REPLICA
  PUBSUB ID SAMPLES
"""
KNOWN = {
    name.replace("|", " "): frozenset(options.encode().split())
    for names, options in (row.split(":") for row in _TABLE.split(";"))
    for name in names.split()
}


@dataclass(frozen=True)
class CommandInfo:
    """The server's description of a command. A negative arity is a least number of words."""

    arity: int = 0
    flags: frozenset[bytes] = frozenset()
    options: frozenset[bytes] = frozenset()

    @classmethod
    def read(cls, client: RedisClient, name: str) -> CommandInfo:
        """Ask the server."""
        name = name.replace(" ", "|")
        [found] = client.call("COMMAND", "INFO", name)
        if found is None:
            return cls()
        _, arity, flags, _, _, _, _, tips, *_ = found
        documents = client.call("COMMAND", "DOCS", name)[1::2]
        return cls(arity, frozenset([*flags, *tips]), _options(documents))

    def accepts(self, count: int) -> bool:
        """True if the command exists, and takes so many words."""
        return count == self.arity or 0 < -self.arity <= count

    def omissions(self, command: Command, *, is_translated: bool) -> tuple[Omission, ...]:
        """The doubt or the limit that a use of the command brings."""
        if command.name not in KNOWN:
            return (OmissionKind.UNCONTROLLED_SERVER.of(command.name),)
        if unknown := self.options - KNOWN[command.name]:
            for word in unknown.intersection(map(bytes.upper, command.words[1:])):
                return (OmissionKind.UNCONTROLLED_SERVER.of(f"{command.name} {word.decode()}"),)
        if b"nondeterministic_output" in self.flags and not is_translated:
            return (OmissionKind.SERVER_VALUE.of(command.name),)
        return ()


def _options(documents: list[Any]) -> frozenset[bytes]:
    found = set()
    for facts in map(pairs, documents):
        if b"token" in facts:
            found.add(facts[b"token"].upper())
        found |= _options(facts.get(b"arguments", []))
    return frozenset(found)
