"""Output that is dropped, and the messages that get out all the same."""

from __future__ import annotations

import logging
import os
import subprocess
import sys

from quorate.support.outputs.streams import audible, muted, own_stderr


def test_a_muted_block_drops_all_but_our_own_messages(capfd):
    sys.stdout.write("before\n")
    with muted():
        sys.stdout.write("print\n")
        sys.stderr.write("stderr\n")
        os.write(1, b"descriptor\n")
        subprocess.run(["sh", "-c", "echo child; echo child >&2"], check=True)
        with muted():
            own_stderr().write("ours\n")
        with audible():
            sys.stdout.write("callback\n")
        sys.stdout.write("again\n")
    sys.stdout.write("after\n")
    assert tuple(capfd.readouterr()) == ("before\ncallback\nafter\n", "ours\n")


def test_our_own_warnings_are_not_dropped(capfd):
    with muted():
        logging.getLogger("quorate").warning("ours")
        logging.getLogger("code").warning("theirs")
    assert capfd.readouterr().err == "ours\n"


def test_a_handler_that_a_callback_makes_works_afterwards(capfd):
    logger = logging.Logger("progress")
    with muted(), audible():
        logger.addHandler(logging.StreamHandler())
    logger.warning("kept")
    assert capfd.readouterr().err == "kept\n"


def test_a_handler_that_is_made_in_the_block_works_afterwards(capfd):
    logger = logging.Logger("code")
    with muted():
        logger.addHandler(logging.StreamHandler())
        logger.warning("dropped")
    logger.warning("kept")
    assert capfd.readouterr().err == "kept\n"
