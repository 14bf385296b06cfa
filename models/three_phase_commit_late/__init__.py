"""Quorum commit (E3PC) where messages of any earlier election may still arrive."""
