"use strict";

// A counterexample as the page's own table has it: the table is the data, and all there is without
// a script. Its rows are the greater part of the page, so they have no more than they need.
// `readTrace` makes steps of its rows, `stateAt` a state of its changes.

const SYMBOLS = { same: "=", parts: "≠", none: "" };
const MARKS_OF = { "=": "same", "≠": "parts" };
const BROKEN_KINDS = ["always", "step", "refinement", "inductive"];
const WITNESS_KINDS = ["sometimes", "sometimes_step"];

/** An element with attributes and children; text is always text, never markup. */
function make(tag, attributes = {}, ...children) {
  const node = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) {
    if (value !== null && value !== undefined && value !== false) node.setAttribute(name, value);
  }
  node.append(...children.filter((child) => child !== null && child !== undefined));
  return node;
}

/** The author's words on the variables or steps of the design that an article belongs to. */
function readGlossary(article, of) {
  const terms = article.closest("section").querySelectorAll(`.glossary [data-of=${of}] dt`);
  return new Map([...terms].map((term) => [term.textContent, term.nextElementSibling.textContent.trim()]));
}

/** Parse the article of a counterexample. */
function readTrace(article) {
  const table = article.querySelector("table.steps");
  const shared = article.closest("section").dataset; // most counterexamples have the same properties
  const separator = /\|(?!->)/; // a record of TLA+ has bars too
  const words = (name) => (table.dataset[name] ?? shared[name] ?? "").split(separator).filter(Boolean);
  return {
    id: article.id,
    variables: readGlossary(article, "variables"),
    actions: readGlossary(article, "steps"),
    claim: table.dataset.claim,
    ending: table.querySelector(".ending"), // the failure of the run as a whole
    loop: "loop" in table.dataset ? Number(table.dataset.loop) : null,
    processes: words("processes"),
    nodes: words("nodes"),
    properties: words("properties").map((text) => {
      const [name, kind] = text.split(/:(?=\w+$)/);
      return { name, kind, breakable: BROKEN_KINDS.includes(kind), isWitness: WITNESS_KINDS.includes(kind) };
    }),
    lanes: [...table.tHead.querySelectorAll("th.lane")].map((head) => head.textContent.trim()),
    steps: withTruth([...table.tBodies[0].rows].map(readStep)),
  };
}

/** The first row that a lasso repeats, or the one that it stays in; Infinity for other runs. */
function firstRepeated(trace) {
  return trace.loop === null ? Infinity : Math.min(trace.loop + 1, trace.steps.length - 1);
}

/** A row without a truth of its own has that of the row before. */
function withTruth(steps) {
  for (const step of steps) step.truth ??= steps[step.number - 1].truth;
  return steps;
}

function readStep(row, number) {
  const [kind, target, source, sent] = (row.dataset.e ?? "").split("|");
  const text = row.cells[1].querySelector("code")?.textContent ?? "initial state";
  return {
    number,
    text,
    action: text.split("(")[0],
    message: row.dataset.m ?? "",
    written: row.cells[2],
    move: row.cells[1].querySelector("small.move")?.textContent ?? "",
    why: [...row.cells[1].querySelectorAll(".why")],
    kind: kind || "",
    target: target || "",
    source: source || "",
    sent: sent ? Number(sent) : null,
    truth: row.dataset.truth ?? null,
    changes: [...row.cells[2].children].filter((line) => !line.className.includes("p")).map(readChange),
    lanes: [...row.cells].slice(3).map((cell) => MARKS_OF[cell.textContent.trim()[0]] ?? "none"),
  };
}

/** A cell of the state. It is hidden where lines of the class `p` show the parts that change. */
function readChange(line) {
  const name = line.querySelector("b").textContent;
  const texts = (tag) => [...line.querySelectorAll(tag)].map((one) => one.textContent);
  const [, variable, keys] = name.match(/^([^[]*)(?:\[([\s\S]*)\])?$/);
  const sort = line.className; // `s`: elements of a collection; `g`: the same for several keys
  return {
    variable,
    keys: keys === undefined ? [""] : sort.includes("g") ? keys.split(" ") : [keys],
    isSet: sort.includes("s"),
    hasParts: line.hidden,
    removed: texts("del"),
    added: line.children.length > 1 ? texts("ins") : unmarked(line),
  };
}

/** A value without a mark, as in the first state, where nothing is new; of a collection, none. */
function unmarked(line) {
  return line.className.includes("s") ? [] : [line.lastChild.textContent.trim()];
}

/** The boxes that say why claims are false at a step. A row has only those that have changed. */
function reasonsAt(trace, number, names) {
  const boxes = trace.steps.slice(0, number + 1).flatMap((step) => step.why);
  const latest = names.map((name) => boxes.findLast((box) => box.dataset.claim === name)).filter(Boolean);
  return latest.sort((one, other) => (other.dataset.claim === trace.claim) - (one.dataset.claim === trace.claim));
}

/** A state: variable -> key ("" where it is no map) -> cell, with what the last step changed. */
function stateAt(trace, number) {
  const state = new Map();
  for (const step of trace.steps.slice(0, number + 1)) {
    const last = step.number === number && number > 0;
    for (const change of step.changes) {
      if (!state.has(change.variable)) state.set(change.variable, new Map());
      const cells = state.get(change.variable);
      for (const key of change.keys) {
        const gone = !change.isSet && !change.added.length; // a dict has lost the key
        if (gone && !last) cells.delete(key);
        else cells.set(key, changed(cells.get(key), change, last));
        if (key !== "") cells.delete(""); // which stood for the empty dict
      }
    }
  }
  return state;
}

function changed(cell, change, last) {
  const marks = last ? { removed: change.hasParts ? [] : change.removed, added: change.added } : { removed: [], added: [] };
  if (!change.isSet) return { isSet: false, values: change.added, changed: last, ...marks };
  const kept = (cell ? cell.values : []).filter((value) => !change.removed.includes(value));
  return { isSet: true, values: [...kept, ...change.added], changed: last, ...marks };
}
