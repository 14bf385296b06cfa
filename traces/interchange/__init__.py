"""Writes TLC's JSON and ShiViz logs; reads other tools' ITF and TLC's JSON."""
