"""A process that has imported the node's program and protocols, and forks a node for each request.

Its standard input is a socket. A request brings three descriptors: a link, and the node's input and
output. The link gives the arguments, and takes the node's process id and later its exit status.
"""

import gc
import json
import os
import socket
import sys
from contextlib import suppress

from quorate.runtime.node.__main__ import main
from quorate.runtime.node.config import ConfigError
from quorate.runtime.node.service import built_in, find


def become_node(link, given, output):
    """Returns only in the node. Its parent stays behind to report the status."""
    with open(link, "rb", closefd=False) as stream:
        sys.argv[1:], folder, environment = json.loads(stream.readline())
    os.chdir(folder)
    os.environ.clear()
    os.environ.update(environment)
    for source, target in (given, 0), (output, 1), (output, 2):
        os.dup2(source, target)
    if node := os.fork():
        try:
            os.write(link, b"%d\n" % node)
            os.write(link, b"%d\n" % os.waitstatus_to_exitcode(os.waitpid(node, 0)[1]))
        finally:
            os._exit(0)
    for one in (link, given, output):
        os.close(one)


def serve():
    """True in a node, and False in the server once its input has ended."""
    for protocol in built_in():
        with suppress(ConfigError):  # An extra may be missing.
            find(protocol)
    gc.freeze()  # Collections would copy every page.
    with socket.socket(fileno=os.dup(0)) as requests:
        while descriptors := socket.recv_fds(requests, 1, 3)[1]:
            if not os.fork():
                become_node(*descriptors)
                return True
            for one in descriptors:
                os.close(one)
            with suppress(ChildProcessError):
                while os.waitpid(-1, os.WNOHANG)[0]:
                    pass
    return False


if __name__ == "__main__" and serve():
    sys.exit(main())
