"""A node on gRPC is refused at once, and runs on the transport of the manual."""

import pytest

from quorate.harness.nodes import SocketNode
from quorate.support.errors import UsageError
from quorate.tests.docs.long_examples import project_files
from quorate.tests.harness.nodes.by_hand import driven

grpc = pytest.importorskip("grpc")


class Shouter(SocketNode):
    """Uses gRPC as generated code does."""

    async def start(self):
        method = grpc.unary_unary_rpc_method_handler(self.shout, bytes.decode, str.encode)
        service = grpc.method_handlers_generic_handler("Shouter", {"Shout": method})
        server = grpc.aio.server()
        server.add_generic_rpc_handlers((service,))
        server.add_insecure_port("{}:{}".format(*self.address))
        await server.start()
        await server.wait_for_termination()

    async def shout(self, text, context):
        return text.upper()

    async def request(self, request):
        async with grpc.aio.insecure_channel("{}:{}".format(*self.peer_addresses[0])) as channel:
            shout = channel.unary_unary("/Shouter/Shout", str.encode, bytes.decode)
            try:
                request.answer(await shout(request.arguments["value"], timeout=1))
            except grpc.aio.AioRpcError as error:
                request.answer(error.code().name)

    def state(self):
        return {}


@pytest.mark.slow
@pytest.mark.parametrize(
    "use",
    [
        lambda _: grpc.aio.server(),
        lambda _: grpc.server(None).start(),
        lambda node: grpc.aio.insecure_channel("{}:{}".format(*node.address)),
    ],
)
def test_the_message_names_grpc_and_the_line(use):
    assert_refused(use)


@pytest.mark.slow
@pytest.mark.parametrize("method", ["__call__", "with_call", "future"])
def test_a_channel_from_the_time_of_import_is_refused_at_its_first_call(method, tmp_path):
    with grpc.insecure_channel(f"unix:{tmp_path}/socket") as channel:
        shout = channel.unary_unary("/Shouter/Shout")
        assert_refused(lambda _: getattr(shout, method)(b"", timeout=1))


@pytest.mark.slow
def test_a_blocking_channel_that_is_never_used_does_no_harm(tmp_path):
    def start(_):
        grpc.insecure_channel(f"unix:{tmp_path}/socket").close()

    with driven(type("Idle", (Shouter,), {"start": start})) as cluster:
        assert not cluster.panics


def assert_refused(use):
    node_class = type("Native", (Shouter,), {"start": use})
    message = r"a uses gRPC \(.*test_grpc.py:\d+\).*\n.*quorate manual own-raft"
    with pytest.raises(UsageError, match=message), driven(node_class):
        pass


def test_the_manuals_transport_carries_calls_and_their_failures(monkeypatch):
    for name in ("server", "insecure_channel"):  # The transport replaces them for good.
        monkeypatch.setattr(grpc.aio, name, getattr(grpc.aio, name))
    exec(dict(project_files("grpc_transport"))["transport.py"], {})
    with driven(Shouter) as cluster:
        cluster.ask("a")
        answers = [answer for reaction in cluster.flush() for answer in reaction.answers]
        cluster.ask("a")
        answers += cluster.fire("a").answers
        cluster.ask("a")
        cluster.disconnect()
        answers += cluster.last["a"].answers
    assert [answer.value for answer in answers] == ["X", "DEADLINE_EXCEEDED", "UNAVAILABLE"]
    assert not cluster.panics
