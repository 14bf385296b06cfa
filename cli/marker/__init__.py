"""The marker `interleave` and the option `--interleave` of pytest.

`hooks` picks the tests and sums up. `searching` stands in for a test in pytest's process, and
`runs` lets pytest run the whole test once for each schedule, in the workers of the search.
`fixtures` divides the fixtures between the two, `driver` is for suites without an async plugin,
`django_databases` for pytest-django, and `restart` fixes the order of sets of strings.
`api/judging/schedules.py` judges a search.
"""
