# ruff: noqa: T201
import queue
import sys
import threading

line = []
requests = queue.Queue()


def work():  # handles the queued requests
    while True:
        what, client = requests.get()
        if what == "ask":
            line.append(client)
        elif line and line[0] == client:
            line.remove(client)
        requests.task_done()


threading.Thread(target=work, daemon=True).start()
for request in sys.stdin:
    match request.split():
        case ["status"]:
            print(requests.unfinished_tasks, *line, flush=True)
        case [what, client]:
            requests.put((what, client))
