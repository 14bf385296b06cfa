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
  test:
    # The image has Chromium, and conda, which fetches the newest Python.
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-python@v7
        with:
          python-version: "3.11"
          cache: pip
          cache-dependency-path: constraints.txt

      # .ci/run installs packages only as root, and the runner's user is not root.
      - run: sudo apt-get update -qq && sudo apt-get install -y -qq --no-install-recommends make postgresql

      - run: .ci/run
