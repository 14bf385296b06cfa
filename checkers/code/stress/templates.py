"""A node's view of its cluster, with which the templates of a target are filled."""

from __future__ import annotations

import re
import sys
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path

from ....support.errors import UsageError
from .calls import HOST

FIELD = re.compile(r"(?<!\$)\{([a-z_]\w*(?:\.\w+)?)\}", re.IGNORECASE)
"""A placeholder. The braces of JSON and of the shell's variables are none."""


@dataclass(frozen=True)
class PerNodeTextTemplate:
    """A template that is filled for each of some nodes: `others`, `all` or those of a group."""

    each: str
    of: str = "others"
    join: str | None = None
    """Without it, the items are arguments of their own."""


@dataclass(frozen=True)
class NodeClusterView:
    """A node as `viewer` sees it."""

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
        return FIELD.sub(lambda found: " ".join(self._value(found[1])), template)

    def arguments(self, templates: Sequence[str]) -> list[str]:
        """A command. An argument that names a list is repeated for each item."""
        words = []
        for template in templates:
            lists = [x for x in FIELD.finditer(template) if len(self._value(x[1])) != 1]
            if not lists:
                words.append(self.fill(template))
                continue
            before, after = template[: lists[0].start()], template[lists[0].end() :]
            words += [self.fill(before) + x + self.fill(after) for x in self._value(lists[0][1])]
        return words

    def _value(self, name: str) -> Sequence[str]:
        own = {"node": self.name, "index": self.index, "data": self.data, "host": HOST}
        known = {**self.values, **own, "python": sys.executable}
        value = known.get(name)
        if isinstance(value, PerNodeTextTemplate):
            inner = {k: v for k, v in self.values.items() if k != name}
            items = [replace(one, values=inner).fill(value.each) for one in self.nodes(value.of)]
            return items if value.join is None else [value.join.join(items)]
        if value is not None:
            return value if isinstance(value, list | tuple) else [str(value)]
        whose, _, port = name.partition(".")
        if whose in ("port", "public") and port in self.ports:
            return [str(self.port(port) if whose == "port" else self.public(port))]
        for one in self.everybody:
            named = whose == one.name or (whose, self.index) == (one.group, one.index)
            if named and port in one.ports:
                return [str(replace(one, viewer=self.viewer).port(port))]
        ports = [f"{kind}.{one}" for kind in ("port", "public", "NODE") for one in self.ports]
        allowed = ", ".join(f"{{{one}}}" for one in (*known, *ports))
        raise UsageError(f"{self.name}: unknown placeholder {{{name}}} (allowed: {allowed})")
