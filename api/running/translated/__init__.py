"""The check of a spec whose instance is an outline, and which is compiled if that pays."""
