"""Calls of built-in functions that the compiler refuses."""

import pytest

from quorate.language import SpecErrors
from quorate.tests.generated.sources import instance_of


def test_replace_does_not_take_a_dict_for_a_record():
    with pytest.raises(SpecErrors, match="a record is needed"):
        instance_of(
            "from dataclasses import replace\nfrom quorate.language import *\n"
            "class Generated(Spec):\n nodes: Nodes\n d: dict[bool, int] = {}\n"
            " @action\n def go(self):\n  self.d = replace(self.d)\n"
        )
