---- MODULE SVG ----
\* Pictures of states, as records.
LOCAL INSTANCE Integers
LOCAL INSTANCE Sequences
LOCAL INSTANCE TLC
CONSTANTS SVGElemToString(_), SVGSerialize(_, _, _)
CONSTANTS NodeOfRingNetwork(_, _, _, _, _), NodesOfDirectedMultiGraph(_, _, _)

SVGElem(tag, style, parts, text) ==
    [name |-> tag, attrs |-> style, children |-> parts, innerText |-> text]

LOCAL Shape(tag, numbers, style, text) ==
    SVGElem(tag, [key \in DOMAIN numbers |-> ToString(numbers[key])] @@ style, <<>>, text)

LOCAL Box(x, y, width, height) == [x |-> x, y |-> y, width |-> width, height |-> height]

Line(x1, y1, x2, y2, style) ==
    Shape("line", [x1 |-> x1, y1 |-> y1, x2 |-> x2, y2 |-> y2], style, "")
Circle(x, y, radius, style) == Shape("circle", [cx |-> x, cy |-> y, r |-> radius], style, "")
Rect(x, y, width, height, style) == Shape("rect", Box(x, y, width, height), style, "")
Text(x, y, text, style) == Shape("text", [x |-> x, y |-> y], style, text)
Group(parts, style) == SVGElem("g", style, parts, "")
Svg(parts, style) == SVGElem("svg", style, parts, "")

Image(x, y, width, height, address, style) ==
    Shape("image", Box(x, y, width, height), ("xlink:href" :> address) @@ style, "")

SVGDoc(part, x, y, width, height, style) ==
    LET Spaced(number) == " " \o ToString(number)
        frame == [xmlns |-> "http://www.w3.org/2000/svg",
                  viewBox |-> ToString(x) \o Spaced(y) \o Spaced(width) \o Spaced(height)]
    IN  Svg(<<part>>, frame @@ ("xmlns:xlink" :> "http://www.w3.org/1999/xlink") @@ style)

PointOnLine(start, end, divisor) ==
    [axis \in {"x", "y"} |-> start[axis] + ((end[axis] - start[axis]) \div divisor)]
====
