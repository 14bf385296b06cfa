# Quorate's own tests. The workflow for a project that uses Quorate is docs/ci/github.yml.
name: ci

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  linux:
    # The image has Chromium, Node.js and Go.
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    strategy:
      fail-fast: false
      matrix:
        python: ["3.11", "3.15"]
    env:
      # A test that would be skipped for want of one of these fails.
      QUORATE_TESTS_NEED: PostgreSQL,Redis,Chromium,Node.js
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-python@v7
        with:
          python-version: ${{ matrix.python }}
          cache: pip
          cache-dependency-path: constraints.txt

      # An entry is named by a digest of all that it was made from, so an old one is never wrong.
      - uses: actions/cache@v5
        with:
          path: |
            .pytest_cache/quorate
            .mypy_cache
          key: compiled-${{ matrix.python }}-${{ hashFiles('constraints.txt') }}-${{ github.sha }}
          restore-keys: compiled-${{ matrix.python }}-${{ hashFiles('constraints.txt') }}-

      # .ci/run installs packages only as root, and the runner's user is not root.
      - run: |
          sudo apt-get update -qq
          sudo apt-get install -y -qq --no-install-recommends make postgresql redis-server

      - run: .ci/run PYTHON=python

  macos:
    runs-on: macos-15 # on ARM, since llvmlite has no wheel for Intel
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-python@v7
        with:
          python-version: "3.13"
          cache: pip
          cache-dependency-path: constraints.txt
      - run: make test PYTHON=python OPTIONS="tests/language tests/checkers/specs tests/models"
      - run: PATH="$PWD/.venv/bin:$PATH" sh .ci/spec-commands
        if: ${{ !cancelled() }}

  windows:
    runs-on: windows-2025
    timeout-minutes: 30
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-python@v7
        with:
          python-version: "3.13"
          cache: pip
          cache-dependency-path: constraints.txt
      - run: python -m pip install --constraint constraints.txt .
      - run: sh .ci/spec-commands
