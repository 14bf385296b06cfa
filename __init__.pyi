# With this file, mypy prefers the checkout to the `quorate-stubs` of .ci/stubs.py.
