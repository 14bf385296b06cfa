"""Adapters between this core and its specs."""
