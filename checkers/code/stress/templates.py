"""A node's view of its cluster, with which the templates of a target are filled.

`{n1.raft}` is the proxy to a port of `n1`, and `{db.sql}` that to the node of the kind `db` which
has this node's number. A node that names itself gets its own port, without a proxy. An argument
that names a list, such as `{flaw}` or `{setting}`, is repeated for each item.
`{setting}` gives each parameter as `NAME=VALUE`, and `{target}` is the target's name.

An unknown `{word}` or `{word.word}` is refused, while JSON and `${word}` stay text. If a program
needs a text that is refused, make it the value of a parameter.
"""

from __future__ import annotations

import re
import sys
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from difflib import get_close_matches
from pathlib import Path

from quorate.support.errors import UsageError

from .calls import HOST

FIELD = re.compile(r"(?<!\$)\{([a-z_]\w*(?:\.\w+)?)\}", re.IGNORECASE)
"""A placeholder. The braces of JSON and of the shell's variables are none."""
_BRACES = re.compile(r"(?<!\$)\{( *[a-z_][\w.:/-]* *)\}", re.IGNORECASE)
"""A placeholder, a misspelt one, or text."""


@dataclass(frozen=True)
class PerNodeTextTemplate:
    """A template that is filled for each of some nodes: `others`, `all` or those of a group."""

    each: str
    of: str = "others"
    join: str | None = None
    """Without it, the items are arguments of their own."""


@dataclass(frozen=True)
class NodeClusterView:
    """A node as `viewer` sees it. The functions that `command` and `more` name get one."""

    name: str
    group: str
    index: int
    """From 1, within the group."""
    data: Path
    """The node's own folder, which outlives its crashes."""
    ports: Mapping[str, int]
    viewer: str
    everybody: Sequence[NodeClusterView] = field(repr=False)
    proxy: Callable[[str | None, str, int], int] = field(repr=False)
    values: Mapping[str, str | Sequence[str] | PerNodeTextTemplate] = field(repr=False)

    def port(self, name: str) -> int:
        """The port on which the node listens if it is the viewer, and otherwise a proxy of it."""
        own = self.ports[name]
        return own if self.viewer == self.name else self.proxy(self.viewer, self.name, own)

    def public(self, name: str) -> int:
        """A proxy that is the same for all nodes, for systems that pass addresses around."""
        return self.proxy(None, self.name, self.ports[name])

    def nodes(self, of: str = "all") -> list[NodeClusterView]:
        """The nodes of a group; or of this one's, with `all` and `others`."""
        group = self.group if of in ("all", "others") else of
        found = [replace(one, viewer=self.viewer) for one in self.everybody if one.group == group]
        return [one for one in found if of != "others" or one.name != self.name]

    def fill(self, template: str) -> str:
        """A text with its placeholders replaced. Raises UsageError."""
        return _BRACES.sub(lambda found: " ".join(self._value(found[1])), template)

    def arguments(self, templates: Sequence[str]) -> list[str]:
        """A command. An argument that names a list is repeated for each item."""
        words = []
        for template in templates:
            lists = [x for x in _BRACES.finditer(template) if len(self._value(x[1])) != 1]
            if not lists:
                words.append(self.fill(template))
                continue
            before = template[: lists[0].start()]
            after = template[lists[0].end() :]
            words += [self.fill(before) + x + self.fill(after) for x in self._value(lists[0][1])]
        return words

    def _value(self, name: str) -> Sequence[str]:
        own = {"node": self.name, "index": self.index, "data": self.data, "host": HOST}
        known = {**self.values, **own, "python": sys.executable}
        text = f"{{{name}}}"
        is_field = FIELD.fullmatch(text) is not None
        value = known.get(name) if is_field else None
        if isinstance(value, PerNodeTextTemplate):
            inner = {k: v for k, v in self.values.items() if k != name}
            items = [replace(one, values=inner).fill(value.each) for one in self.nodes(value.of)]
            return items if value.join is None else [value.join.join(items)]
        if value is not None:
            return value if isinstance(value, list | tuple) else [str(value)]
        if (port := self._port_named(name)) is not None:
            return [str(port)]
        if not (is_field or self._is_about_a_node(name)):
            return [text]
        every = dict.fromkeys(key for node in self.everybody for key in node.ports)
        ports = [f"{kind}.{key}" for kind in ("port", "public") for key in self.ports]
        ports += [f"{kind}.{key}" for kind in ("NODE", "NODE.public") for key in every]
        allowed = ", ".join(f"{{{key}}}" for key in (*known, *ports))
        nodes = ", ".join(node.name for node in self.everybody)
        raise UsageError(
            f"{self.name}: unknown placeholder {text} (allowed: {allowed}; NODE is one of {nodes})"
        )

    def _port_named(self, name: str) -> int | None:
        whose, _, port = name.partition(".")
        if whose in ("port", "public") and port in self.ports:
            return self.port(port) if whose == "port" else self.public(port)
        for node in self.everybody:
            if whose == node.name or (whose, self.index) == (node.group, node.index):
                if port in node.ports:
                    return replace(node, viewer=self.viewer).port(port)
                if (shared := port.removeprefix("public.")) in node.ports:
                    return node.public(shared)
        return None

    def _is_about_a_node(self, name: str) -> bool:
        """True for a near miss of `NODE.public.PORT`. Other programs have names in braces too."""
        groups = "|".join({re.escape(node.group.lower()) for node in self.everybody})
        if re.match(rf"({groups})\d+\.", name.lower()):
            return True
        words = re.findall(r"\w+", name.lower())
        if len(words) < 2:
            return False
        keys = [key.lower() for node in self.everybody for key in node.ports]
        nodes = {word for word in words if re.fullmatch(rf"({groups})\d*", word)}
        public = {word for word in words if _resembles(word, ["public"])}
        ports = {word for word in words if _resembles(word, keys)}
        in_place = words[0] in nodes, words[1] in public, words[-1] in ports
        parts = [part for part in (nodes, public, ports) if part]
        has_other_words = bool(set(words).difference(*parts))
        return sum(in_place) >= 2 or (len(parts) >= 2 and not has_other_words)


def _resembles(word: str, others: Sequence[str]) -> bool:
    return bool(get_close_matches(word, others, cutoff=0.8))
