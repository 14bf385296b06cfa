"""The runner, which takes the runs that the stages propose.

`lockstep` takes `runs` one step at a time, with any adapter. `scheduled` takes `cases`, in which
something happens inside a step, as one program on the scheduled loop. On that loop, both leave it
to the harness's `SessionDriver` to say when a step has ended. Both have the claims judged wherever
the code's state is not the spec's, since a stage may excuse that run; see also `watching`.
"""
