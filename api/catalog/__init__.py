"""Finds models, manifests and implementations, and resolves a command's options against them."""
