"""Imports the commands before the interception, so that no fork has to look at their objects."""

import quorate.cli.commands.conform
import quorate.cli.commands.replay  # noqa: F401
