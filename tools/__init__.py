"""Programs for maintainers, run with `python -m`: they record the corpus and generate documents."""
