"""A store in which `n1` keeps the data, and the others pass requests on. One line is a mistake."""

import sys
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.request import urlopen

node, port, primary = sys.argv[1:]
lock = threading.Lock()
cache = {}


def own(key, value):
    with lock:
        if value:
            Path("new").write_bytes(value)
            Path("new").replace(key)
        return Path(key).read_bytes() if Path(key).exists() else b"null"


def forwarded(key, value):
    try:
        cache[key] = answer = urlopen(f"http://127.0.0.1:{primary}/{key}", value, 0.2).read()
    except OSError:
        answer = None if value else cache.get(key)  # better an old answer than none
    return answer


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        value = self.rfile.read(size := int(self.headers.get("Content-Length", 0)))
        answer = len(value) == size and (own if node == "n1" else forwarded)(
            self.path[1:], value or None
        )
        self.wfile.write(b"HTTP/1.0 200\r\n\r\n" + answer if answer else b"HTTP/1.0 504\r\n\r\n")

    def do_POST(self):
        self.do_GET()


ThreadingHTTPServer(("127.0.0.1", int(port)), Handler).serve_forever()
