"""The operator symbols, with their synonyms and the precedence that TLC's parser gives them."""

from __future__ import annotations

from typing import NamedTuple


class Precedence(NamedTuple):
    """The range of an operator. Two whose ranges overlap need parentheses."""

    symbol: str
    low: float
    high: float
    is_associative: bool


def _ranged(
    low: float, high: float, plain: str = "", associative: str = ""
) -> dict[str, Precedence]:
    chained = associative.split()
    return {name: Precedence(name, low, high, name in chained) for name in plain.split() + chained}


_RELATIONS = r"""
    = # < > <= >= \in \notin \subset \subseteq \supset \supseteq |- |= -| =| := ::= \approx \asymp
    \cong \doteq \gg \ll \prec \preceq \propto \sim \simeq \sqsubset \sqsubseteq \sqsupset
    \sqsupseteq \succ \succeq
"""
PREFIX = {
    **_ranged(4, 4, "~"),
    **_ranged(4, 15, "[] <> ENABLED UNCHANGED"),
    # TLA+ gives these 8 and 9, and older parsers give them 10 to 13. Half a level more reads the
    # texts of both: `SUBSET 1..2` as TLA+ does, and `SUBSET S \ T` as those parsers do.
    **_ranged(8.5, 8.5, "SUBSET UNION"),
    **_ranged(9.5, 9.5, "DOMAIN"),
    **_ranged(12, 12, "-."),
}
POSTFIX = _ranged(15, 15, "' ^+ ^* ^#")
INFIX = {
    **_ranged(1, 1, "=>"),
    **_ranged(2, 2, "<=> ~> -+->"),
    **_ranged(3, 3, associative=r"/\ \/"),
    **_ranged(5, 5, _RELATIONS),
    **_ranged(5, 14, associative=r"\cdot"),
    **_ranged(6, 6, associative="@@"),
    **_ranged(7, 7, ":> <:"),
    **_ranged(8, 8, "\\", associative=r"\cap \cup"),
    **_ranged(9, 9, ".. ..."),
    **_ranged(9, 13, "!!", associative=r"## $ $$ ?? \sqcap \sqcup \uplus"),
    **_ranged(9, 14, r"\wr"),
    **_ranged(10, 10, associative=r"+ ++ \oplus"),
    **_ranged(10, 11, "%", associative="%% | ||"),
    **_ranged(10, 13, associative=r"\X"),
    **_ranged(11, 11, associative=r"- -- \ominus"),
    **_ranged(13, 13, r"/ // \div \oslash"),
    **_ranged(13, 13, associative=r"* ** & && \bigcirc \bullet \o \odot \otimes \star"),
    **_ranged(14, 14, "^ ^^"),
}
OPERATORS = PREFIX | POSTFIX | INFIX
BULLETS = ("/\\", "\\/")

_SPELLINGS = r"""
    /\ \land ∧, \/ \lor ∨, ~ \lnot \neg ¬, => ⇒ ⟹, <=> \equiv ≡ ⇔ ⟺, # /= ≠, <= =< \leq ≤,
    >= \geq ≥, \in ∈, \notin ∉, \cap \intersect ∩, \cup \union ∪, \X \times ×, \o \circ ∘,
    \subset ⊂, \subseteq ⊆, \supset ⊃, \supseteq ⊇, [] □, <> ◇ ⋄, ~> ↝ ⇝, -+-> ⇸ ⥅, \cdot ⋅,
    \oplus (+) ⊕, \ominus (-) ⊖, \odot (.) ⊙, \oslash (/) ⊘, \otimes (\X) ⊗, \div ÷, .. ‥, ... …,
    \approx ≈, \asymp ≍, \bigcirc ◯, \bullet ●, \cong ≅, \doteq ≐, \gg ≫, \ll ≪, \prec ≺,
    \preceq ⪯, \propto ∝, \sim ∼, \simeq ≃, \sqcap ⊓, \sqcup ⊔, \sqsubset ⊏, \sqsubseteq ⊑,
    \sqsupset ⊐, \sqsupseteq ⊒, \star ⋆, \succ ≻, \succeq ⪰, \uplus ⊎, \wr ≀, := ≔, ::= ⩴, !! ‼,
    ?? ⁇, || ‖, |- ⊢, |= ⊨, -| ⊣, =| ⫤, ^+ ⁺, == ≜, <- ← ⟵, -> → ⟶, |-> ↦ ⟼, :: ∷, << ⟨ 〈,
    >> ⟩ 〉, >>_ ⟩_ 〉_, \A \forall ∀, \E \exists ∃, \AA ∀∀, \EE ∃∃
"""
SYMBOLS = {
    **{symbol: symbol for symbol in OPERATORS if not symbol.isalpha()},
    **{symbol: symbol for symbol in (*"()[]{},:.!@", "]_")},
    **{text: group[0] for group in map(str.split, _SPELLINGS.split(",")) for text in group},
}
"""The spelling that we use, for each spelling of an operator or a delimiter."""
