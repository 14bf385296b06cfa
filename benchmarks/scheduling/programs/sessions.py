"""Sessions that expire. The racy store trusts `Timer.cancel`, which does not stop a timer that has fired."""

import threading
import time

LIFETIME = 0.2


class Sessions:
    def __init__(self):
        self.timers = {}
        self.lock = threading.Lock()

    def touch(self, user):
        with self.lock:
            if user in self.timers:
                self.timers[user].cancel()
            timer = threading.Timer(LIFETIME, self.expire, args=(user,))
            self.timers[user] = timer
            timer.start()

    def expire(self, user):
        with self.lock:
            self.timers.pop(user, None)

    def active(self, user):
        with self.lock:
            return user in self.timers


class RepairedSessions(Sessions):
    def expire(self, user):
        with self.lock:
            if self.timers.get(user) is threading.current_thread():
                del self.timers[user]


def check(sessions):
    sessions.touch("ada")
    time.sleep(LIFETIME)
    touched = time.monotonic()
    sessions.touch("ada")
    time.sleep(LIFETIME / 2)
    assert sessions.active("ada") or time.monotonic() - touched >= LIFETIME, "expired early"
    time.sleep(LIFETIME)


def racy():
    check(Sessions())


def repaired():
    check(RepairedSessions())
