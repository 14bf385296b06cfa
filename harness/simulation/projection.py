"""Tracks a cluster's state in the spec's variables, incrementally."""

from __future__ import annotations

import functools
from collections.abc import Callable, Collection, Iterable, Mapping
from copy import copy, deepcopy
from typing import Any, ParamSpec, Protocol, TypeVar

from quorate.language.instance import Instance
from quorate.language.ir.types import BoolType, IntType, MapType, NodeType, Type, is_node_map
from quorate.language.values.core import Value
from quorate.language.values.universe import Universe
from quorate.support.errors import UsageError
from quorate.traces.claims.hidden_values import UNSEEN, HiddenValueError, with_placeholders
from quorate.traces.partial_states import IGNORE, Named

from ..lockstep.derived import without_hidden
from ..sessions import MappedSequence, ValueTranslator
from ..sessions.results import is_fixed
from ..user_errors import error_line
from .derived import SimulatedHistory
from .session import SimulatedSessionMixin
from .steps import Step

P = ParamSpec("P")
T = TypeVar("T")
_PLAIN = frozenset((bool, int, str, type(None), type(IGNORE)))
Change = tuple[str, int | None, int | None]
"""A variable that has changed, the index of the node where (None: anywhere), and of a sequence how
many of its first elements have not (None: nobody knows)."""


def _asks_adapter(ask: Callable[P, T]) -> Callable[P, T]:
    """Report an exception in the adapter's projection as a UsageError."""

    @functools.wraps(ask)
    def asked(*args: P.args, **kwargs: P.kwargs) -> T:
        try:
            return ask(*args, **kwargs)
        except UsageError:
            raise
        except (Exception, SystemExit) as error:
            raise UsageError(f"the adapter does not show its state: {error_line(error)}") from error

    return asked


class StepMonitor(Protocol):
    """Judges a run after each step."""

    @property
    def variables(self) -> Collection[str]:
        """The variables of the spec that it reads."""

    def begin(
        self, now: Mapping[str, Any], before: Mapping[str, Any], universe: Universe
    ) -> str | None:
        """The state in which a run begins: the property that it violates, if any.

        Both are kept up: `before` is the state before the last step. Values are as
        `traces.claims.hidden_values.with_placeholders` has them, of the nodes of `universe`.
        """

    def judge(self, changes: list[Change]) -> str | None:
        """After a step that changed these: a property that is violated now. The list is its own."""


class ProjectedState:
    """The watched variables of a cluster.

    `now` is the state at the last `refresh`, and `before` the previous one. With
    `SimulatedSessionMixin.by_shares`, only the sites that acted are read, and only changes are
    translated. With an `instance`, its rules derive the variables that the session does not show.
    """

    @_asks_adapter
    def __init__(
        self,
        session: SimulatedSessionMixin,
        variables: Collection[str],
        instance: Instance | None = None,
    ) -> None:
        known = session.translation.shape.variables
        wanted = [name for name in known if name in variables]
        shown = session.project()
        if unknown := [name for name in shown if name not in known]:
            shows = f"the adapter shows {', '.join(unknown)}"
            raise UsageError(f"{shows}; the spec's variables are {', '.join(known)}")
        visible = without_hidden(shown)
        self._history = _history_of(instance, session, [x for x in wanted if x not in visible])
        if self._history is not None:
            shown = {**shown, **self._history.after(None, shown)}
        self._session = session
        self._own: tuple[tuple[str, Callable[[Any], Any]], ...] = ()
        self._common: tuple[str, ...] = ()
        if session.by_shares and self._history is None:
            own = set(session.share(session.sites[session.names[0]]))
            kinds = {name: known[name].type for name in wanted}
            self._own = tuple(
                (variable, reader(kind.value, session.translation))
                for variable, kind in kinds.items()
                if variable in own and is_node_map(kind)
            )
            self._common = tuple(name for name in wanted if name in session.common)
        apart = {*self._common, *(name for name, _ in self._own)}
        self._rest = tuple(name for name in wanted if name not in apart)
        """The variables that need a projection of the whole session after every step."""
        sites = [session.sites[name] for name in session.names if self._own]
        self._shares = {site.name: dict(session.share(site)) for site in sites}
        self._commons = deepcopy(session.common)  # an adapter may change them in place
        self.now = {name: _apart(with_placeholders(shown.get(name, IGNORE))) for name in wanted}
        self.before = {name: _apart(value) for name, value in self.now.items()}
        self._behind: list[Change] = []

    @_asks_adapter
    def refresh(self, touched: Iterable[str], step: Step | None = None) -> list[Change]:
        """Update the state after these sites acted in a step, and return the changes."""
        for variable, node, kept in self._behind:
            if node is None:
                self.before[variable] = _apart(self.now[variable])
            elif kept is None:
                self.before[variable][node] = self.now[variable][node]
            else:
                self.before[variable][node][kept:] = self.now[variable][node][kept:]
        changes: list[Change] = []
        if self._own:
            for name in touched:
                if name in self._shares:
                    self._refresh_site(name, changes)
        if self._common:
            common = self._session.common
            commons = self._commons
            for variable in self._common:
                if common[variable] != commons[variable]:
                    commons[variable] = deepcopy(common[variable])
                    value = self._session.translation.variable(variable, common[variable])
                    self._compare(variable, value, changes)
        if self._rest:
            shown = self._projected(step)
            for variable in self._rest:
                self._compare(variable, shown.get(variable, IGNORE), changes)
        self._behind = list(changes)
        return changes

    def _projected(self, step: Step | None) -> Named:
        if self._history is None:
            return self._session.project(self._rest)
        shown = self._session.project()  # A rule may read any variable.
        return {**self._history.after(step, shown), **without_hidden(shown)}

    def _refresh_site(self, name: str, changes: list[Change]) -> None:
        """Compare a site's share with its previous one."""
        known = self._shares[name]
        share = self._session.share(self._session.sites[name])
        node = self._session.translation.nodes[name].index
        for variable, read in self._own:
            new = share[variable]
            old = known[variable]
            if type(new) is MappedSequence:
                if new.items is not old.items or new.revision != old.revision:
                    image = self.now[variable][node]
                    length = len(image)
                    kept = _rewrite(image, new, old)
                    if not length == kept == len(image):
                        changes.append((variable, node, kept))
                continue
            if new is old or new == old:
                if not _may_be_live(new, old):
                    continue
                image = read(new)
                if not _differ(image, self.now[variable][node]):
                    continue
            else:
                image = read(new)
            self.now[variable][node] = image
            changes.append((variable, node, None))
        self._shares[name] = dict(share)  # it may be the core's own, such as `vars(core)`

    def _compare(self, variable: str, value: Any, changes: list[Change]) -> None:
        """Compare a variable, key by key where it is a map."""
        new = with_placeholders(value)
        old = self.now[variable]
        if isinstance(new, list) and isinstance(old, list):
            for node, item in enumerate(new):
                if _differ(item, old[node]):
                    old[node] = list(item) if isinstance(item, tuple) else item
                    changes.append((variable, node, None))
        elif _differ(new, old):
            self.now[variable] = new
            changes.append((variable, None, None))


def _history_of(
    instance: Instance | None, session: SimulatedSessionMixin, hidden: Collection[str]
) -> SimulatedHistory | None:
    """The history of a run, if rules derive some of the hidden variables."""
    if instance is None or instance.spec is None or not hidden:
        return None
    history = SimulatedHistory(instance, session, hidden)
    return history if history.variables else None


def reader(kind: Type, translation: ValueTranslator) -> Callable[[Any], Any]:
    """A function equivalent to `with_placeholders` of a translated value, with fast paths."""

    def translated(value: Any) -> Any:
        return with_placeholders(translation.value(kind, value))

    match kind:
        case BoolType() | IntType():
            return lambda value: value if type(value) in (bool, int) else translated(value)
        case MapType(NodeType(sort), BoolType() | IntType()):
            nodes = translation.shape.universe.nodes[sort.name]
            names = [node.name for node in nodes]

            def listed(value: Any) -> Any:
                found = [value.get(name) for name in names]
                plain = all(type(item) in (bool, int) or item is IGNORE for item in found)
                if plain and len(value) == len(names):
                    return [UNSEEN if item is IGNORE else item for item in found]
                return translated(value)

            return listed
    return translated


def _apart(value: Any) -> Any:
    """Copy a value as deeply as `refresh` modifies it."""
    if not isinstance(value, list):
        return value if value is UNSEEN else copy(value)
    return [list(item) if isinstance(item, tuple | list) else item for item in value]


def _rewrite(image: list[Value], new: MappedSequence, old: MappedSequence) -> int:
    """Bring the image of a sequence up to date; how many of its first elements are as before."""
    if new.items is old.items:
        kept = new.items.unchanged_since(old.revision)
        image[kept:] = new.image(kept)
        return kept
    written = new.image()
    pairs = enumerate(zip(image, written, strict=False))
    kept = next((at for at, (a, b) in pairs if a != b), min(len(image), len(written)))
    image[kept:] = written[kept:]
    return kept


def _may_be_live(new: Any, old: Any) -> bool:
    """True if two equal values may share a mutable part, which could hide a change."""
    if type(new) in _PLAIN:
        return False
    if new is not old and isinstance(new, dict | set | list):
        inner = new.values() if isinstance(new, dict) else new
        return not all(type(item) in _PLAIN or is_fixed(item) for item in inner)
    return not is_fixed(new)


def _differ(new: Any, old: Any) -> bool:
    if new is UNSEEN or old is UNSEEN:
        return new is not old
    if isinstance(new, tuple) and isinstance(old, list):
        return list(new) != old
    try:
        return bool(new != old)
    except HiddenValueError:  # An entry is hidden in only one of them.
        return True
