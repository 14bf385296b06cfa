"""Further work that some searches need before their advice or their counts can be judged."""
