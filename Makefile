# Everything runs in .venv, which is made on first use and again when a pinned version changes.
# Needs Python 3.11 or later and make; choose the interpreter with `make PYTHON=...`.
# By default it is python3, or the system's build of that version if python3 is not optimised.

PYTHON ?=
VENV := .venv
BIN := $(VENV)/bin
STAMP := $(VENV)/.installed

.PHONY: install demo test pytest test-long test-changed lint types kernels bench browser-test site clean

install: $(STAMP)

# A virtual environment does not survive a move of its folder: the stamp holds where it was made.
ifneq ($(shell cat "$(STAMP)" 2>/dev/null),$(shell pwd))
.PHONY: $(STAMP)
endif

$(STAMP): pyproject.toml constraints.txt
	@sh .ci/make-venv "$(VENV)" "$(PYTHON)"

demo: install
	@$(BIN)/python -m quorate.cli.tools.demo out/demo

# With --jobs=2, as in CI, the tests use the core that mypy leaves idle.
test: lint types pytest

pytest: install
	$(BIN)/python -m pytest -n 2 --dist worksteal -m "not slow and not long"

# The tests that tests/long.txt lists, for which CI has no time.
test-long: install
	$(BIN)/python -m pytest -n 2 --dist worksteal -m "long and not slow"

# The tests that changes since a commit can affect, nearest first, for about a minute.
SINCE = HEAD
SECONDS = 50
test-changed: lint
	$(BIN)/python -m pytest -q -rfEs -n 2 --maxschedchunk 4 --changed=$(SINCE) --seconds=$(SECONDS)

lint: install
	$(BIN)/ruff check .
	$(BIN)/ruff format --check .

types: install
	$(BIN)/mypy -p quorate

# After a change of checkers/explorer/kernels/ or control.py: the bitcode that the package carries.
kernels: install
	$(BIN)/python -c "from quorate.checkers.explorer.jit.bitcode import renew; renew()"

# The page of `quorate report` in Chromium, which the system has to have (apt-get install chromium).
browser-test: install
	$(BIN)/python -m pip install --quiet --disable-pip-version-check \
		--constraint constraints.txt playwright
	$(BIN)/python -m pytest tests/reports/test_browser.py

bench: install
	$(BIN)/python -m quorate.benchmarks

# The documents with references made from docstrings: out/site/docs/index.html.
site: install
	$(BIN)/python -m sphinx -q -W --keep-going -b html -c docs . out/site

clean:
	rm -rf $(VENV) .mypy_cache .pytest_cache .ruff_cache build *.egg-info
