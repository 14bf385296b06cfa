"""The parts of a spec class: actions, parameters, properties, fairness, refinements."""
