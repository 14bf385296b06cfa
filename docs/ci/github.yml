# Judges the specs of a project, and its code on GitHub. Copy it to .github/workflows/specs.yml.
name: specs

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  quorate:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    permissions:
      contents: read
      actions: read # of a private repository, to say which run the findings are of
      security-events: write # for code scanning
    env:
      QUORATE_CACHE: .quorate-cache
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
          fetch-depth: 2 # A pull request is checked out as a merge, whose first parent is its base.
      - uses: actions/setup-python@v7
        with:
          python-version: "3.12"

      # Your file, which names Quorate by its address: `quorate-protocol-checker @ git+https://...`
      - run: python -m pip install -r requirements-dev.txt

      # Verdicts of earlier runs, and compiled code.
      - uses: actions/cache/restore@v5
        with:
          path: .quorate-cache
          key: quorate-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: quorate-

      # Annotations and the summary of the job need no option.
      - run: quorate ci --junit quorate.xml --sarif quorate.sarif ${BASE:+--since=$BASE}
        env:
          BASE: ${{ github.event_name == 'pull_request' && 'HEAD^' || '' }}

      # Kept when something is wrong, or time was up: what was right need not be judged again.
      - uses: actions/cache/save@v5
        if: always()
        with:
          path: .quorate-cache
          key: quorate-${{ github.run_id }}-${{ github.run_attempt }}

      # The token of a pull request from a fork may not write findings. A private repository needs
      # Code Security: if yours has it, set its variable QUORATE_CODE_SCANNING to true.
      - uses: github/codeql-action/upload-sarif@v4
        if: >-
          (success() || failure()) && hashFiles('quorate.sarif') != '' &&
          (!github.event.repository.private || vars.QUORATE_CODE_SCANNING == 'true') &&
          (github.event_name == 'push' || github.event.pull_request.head.repo.full_name == github.repository)
        with:
          sarif_file: quorate.sarif
          category: quorate
      - uses: actions/upload-artifact@v7
        if: success() || failure()
        with:
          name: quorate
          path: |
            quorate.xml
            quorate-traces
