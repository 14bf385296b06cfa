# The tiers that take too long for a pull request.
name: nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  tests:
    name: ${{ matrix.name }}
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    strategy:
      fail-fast: false
      matrix:
        include:
          - { name: all, target: test-all }
          - { name: share, target: test-nightly }
    env:
      # A test that would be skipped for want of one of these fails.
      QUORATE_TESTS_NEED: PostgreSQL,Redis,Chromium,Node.js,etcd,ZooKeeper,Ray,QUORATE_TLC
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-python@v7
        with:
          python-version: "3.11"
          cache: pip
          cache-dependency-path: constraints.txt

      # `make test-programs` installs packages only as root, and the runner's user is not root.
      - run: |
          sudo apt-get update -qq
          sudo apt-get install -y -qq --no-install-recommends make patch postgresql redis-server \
            default-jdk-headless golang-go golang-etcd-server-dev golang-github-hashicorp-raft-dev \
            cargo rustfmt etcd-server zookeeper
      - run: make test-programs PYTHON=python

      # The tests start Ray in a network namespace, which Ubuntu denies to other users than root.
      - run: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0

      # The TLC that `make test-programs` installs is too old for many comparisons.
      - run: |
          sh .ci/fetch-tlc "$RUNNER_TEMP/tla2tools.jar"
          echo "QUORATE_TLC=$RUNNER_TEMP/tla2tools.jar" >> "$GITHUB_ENV"

      - run: make ${{ matrix.target }}

  # The lowest versions that pyproject.toml allows use what their own dependencies have deprecated.
  lowest:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-python@v7
        with:
          python-version: "3.11"
          cache: pip
          cache-dependency-path: constraints.txt
      - run: python -m pip install --constraint constraints.txt uv
      - run: uv venv --seed && uv pip install --resolution lowest-direct --editable '.[dev]'
      - run: .venv/bin/pytest -q -n auto --dist loadfile -W ignore::DeprecationWarning

  # The built-in protocols, judged as a user's project is.
  protocols:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4]
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-python@v7
        with:
          python-version: "3.11"
          cache: pip
          cache-dependency-path: constraints.txt
      - run: make install PYTHON=python
      - run: >-
          .venv/bin/quorate ci --part ${{ matrix.shard }}/${{ strategy.job-total }}
          --markdown quorate.md --json quorate.json
      - uses: actions/upload-artifact@v7
        if: success() || failure()
        with:
          name: protocols-${{ matrix.shard }}
          path: |
            quorate.md
            quorate.json
            quorate-traces

  core-lines:
    needs: protocols
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-python@v7
        with:
          python-version: "3.11"
          cache: pip
          cache-dependency-path: constraints.txt
      - uses: actions/download-artifact@v7
        with:
          pattern: protocols-*
      - run: make install PYTHON=python
      - run: >-
          .venv/bin/python -m quorate.benchmarks.campaigns.core_lines
          protocols-*/quorate.json --at-least 95
