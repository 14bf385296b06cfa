"""The page of `quorate explore`: its frame, and the parts that change with the path."""

from __future__ import annotations

import base64
import hashlib
from collections.abc import Callable
from typing import NamedTuple
from urllib.parse import urlencode

from quorate.checkers.specs.stepping.guards import disabled_steps
from quorate.checkers.specs.stepping.navigator import NamedPath, StateNavigator, text_of
from quorate.language.declare.processes import ALL_ENDED
from quorate.language.values.labels import Trap
from quorate.support.files import from_here
from quorate.traces.differences import FieldDiff
from quorate.traces.formatting import readable, show_briefly
from quorate.traces.trace import Trace

from .contents import SpecGlossary
from .counterexample import changes_of, counterexample
from .graph import picture
from .html import STEPPER, inlined, template

MOST_MOVES = 300
"""Next steps, or first states, that are listed."""
_KEYS = (
    ("1 … 9", "take one of the next steps"),
    ("n", "go to the list of next steps; ↑ and ↓ move in it, Enter takes one"),
    ("/", "search for a state"),
    ("s", "save the path as a trace"),
)


class NextStepChoice(NamedTuple):
    """A step that may happen next. `failure` says why it has no next state."""

    name: str
    link: str
    meaning: str
    changes: tuple[FieldDiff, ...] = ()
    violated: tuple[str, ...] = ()
    failure: str = ""


def address(
    trace: str, path: NamedPath | None, at: int, navigator: StateNavigator | None = None
) -> str:
    """The address of a step of a path; without a path, of the recorded `trace`.

    With a `navigator`, the address has the mark of the path's first state.
    """
    pairs: list[tuple[str, object]] = [("trace", trace)] if trace else []
    if path is not None:
        pairs.append(("start", path.start))
        if navigator:
            pairs.append(("first", navigator.start_mark(path.start)))
        pairs += (("step", name) for name in path.steps)
    return "#" + urlencode([*pairs, ("at", at)], safe="(),=")


def frame() -> tuple[str, str]:
    """The page without a spec, and the policy that lets it run its script and load nothing."""
    script = inlined((*STEPPER, "explore.js"))
    digest = base64.b64encode(hashlib.sha256(script.encode()).digest()).decode()
    policy = (
        f"default-src 'none'; style-src 'unsafe-inline'; script-src 'sha256-{digest}'; "
        "img-src data:; connect-src 'self'; form-action 'none'; frame-ancestors 'none'"
    )
    style = inlined(("page.css", "stepper.css", "explore.css"))
    return template("explore.html").render(style=style, script=script, more_keys=_KEYS), policy


def run_part(navigator: StateNavigator, trace: Trace, glossary: SpecGlossary) -> str:
    """The steps of a path, as the stepper reads them."""
    shown = counterexample(trace, navigator.instance, {})
    return template("walk.html").render(shown=shown, usual="", glossary=glossary)


def next_part(
    navigator: StateNavigator,
    trace: Trace,
    path: NamedPath,
    at: int,
    glossary: SpecGlossary,
    opened: str,
) -> str:
    """The steps that may and may not follow a state of a path, and the graph around it."""
    if at >= len(trace):  # The step has no next state.
        return ""

    def link(to: NamedPath) -> str:
        ahead = to == path.first(len(to.steps))  # The rest of the path is kept until it branches.
        return address(opened, path if ahead else to, len(to.steps), navigator)

    state = trace.states[at]
    goes_on = navigator.goes_on(state)
    disabled = disabled_steps(navigator, state) if goes_on else ()
    return template("next.html").render(
        moves=_moves(navigator, trace, path.first(at), glossary, link),
        total=len(navigator.moves(state)),
        starts=_starts(navigator, trace, link) if at == 0 else (),
        goes_on=goes_on,
        forbidden=[one for one in disabled if one[0] != ALL_ENDED],
        graph=picture(navigator, path.first(at), trace.states[: at + 1]),
        link=link,
        text_of=text_of,
        from_here=from_here,
    )


def _moves(
    navigator: StateNavigator,
    trace: Trace,
    path: NamedPath,
    glossary: SpecGlossary,
    link: Callable[[NamedPath], str],
) -> list[NextStepChoice]:
    at = len(path.steps)
    found = []
    already = navigator.violated([trace.states[at]])
    for name, step in list(navigator.moves(trace.states[at]).items())[:MOST_MOVES]:
        meaning = glossary.steps.get(step.label.action, "")
        move = NextStepChoice(text_of(name), link(path.then(name)), meaning)
        if isinstance(step.target, Trap):
            found.append(move._replace(failure=step.target.message))
            continue
        after = dict(zip(trace.variables, readable(step.target), strict=True))
        changes = tuple(changes_of(trace.shown(at), after))
        now = navigator.violated([trace.states[at], step.target])
        violated = tuple(name for name in now if name not in already)
        found.append(move._replace(changes=changes, violated=violated))
    return sorted(found, key=lambda one: not (one.changes or one.failure))


def _starts(
    navigator: StateNavigator, trace: Trace, link: Callable[[NamedPath], str]
) -> list[tuple[str, str]]:
    """The other first states, each by the variables in which it differs."""
    found = []
    for state, path in list(navigator.roots.items())[:MOST_MOVES]:
        values = zip(trace.variables, readable(trace.states[0]), readable(state), strict=True)
        if other := [f"{name} = {show_briefly(new)}" for name, old, new in values if old != new]:
            found.append((", ".join(other), link(path)))
    return found
