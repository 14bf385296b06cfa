"""Code for ARM is linked however full the address space is. None is run, so any machine will do."""

import subprocess
import sys

import pytest

from quorate.tests.checkers.specs.explorer.test_kernels import needs_recent_llvm

LINKING = """
import functools
import sys

import llvmlite.binding as llvm

from quorate.checkers.specs.explorer.control import PREFIX
from quorate.checkers.specs.explorer.jit import bitcode, codegen
from quorate.checkers.specs.explorer.threads.memory import reserve_region

triple = sys.argv[1]
llvm.initialize_all_targets()
llvm.initialize_all_asmprinters()
machine = codegen.machine_for(triple, "generic", "", codegen.FAST)
code = codegen.object_code_of_bitcode(bitcode.carried("narrow"), machine)
llvm.get_process_triple = lambda: triple
llvm.create_lljit_compiler = functools.partial(llvm.create_lljit_compiler, machine)
region = reserve_region(8 << 30)
kept = [codegen.linked(code, [PREFIX + "advance"], "kernel") for _ in range(600)]
assert all(kept)
"""


@pytest.mark.slow
@needs_recent_llvm
@pytest.mark.parametrize("triple", ["aarch64-unknown-linux-gnu", "arm64-apple-darwin"])
def test_a_large_reservation_does_not_come_between_code_and_its_data(triple):
    ran = subprocess.run([sys.executable, "-c", LINKING, triple], capture_output=True, text=True)
    assert ran.returncode == 0, ran.stderr
