"""The marker `interleave` and the option `--interleave` of pytest.

`hooks` picks the tests and sums up. `searching` stands in for a test in pytest's process, and
`runs` lets pytest run the whole test once for each schedule, in the workers of the search.
`fixtures` divides the fixtures between the two, `driver` is for suites without an async plugin,
`django_databases` for pytest-django, and `restart` fixes the order of sets of strings.
`api/judging/schedules.py` judges a search.

The marker works with or without pytest-asyncio and anyio's plugin. A marked test is stricter than a
plain one: it also fails if a task dies of an exception that nobody retrieves, if it escapes the
scheduler, or for a doubt that is not accepted. A limit of pytest-timeout applies to its whole
search. Its options override those of the command line, but its `time_limit` cannot raise its share
of the time of `--interleave`.

Under `--interleave`, an unmarked test keeps its usual outcome if it cannot be scheduled, or if it
raises without any delay. The summary lists races apart from tests that seem only not to have waited
long enough, as with `sleep(0.1)`, which is a guess.
"""
