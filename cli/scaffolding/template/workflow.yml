# Runs `quorate ci` for each pull request, and for each push to main.
name: quorate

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
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-python@v7
        with:
          python-version: "3.12"
      - run: python -m pip install -r specs/requirements.txt

      # GitHub shows a failure beside the source line, and in the summary of the job.
      - run: quorate ci

      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: counterexamples
          path: quorate-traces
