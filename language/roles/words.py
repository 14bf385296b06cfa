"""All words from which a role is guessed. A pattern has to match the whole name."""

from __future__ import annotations

import re
import unicodedata

from ..base.kinds import Kind

_PROCESSES = "node|server|replica|peer|host|process|proc|thread"
_NODES = f"{_PROCESSES}|worker|client|participant|acceptor|proposer"

PROCESS = "self"
"""The parameter that PlusCal gives to the steps of a process."""
NODES = re.compile(rf"(?i:.*({_NODES})(e?s|_?ids?|_?set)?)|{PROCESS}")

# These three only choose the lifelines of a diagram.
NODE_PARAMETER = re.compile(rf"({_NODES}|pid)(?:_id)?")
"""The names of parameters whose ints are nodes even if no message shows it."""
PROCESS_PARAMETER = re.compile(rf"({_PROCESSES}|pid|member|site)(?:_id)?")
"""The names of parameters that can stand for a process in any role."""
CONTENTS = "value", "val", "command"
"""Parameters and message fields whose nodes are payload, not sender or receiver."""

NETWORK = re.compile(
    r"(.*_|(?-i:[a-z]+(?=[A-Z])))?"
    r"(net(work)?|msgs|messages|chan(nel)?s?|(in|mail)box(es)?|in_?flight|wire|packets)",
    re.IGNORECASE,
)
POSSIBLE_NETWORK = re.compile(r"(.*_)?(bus|sent|requests|replies|responses)", re.IGNORECASE)
"""Weaker hints, which count only for a variable that holds records."""

# The fields of messages. Of those for one end, the first that a message has counts.
TYPE_FIELDS = "type", "kind", "tag", "mtype"
SENDERS = "source", "sender", "src", "origin", "from_", "frm", "from", "msource"
WEAK_SENDERS = "origin", "from_", "frm"
"""Those that do not by themselves make a record look like a message."""
RECEIVERS = "to", "receiver", "destination", "recipient", "dest", "dst", "target", "mdest"

LOSS_SWITCH = re.compile(r".*lossy")
"""These get runs even without a step that needs them, and a failure there is no mere doubt."""

KIND_BY_WORD = {
    "crash": Kind.CRASH,
    "restart": Kind.RESTART,
    "recover": Kind.RESTART,
    "timeout": Kind.TIMEOUT,
    "drop": Kind.DROP,
    "lose": Kind.DROP,
    "duplicate": Kind.DUPLICATE,
    "receive": Kind.DELIVER,
    "recv": Kind.DELIVER,
    "rcv": Kind.DELIVER,
    "deliver": Kind.DELIVER,
}
"""Words in the names of actions. They decide nothing: `init` proposes them in a manifest."""

# -- bounds and missing values ---------------------------------------------------------------------

BOUNDS = re.compile(r"max.*", re.IGNORECASE)
RAISED_BOUNDS = re.compile(r"max_.*")
"""Those of a class that tests raise. Code may well have `MAX_RETRIES` or `maxsize` built in."""
POSSIBLE_BOUNDS = re.compile(rf"(mc_?)?{BOUNDS.pattern}|.*(limit|bound)", re.IGNORECASE)
"""Those for free nodes, which no guard keeps within a bound."""
TYPE_INVARIANTS = re.compile(r"type_?(ok|inv(ariant)?|correct)?", re.IGNORECASE)
NONE = re.compile(r"(?i:nil|none|null|nothing)|defaultInitValue")
"""The words of other languages for None, and PlusCal's. They are spellings, and no guesses."""
NO_VALUE = re.compile(rf"{NONE.pattern}|No[A-Z]\w*")
NONE_SYNONYMS = "noone", "nobody", "noval", "novalue", "undefined"
NEGATIONS = "no", "not", "bottom", "default"
"""Further names, and first words of names, for readers that know a place to allow nothing else."""


def words_in(name: str) -> list[str]:
    """The words of a name in camel case or snake case."""
    classes = "".join(map(_class_of, name))
    words = re.finditer(r"[A0]+(?!a)|A?[a0]+", classes)
    return [name[word.start() : word.end()].lower() for word in words]


def _class_of(character: str) -> str:
    """`A`, `a` or `0` for a part of a word. Accents and letters without case count as small."""
    category = unicodedata.category(character)
    if category in ("Lu", "Lt"):
        return "A"
    if category == "Nd":
        return "0"
    return "a" if category[0] in "LM" else " "
