import redis


class Client:
    def __init__(self, node):
        options = {"socket_timeout": node.timeout, "retry": None, "decode_responses": True}
        with redis.Redis(node.host, node.ports["redis"], **options) as sentinel:
            primary = sentinel.execute_command("SENTINEL MASTER", "store")
        self.db = redis.Redis(primary["ip"], primary["port"], **options)

    def read(self, key):
        return self.db.get(key)

    def write(self, key, value):
        self.db.set(key, value)
