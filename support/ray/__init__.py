"""Runs work on a Ray cluster. Needs the extra `cluster`; start at `connection.connect`.

The command has to run on a machine of the cluster, since a `ray://` address is refused. To join
without offering cores, run `ray start --address HOST:PORT --num-cpus 0`. One search divides its
states among the machines that are there when it starts, so scale the cluster up first. `ci` and
random runs are split into tasks instead: one for each instance, implementation or seed.

Unless the cluster is `local`, tasks get a copy of the project and of the folders in `PYTHONPATH`.
It has no file that git ignores, so a generated module must be tracked or installed. Files above 10
MB are left out, and the rest must fit into 100 MB. Packages and programs are not copied, and paths
inside the files must be relative. Of the environment, tasks get only the `QUORATE_*` variables,
with any passwords in them, but each machine keeps its own cache.
"""
