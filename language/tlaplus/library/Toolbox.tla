---- MODULE Toolbox ----
\* The names of the Toolbox's trace explorer.
CONSTANTS _TETrace, _TEPosition
====
