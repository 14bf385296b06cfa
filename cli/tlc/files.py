"""The texts of the files that TLC writes: states, graphs and traces."""

from __future__ import annotations

import json
from collections.abc import Collection, Sequence
from itertools import accumulate, pairwise
from typing import Any

from quorate.api.running.modules.report import ModuleRun, ModuleStep, StateGraph

from .messages import call_text, module_of, state_text, step_text

_COLOURS = 12  # of the scheme "paired12", of which the first is not used


def states_text(graph: StateGraph) -> str:
    """The file of `-dump`."""
    numbered = enumerate(graph.states, 1)
    return "".join(f"State {number}:\n{state_text(state)}\n\n" for number, state in numbered)


def dot_text(graph: StateGraph, settings: Collection[str]) -> str:
    """The file of `-dump dot`. As in TLC's, a state follows the first edge that leads to it."""
    names = dict.fromkeys(step.action.name for _, step, _ in graph.edges)
    colours = {name: 2 + number % (_COLOURS - 1) for number, name in enumerate(names)}
    has_colours = "colorize" in settings
    lines = ["strict digraph DiskGraph {", "node [shape=box,style=rounded]"]
    if has_colours:
        lines.append('edge [colorscheme="paired12"]')
    lines += ["nodesep=0.35;", "subgraph cluster_graph {", 'color="white";']
    written = graph.levels[0] if graph.levels else 0
    for at in range(written):
        lines.append(f'{at + 1} [label="{_escaped(state_text(graph.states[at]))}",style = filled]')
    joined: set[tuple[int, int]] = set()
    for source, step, target in graph.edges:
        if "strict" in settings and (source, target) in joined:
            continue
        joined.add((source, target))
        label = _escaped(call_text(step)) if "actionlabels" in settings else ""
        colour = colours[step.action.name] if has_colours else "black"
        style = f'label="{label}",color="{colour}",fontcolor="{colour}"'
        lines.append(f"{source + 1} -> {target + 1} [{style}];")
        if target == written:
            text = _escaped(state_text(graph.states[target]))
            lines.append(f'{target + 1} [label="{text}",tooltip="{text}"];')
            written += 1
    for first, end in pairwise(accumulate(graph.levels, initial=1)):
        lines.append("{rank = same; " + "".join(f"{at};" for at in range(first, end)) + "}")
    lines.append("}")
    if has_colours:
        lines.append('subgraph cluster_legend {graph[style=bold];label = "Next State Actions"')
        lines.append('node [colorscheme="paired12",style=filled,shape=record]')
        lines += [f'{name} [label="{name}",fillcolor={colour}]' for name, colour in colours.items()]
        lines.append("}")
    return "\n".join([*lines, "}\n"])


def _escaped(text: str) -> str:
    return text.replace("\\", "\\\\").replace('"', '\\"').replace("\n", "\\n")


def json_text(run: ModuleRun, variables: Sequence[str]) -> str:
    """The file of `-dumpTrace json`."""
    states = [
        [number, {name: value.data() for name, value in state.items()}]
        for number, state in enumerate(run.states, 1)
    ]
    edges = zip(states, run.steps[1:], states[1:], strict=False)
    actions = [[before, _step_data(step), after] for before, step, after in edges]
    if run.loop is not None:
        actions.append([states[-1], _step_data(run.closing or run.steps[-1]), states[run.loop]])
    document = {"counterexample": {"action": actions, "state": states}, "vars": list(variables)}
    return json.dumps(document, separators=(",", ":"))


def _step_data(step: ModuleStep) -> dict[str, Any]:
    span = step.action.body
    location = {
        "beginLine": span.line,
        "beginColumn": span.column,
        "endLine": span.end_line,
        "endColumn": span.end_column - 1,
        "module": module_of(span),
    }
    data: dict[str, Any] = {"name": step.action.name, "location": location}
    if step.arguments:
        data["context"] = {name: value.data() for name, value in step.arguments.items()}
        data["parameters"] = list(step.arguments)
    return data


def run_text(run: ModuleRun, module: str) -> str:
    """The file of a random run: a module with a definition for each state."""
    lines = [f"---------------- MODULE {module} -----------------"]
    for number, (step, state) in enumerate(zip(run.steps, run.states, strict=True), 1):
        lines.append(f"\\* {step_text(step)}\nSTATE_{number} == \n{state_text(state)}\n\n")
    return "\n".join([*lines, "=" * 49 + "\n"])
