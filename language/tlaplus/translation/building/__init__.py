"""Writes IR, and represents the values that it will compute."""
