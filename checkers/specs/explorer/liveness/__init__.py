"""Claims about the graph of a finished search. Start reading at `verdicts.py`."""
