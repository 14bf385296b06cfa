"""Distributed locks."""
