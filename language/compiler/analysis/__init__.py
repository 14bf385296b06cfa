"""Analyses that run along with the translation: aliases, effects, order, classes, narrowing."""
