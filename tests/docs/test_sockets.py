"""The manual's adapter with `intercept` finds a mistake in nodes with their own sockets."""

import pytest

from quorate.tests.cli.conftest import own_imports, quorate
from quorate.tests.docs.long_examples import project_files
from quorate.tests.docs.test_pages import write

__all__ = ["own_imports", "quorate"]


@pytest.mark.slow
@pytest.mark.usefixtures("shared_interception")
def test_a_member_that_answers_only_strangers_diverges(quorate):
    for name, text in project_files("discovery"):
        write(name, text.replace('== "hello":', '== "hello" and sender not in self.known:'))
    adapter = "member_adapter.py:Adapter"
    ran = quorate("conform", "discovery.py", "--against", adapter, "--stages", "transitions")
    assert ran.status == 1
    assert "lacks Greeting(is_answer=True, sender=member1, to=member2) in the code" in ran.out
