"""The next-state relation is split into well-named actions, which together have its steps."""

import random

import pytest

from quorate.tests.depth import by_depth

PARTS = r"""
VARIABLES x, y, z
Init == x = 0 /\ y = 0 /\ z = 0
Send(m) == z' = m
Up(i) == x' = (x + i) % 3 /\ UNCHANGED <<y, z>>
Flip(i) == y' = 1 - y /\ UNCHANGED <<x, z>>
Left(i) == x' = i /\ y' = y
Right(i) == y' = i /\ x' = x
"""
CELL = "VARIABLE v\nSet(i) == v' = i\nClear == v' = 0"
CELLS = "X == INSTANCE Cell WITH v <- x  Y == INSTANCE Cell WITH v <- y  "


def assert_same_steps(instance):
    """Compare the actions with the relation as a whole, in every reachable state."""
    machine = instance.ir.semantics.machine
    whole = instance.module_evaluator.steps(instance.specification.module.next.body)
    parameters = {action.name: action.parameters for action in instance.specification.actions}
    states = list(machine.initial_states())
    for state in states:
        steps = machine.steps(state)
        targets = {step.target for step in steps}
        assert targets == {after for _, after in whole(state)}
        assert all(tuple(dict(label.parameters)) == parameters[label.action] for label, _ in steps)
        states += targets.difference(states)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("text", "names"),
    [
        (r"Next == \E i \in 0..x + 1 : Up(i) \/ Flip(i) \/ Up(2)", "Up(i) Flip(i)"),
        (r"Next == (Left(1) \/ Right(1)) /\ z' = x'", "Left(i) Right(i)"),
        (
            r"On(m) == LET i == m + 1 IN IF x = m THEN Up(i) ELSE Flip(i)  Next == On(0) \/ On(1)",
            "Up(i) Flip(i)",
        ),
        (r"Ask(i) == Send(i) /\ UNCHANGED <<x, y>>  Next == Ask(1) \/ Up(1)", "Ask(i) Up(i)"),
        (r"Ask == (Send(1) \/ Send(2)) /\ x' = 1 /\ y' = y  Next == Ask \/ Up(1)", "Ask() Up(i)"),
        (
            r"a(self) == Up(1)  p(self) == a(self)  Next == \E s \in 1..2 : p(s) \/ Flip(s)",
            "a(self) Flip(i)",
        ),
        (
            r"Pick == \E k \in 1..2 : x' = k /\ y' = y /\ z' = z  Next == Pick \/ Up(1)",
            "Pick(k) Up(i)",
        ),
        (r"Next == Up(1) \/ UNCHANGED <<x, y, z>>", "Up(i) Next()"),
        (
            r"Logged(A) == A /\ z' = x  Next == Logged(Left(1)) \/ Logged(Right(1))",
            "Left(i) Right(i)",
        ),
        (
            r"Put(v, F(_), k) == v = F(k) /\ y' = y /\ z' = z  Next == Put(x', LAMBDA k : k, 1)",
            "Put(k)",
        ),
        (r"Take(m) == x > 0 /\ Up(m + 0)  Next == Take(<<1, 2>>[x]) \/ Up(1)", "Take(m) Up(i)"),
        (r"In(S) == x \in S /\ Flip(1)  Next == In(Nat) \/ Up(1)", "In(S) Up(i)"),
        (
            CELLS + r"Next == (X!Set(1) /\ y' = y /\ z' = z) \/ (Y!Set(1) /\ UNCHANGED <<x, z>>)",
            "X_Set(i) Y_Set(i)",
        ),
        (
            CELLS + r"Next == z' = z /\ ((X!Set(1) /\ Y!Set(1)) \/ (X!Clear /\ Y!Clear))",
            "Set(i) Clear()",
        ),
        (r"RECURSIVE R(_)  R(n) == IF n = 0 THEN Up(1) ELSE R(n - 1)  Next == R(2)", "R(n)"),
    ],
)
def test_actions_have_the_names_of_their_definitions(read, text, names):
    instance = read(PARTS + text, Cell=CELL)
    actions = instance.specification.actions
    assert " ".join(f"{own.name}({','.join(own.parameters)})" for own in actions) == names
    assert_same_steps(instance)


def random_action(chance, depth, numbers, callees):
    """An action that gives values to x and y."""
    number = chance.choice(numbers)
    if not depth or chance.random() < 0.2:
        calls = [f"{callee}({number})" for callee in callees]
        return chance.choice([*calls, rf"(x' = ({number} + 1) % 3 /\ y' = x)", "FALSE"])
    first = random_action(chance, depth - 1, numbers, callees)
    second = random_action(chance, depth - 1, numbers, callees)
    bound = random_action(chance, depth - 1, [*numbers, f"k{depth}"], callees)
    forms = [
        rf"{first} \/ {second}",
        rf"{first} /\ {second}",
        rf"x # {number} /\ {first} /\ y' # 2",
        rf"\E k{depth} \in 0..{number} : {bound}",
        rf"LET k{depth} == 2 - {number} IN {bound}",
        rf"LET L{depth}(k{depth}) == {bound} IN L{depth}({number}) \/ {first}",
        rf"IF y = {number} THEN {first} ELSE {second}",
        rf"CASE x <= {number} -> {first} [] x >= {number} -> {second}",
    ]
    return f"({chance.choice(forms)})"


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(by_depth(12, 200)))
def test_splitting_keeps_the_steps_of_random_relations(read, seed):
    chance = random.Random(seed)
    callees = ["Left", "Right"]
    lines = [PARTS, r"Every == x \in 0..2 /\ y \in 0..2 /\ z = 0"]
    for name in "ABC":
        lines.append(f"{name}(i) == {random_action(chance, 2, ['i', 'x', '1'], callees)}")
        callees.append(name)
    lines.append(rf"Next == {random_action(chance, 3, ['y', '2'], callees)} /\ z' = z")
    assert_same_steps(read("\n".join(lines), "INIT Every NEXT Next"))


def test_an_action_that_constants_disable_is_not_missed(search):
    text = r"CONSTANT Lossy  Next == Up(1) \/ (Lossy /\ Flip(1)) \/ (x = 7 /\ Left(1) /\ z' = z)"
    result = search(PARTS + text, "INIT Init NEXT Next CONSTANT Lossy = FALSE")
    assert result.never_taken() == ["Left"]
