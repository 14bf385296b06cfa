"""Checks that refuse code which would notice that compiled values are copies without a class."""
