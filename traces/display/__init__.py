"""A trace for people: as text for a terminal, as a diagram, and as Python."""
