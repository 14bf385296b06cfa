"""Collects what a spec prints along a trace."""

from __future__ import annotations

from ...language.instance import Instance
from ...language.reference import ReferenceSemantics
from ...support.escaping import plain
from ..trace import Trace


def printed(trace: Trace, instance: Instance) -> dict[int, list[str]]:
    """The printed lines by step, with 0 for the start. Silent steps are left out."""
    from ...language.cpython.semantics import CPythonSemantics

    reference = instance.reference()
    if not isinstance(reference, ReferenceSemantics | CPythonSemantics):
        return {}
    labels = [*trace.labels, *([trace.meta.trap.label] if trace.meta.trap else [])]
    start = reference.printed(trace.states[0], None)
    texts = [start, *map(reference.printed, trace.states, labels)]
    return {step: plain(text).splitlines() for step, text in enumerate(texts) if text}
