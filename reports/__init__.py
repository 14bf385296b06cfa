"""Renders results as HTML, Markdown, JUnit XML and SARIF.

Every form has the same doubts, and the same list of what was not checked. JUnit has both in the
output of each test case. SARIF has doubts as warnings, and the rest in
`toolExecutionNotifications`. GitHub's annotations have a warning for each doubt, and one notice for
the rest.

`quorate ci` gets its evidence from other processes and from the cache, as the plain data of
`summaries.py`. Of its outputs, only Markdown and JSON list the changes that `--since` finds.
"""
