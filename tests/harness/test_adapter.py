"""The optional parts of an adapter are found in the same way on every Python."""

from types import SimpleNamespace

from quorate.harness.adapter import ReportsEffects, is_threaded, loses_power


class Wrapper:
    def __init__(self, **members):
        self.inner = SimpleNamespace(**members)

    def __getattr__(self, name):
        return getattr(self.inner, name)


def test_a_wrapper_has_what_it_hands_on():
    assert is_threaded(Wrapper(threaded=True))
    assert not loses_power(Wrapper(power_loss=False))
    assert isinstance(Wrapper(effects=list), ReportsEffects)


def test_a_wrapper_lacks_the_rest():
    assert not is_threaded(Wrapper())
    assert not isinstance(Wrapper(threaded=True), ReportsEffects)


def test_a_wrapper_is_no_instance_of_a_class_that_implements_a_protocol():
    class Mine(ReportsEffects): ...

    assert not isinstance(Wrapper(effects=list), Mine)
