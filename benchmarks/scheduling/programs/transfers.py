"""Transfers in a thread pool. The racy bank locks the payer first, so a ring of transfers deadlocks."""

import threading
from concurrent.futures import ThreadPoolExecutor, as_completed


class Account:
    def __init__(self, number, balance):
        self.number = number
        self.balance = balance
        self.lock = threading.RLock()

    def add(self, amount):
        with self.lock:
            self.balance += amount


class Bank:
    def lock_order(self, payer, payee):
        return payer, payee

    def transfer(self, payer, payee, amount):
        first, second = self.lock_order(payer, payee)
        with first.lock:
            with second.lock:
                payer.add(-amount)
                payee.add(amount)
        return amount


class RepairedBank(Bank):
    def lock_order(self, payer, payee):
        return sorted((payer, payee), key=lambda account: account.number)


def check(bank):
    accounts = [Account(n, 100) for n in range(3)]
    with ThreadPoolExecutor(max_workers=3) as executor:
        futures = [executor.submit(bank.transfer, accounts[n], accounts[(n + 1) % 3], 10) for n in range(3)]
        moved = sum(future.result() for future in as_completed(futures))
    assert moved == 30
    assert [account.balance for account in accounts] == [100, 100, 100]


def racy():
    check(Bank())


def repaired():
    check(RepairedBank())
