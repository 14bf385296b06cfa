# With this file, `make types` prefers the checkout to the `quorate-stubs` of .ci/stubs.py.
