"""Takes the formulas that a configuration names apart into actions, claims and fairness."""
