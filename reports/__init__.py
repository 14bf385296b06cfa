"""Renders results as HTML, Markdown, JUnit XML and SARIF."""
