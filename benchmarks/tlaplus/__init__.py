"""Quorate beside TLC, on a folder of TLA+ modules that others have written."""
