"""An interrupt is heard between the functions of Z3, never inside of one."""

from __future__ import annotations

import signal

import pytest

from quorate.support.limits import Deadline
from quorate.support.watchdog import (
    allowing_interrupts,
    deferring_interrupts,
    raise_if_interrupted,
)


def test_an_interrupt_waits_until_the_clock_is_looked_at() -> None:
    deadline = Deadline()
    with deferring_interrupts():
        signal.raise_signal(signal.SIGINT)
        with pytest.raises(KeyboardInterrupt):
            deadline.check()
        deadline.check()  # it came once, and is heard once


def test_an_interrupt_is_heard_at_once_where_nothing_is_cut_short() -> None:
    with deferring_interrupts():
        with pytest.raises(KeyboardInterrupt), allowing_interrupts():
            signal.raise_signal(signal.SIGINT)
        signal.raise_signal(signal.SIGINT)
        with pytest.raises(KeyboardInterrupt), allowing_interrupts():
            pytest.fail("it came before")


def test_outside_an_interrupt_is_what_it_always_was() -> None:
    before = signal.getsignal(signal.SIGINT)
    with deferring_interrupts(), deferring_interrupts():
        assert signal.getsignal(signal.SIGINT) is not before
    assert signal.getsignal(signal.SIGINT) is before
    raise_if_interrupted()
