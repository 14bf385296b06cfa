"""Evidence for `quorate measure`: published models, large chains, and real processes."""
