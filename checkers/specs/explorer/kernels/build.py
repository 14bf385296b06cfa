"""From the kernels in Python to LLVM bitcode, through Numba.

Only this module and those it imports need Numba. They run when a kernel was changed: its bitcode
comes with the package (`jit/bitcode.py`), and is made into machine code by llvmlite alone.
"""

from __future__ import annotations

import os
import re
from typing import Any

from llvmlite import binding as llvm
from numba import cfunc, config, types

from ..control import PREFIX

_TARGET = "x86_64-unknown-linux-gnu"
_PLAIN = {"NUMBA_OPT": "0", "NUMBA_CPU_NAME": "generic", "NUMBA_CPU_FEATURES": ""}
"""Numba's output is optimised once, as a whole, for a generic processor."""
_SYMBOL = re.compile(r', !"[^"]*"')  # of metadata: which function an assumption comes from


def bitcode(family: str) -> bytes:
    """The optimised kernels of a family (`carried.FAMILIES`): one module for any processor.

    Numba's functions return a status beside their result, and its C wrapper handles it through the
    interpreter. These kernels raise nothing: once their functions are private to the module, the
    optimiser sees that the status is always good, and all that goes. What is left refers to no
    symbol outside itself; this is checked, because such code could not be carried elsewhere.
    """
    llvm.initialize_all_targets()
    whole = _linked(family)
    for item in (*whole.functions, *whole.global_variables):
        if not item.is_declaration and not item.name.startswith(PREFIX):
            item.linkage = "internal"
    machine = llvm.Target.from_triple(_TARGET).create_target_machine(opt=3)
    builder = llvm.create_pass_builder(machine, llvm.create_pipeline_tuning_options(3))
    builder.getModulePassManager().run(whole, builder)
    foreign = [f.name for f in whole.functions if f.is_declaration and "llvm." not in f.name]
    if foreign:
        raise RuntimeError(f"kernels refer to {', '.join(foreign)}")
    return bytes(_nameless(whole, builder).as_bitcode())


def _kernels(family: str) -> dict[str, Any]:
    """The kernels of a family by name. Once they are imported, Numba takes no other settings."""
    from . import flat, level, tree, visited, work_sharing
    from .graph import components, edges, paths, reach, states, survey
    from .product import labelling, nodes, parts, renamings, walks
    from .runs import segments, sorting
    from .swarm import uniform, walking

    of_search = (work_sharing.offer, visited.enter_again)
    kernels = {
        "narrow": (*level.make(False), *of_search),
        "wide": (
            *(*level.make(True), *of_search, flat.enter_rows, flat.copy_rows),
            *(tree.encode_all, tree.decode_all, tree.index_pairs),
        ),
        "runs": (
            *(sorting.sort, sorting.spread, sorting.route, sorting.join),
            *(segments.pack, segments.unpack, segments.prepare, segments.mark, segments.sweep),
        ),
        "graph": (
            *(states.index, states.first, states.least, edges.listed, survey.survey, survey.beyond),
            *(reach.climbs, reach.reach, components.components, components.enclose),
            *(paths.find_prefix, paths.leg),
        ),
        "product": (
            *(labelling.labelled, labelling.label_all, labelling.number_starts, labelling.classify),
            *(nodes.spread_nodes, nodes.nearest_fair, nodes.nearest_goal, nodes.nearest_cut),
            *(parts.fair_parts, walks.route, renamings.number_same_names),
        ),
        "swarm": (walking.walk, uniform.simulate),
    }
    return {kernel.__name__: kernel for kernel in kernels[family]}


def _linked(family: str) -> llvm.ModuleRef:
    """All kernels in a module, as Numba writes them."""
    os.environ.update(_PLAIN)
    config.reload_config()
    whole: llvm.ModuleRef | None = None
    for name, kernel in _kernels(family).items():
        signature = types.int64(*[types.int64] * kernel.py_func.__code__.co_argcount)
        function = cfunc(signature, error_model="numpy")(kernel.py_func)
        text = function.inspect_llvm().replace(function.native_name, PREFIX + name)
        module = llvm.parse_assembly(text.replace("define linkonce_odr", "define internal"))
        if whole is None:
            whole = module
        else:
            whole.link_in(module)
    assert whole is not None
    return whole


def _nameless(module: llvm.ModuleRef, builder: llvm.PassBuilder) -> llvm.ModuleRef:
    """The module without the names of what is private: Numba numbers them differently each time."""
    passes = llvm.create_new_module_pass_manager()
    passes.add_strip_symbols_pass()
    passes.run(module, builder)
    return llvm.parse_assembly(_SYMBOL.sub("", str(module)))
