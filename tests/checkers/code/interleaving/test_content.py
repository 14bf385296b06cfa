"""The pages of a file's content against a plain array of bytes."""

from random import Random

import pytest

from quorate.harness.event_loop import content as module
from quorate.harness.event_loop.content import Content


@pytest.mark.parametrize("seed", range(20))
def test_pages_hold_what_an_array_holds(monkeypatch, tmp_path, seed):
    monkeypatch.setattr(module, "_PAGE", 4)
    chance = Random(seed)
    content = Content()
    plain = bytearray()
    for _ in range(40):
        old = content.copy()
        before = bytes(plain)
        at = chance.randrange(20)
        plain.extend(bytes(max(at - len(plain), 0)))
        if chance.random() < 0.2:
            del plain[at:]
            content.resize(at)
        else:
            data = bytes(chance.choices([0, 0, 1, 2], k=chance.randint(1, 9)))
            plain[at : at + len(data)] = data
            content.write(at, data)
        start, end = sorted(chance.choices(range(30), k=2))
        assert (content.read(), content.read(start, end)) == (plain, plain[start:end])
        assert content == Content.of(bytes(plain))
        new = [x for x in range(len(plain)) if plain[x : x + 1] != before[x : x + 1]]
        if new and len(plain) >= len(before):
            assert content.changed_since(old) == (new[0], new[-1] + 1)
    content.save(tmp_path / "file")
    with open(tmp_path / "file", "rb") as file:
        assert (file.read(), Content.of_file(file.fileno())) == (plain, content)
