"""Installs releases of a package, and runs adapters on them."""
