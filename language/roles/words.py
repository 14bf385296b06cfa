"""All words from which a role is guessed. A pattern has to match the whole name."""

from __future__ import annotations

import re

NODE_NOUN = re.compile(
    r"(node|server|replica|peer|host|process|proc|pid|thread|worker|client|participant|acceptor"
    r"|proposer)(?:_id)?"
)
NODES = re.compile(rf".*{NODE_NOUN.pattern}(e?s|_?ids?|_?set)?", re.IGNORECASE)

NETWORK = re.compile(
    r"(.*_|(?-i:[a-z]+(?=[A-Z])))?"
    r"(net(work)?|msgs|messages|chan(nel)?s?|(in|mail)box(es)?|in_?flight|wire|packets)",
    re.IGNORECASE,
)

# The fields of messages. Of those for one end, the first that a message has counts.
TYPE_FIELDS = "type", "kind", "tag", "mtype"
SENDERS = "source", "sender", "src", "origin", "from_", "frm", "from", "msource"
RECEIVERS = "to", "receiver", "destination", "recipient", "dest", "dst", "target", "mdest"

# -- bounds and missing values ---------------------------------------------------------------------

BOUNDS = re.compile(r"(mc_?)?max.*|.*(limit|bound)", re.IGNORECASE)
TYPE_INVARIANTS = re.compile(r"type_?(ok|inv(ariant)?|correct)?", re.IGNORECASE)
NO_VALUE = re.compile(r"(?i:nil|none|null|nothing)|defaultInitValue|No[A-Z]\w*")
