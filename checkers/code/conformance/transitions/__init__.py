"""The stage `transitions`: walks that together take every edge of a state graph."""
