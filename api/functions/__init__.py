"""The functions of `quorate.api`: one module for each command that gives a verdict."""
