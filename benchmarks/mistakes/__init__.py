"""Mistakes planted in small projects, which `quorate ci` should find."""
