"""Linear temporal logic: formulas, their automata, and their truth on a run."""
