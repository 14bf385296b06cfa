"""Judges a trace on its spec: its claim, its properties, its lasso, and steps that are disabled."""
