"""Mistakes and safe variations, planted in the template `python-full` by a model."""
