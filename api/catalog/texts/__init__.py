"""The words of a spec's author, for pages.

A design is described by the manifest's `title` and the docstring of the class. A claim, a step, a
process or a message is described by the first paragraph of its docstring. A variable, a parameter
or a fairness gets the comment on its line or a string below it, or else the comment above its group
of lines. In a TLA+ module, the words are the comments below the module's name and at each
definition.
"""
