"""SHOP_URL names the server, and SHOP_METHOD the way to buy."""

import os

import psycopg
import redis
from shop import RedisShop, SqlShop

from quorate.harness import Control


class SqlSession:
    def __init__(self, url):
        self.shop = SqlShop(url)
        self.own = psycopg.connect(url, autocommit=True)

    def apply(self, label, before, after):
        self.own.execute("UPDATE shop SET visits = visits + 1")
        return getattr(self.shop, os.environ["SHOP_METHOD"])(before["orders"])

    def connection(self):
        return self.own

    def project(self):
        stock, orders = self.connection().execute("SELECT stock, orders FROM shop").fetchone()
        return {"stock": stock, "orders": orders, "charged": self.shop.charged}

    def close(self):
        self.own.close()
        self.shop.kept.close()


class SharingSession(SqlSession):
    def connection(self):
        return self.shop.kept


class RedisSession:
    def __init__(self, url):
        self.shop = RedisShop(url)
        self.own = redis.Redis.from_url(url)

    def apply(self, label, before, after):
        return getattr(self.shop, os.environ["SHOP_METHOD"])(before["orders"])

    def project(self):
        orders = int(self.own.get("orders") or 0)
        return {"stock": 2 - orders, "orders": orders, "charged": self.shop.charged}

    def close(self):
        self.own.close()


class Plain:
    control = Control.SCHEDULED
    session = SqlSession

    def start(self, parameters, flaws):
        return self.session(os.environ["SHOP_URL"])


class Threaded(Plain):
    threaded = True


class Sharing(Plain):
    session = SharingSession


class Reliable(Plain):
    lost_answers = False


class OnRedis(Plain):
    session = RedisSession
