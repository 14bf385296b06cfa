// The state after a step: per process where there is a value for each, and the truth of claims.

/** Build the panel: the step, any divergence of the code, the state and the claims. */
function drawState(trace, number, article) {
  const step = trace.steps[number];
  const title = number === 0 ? "Initial state" : step.text;
  const parts = [make("h5", {}, make("span", { class: "number" }, String(number)), " ", make("code", {}, ...breakable(title)))];
  const broken = trace.properties.filter((one, index) => one.breakable && step.truth[index] === "-").map((one) => one.name);
  const reasons = reasonsAt(trace, number, broken);
  const others = broken.filter((name) => name !== reasons[0]?.dataset.claim);
  if (reasons.length) parts.push(reasons[0].cloneNode(true));
  if (trace.actions.get(step.action)) parts.push(make("p", { class: "meaning" }, trace.actions.get(step.action)));
  if (step.move) parts.push(make("p", {}, step.move));
  const parting = [...article.querySelectorAll(":scope > .parting")].filter((one) => Number(one.dataset.step) === number);
  parts.push(...parting.map((one) => one.cloneNode(true)));
  if (step.truth === "") {
    const why = article.querySelector(".trapped");
    return [...parts, make("p", { class: "trapped" }, why ? why.textContent : "There is no next state.")];
  }
  if (others.length) parts.push(make("p", { class: "trapped" }, `✗ ${reasons.length ? "Also violated" : "Violated"} here: ${others.join(", ")}`));
  if (trace.ending && number === trace.steps.length - 1) parts.push(make("p", { class: "trapped" }, trace.ending.textContent));
  if (trace.loop !== null && number === trace.steps.length - 1) {
    const end = trace.loop === number ? "Nothing more happens, for ever." : `This is state ${trace.loop} again: the loop repeats for ever.`;
    parts.push(make("p", { class: "trapped" }, end));
  }
  parts.push(stateTable(trace, withMarks(stateAt(trace, number), reasons[0])));
  return [...parts, ...reasons.slice(1).map((box) => box.cloneNode(true)), truthList(trace, number)];
}

/** A state in which the cells, or their elements, that a box of reasons names are marked and first. */
function withMarks(state, box) {
  const marks = [...(box?.querySelectorAll("p") ?? [])].map((line) => [line.firstChild.textContent, line.dataset.elements?.split("\n")]);
  const within = (inner, outer) => inner === outer || inner.startsWith(`${outer}[`) || inner.startsWith(`${outer}.`);
  for (const [name, cells] of state) {
    for (const [key, cell] of cells) {
      const field = key === "" ? name : `${name}[${key}]`;
      for (const [marked, elements] of marks) {
        if (elements && marked === field) cell.marked = (text) => elements.includes(text.replace(/^\d+ x /, ""));
        else if (elements && within(field, marked)) cell.marked ??= elements.includes(key) ? () => true : undefined;
        else if (within(field, marked)) cell.marked = () => true;
        else if (within(marked, field)) cell.marked ??= (text) => !cell.isSet || marks.some(([one]) => within(one, `${field}[${text.split(": ")[0]}]`));
      }
    }
  }
  const rank = ([name]) => !marks.some(([marked]) => within(marked, name));
  return new Map([...state].sort((one, other) => rank(one) - rank(other)));
}

/** Text that may break after brackets and inside names: those of actions and messages are long. */
function breakable(text) {
  return text.split(/(?<=[(_=])|(?=\[)/).flatMap((part) => [part, make("wbr")]);
}

const MOST_COLUMNS = 4;
const NARROW_CELL = 16; // characters

/** The variables in their order, each group above its meaning; short values of nodes side by side. */
function stateTable(trace, state) {
  const table = make("div", { class: "variables" });
  const names = [...state.keys()];
  let heading = "";
  for (const [index, name] of names.entries()) {
    const cells = state.get(name);
    const keys = [...cells.keys()].sort(naturally);
    const short = [...cells.values()].every((cell) => [...cell.values, ...cell.removed].every((text) => text.length <= (NARROW_CELL * 3) / keys.length));
    const columns = keys.length > 0 && keys.length <= MOST_COLUMNS && short && keys.every((key) => trace.nodes.includes(key));
    const row = (title, values) => make("tr", {}, make("th", { scope: "row" }, ...breakable(title)), ...values.map(drawCell));
    const wanted = columns ? keys.join(" ") : "";
    if (wanted !== heading || !table.lastChild) {
      // Without a heading of their own, values would seem to belong to the node above them.
      const titles = columns ? keys : table.lastChild ? ["value"] : null;
      const head = titles && make("thead", {}, make("tr", {}, make("td"), ...titles.map((title) => make("th", { scope: "col" }, title))));
      table.append(make("table", {}, make("colgroup", {}, make("col"), make("col", { span: columns ? keys.length : 1 })), head, make("tbody")));
    }
    heading = wanted;
    const body = table.lastChild.lastChild;
    if (columns) body.append(row(name, keys.map((key) => cells.get(key))));
    else if (!keys.length) body.append(row(name, [{ isSet: true, values: [], removed: [], added: [] }]));
    else body.append(...keys.sort((one, other) => !cells.get(one).marked - !cells.get(other).marked).map((key) => row(key === "" ? name : `${name}[${key}]`, [cells.get(key)])));
    const meaning = trace.variables.get(name);
    if (meaning && meaning === trace.variables.get(names[index + 1])) continue;
    if (meaning) body.append(make("tr", {}, make("td", { class: "meaning", colspan: columns ? keys.length + 1 : 2 }, meaning)));
    body.lastChild.classList.add("last");
  }
  return table;
}

function naturally(one, other) {
  return one.localeCompare(other, "en", { numeric: true });
}

function drawCell(cell) {
  const node = make("td", { class: [cell.changed && "changed", cell.marked && "marked"].filter(Boolean).join(" ") || null });
  const line = (tag, text) => {
    const shown = text.replaceAll(": ", ":\u00a0");
    return make(tag, { title: { ins: "new", del: "gone" }[tag] }, tag !== "del" && cell.marked?.(text) ? make("mark", {}, shown) : shown);
  };
  if (cell.isSet) {
    const added = new Set(cell.added);
    for (const text of cell.removed) node.append(line("del", text));
    const ordered = [...cell.values].sort((one, other) => !cell.marked?.(one) - !cell.marked?.(other) || naturally(one, other));
    for (const text of ordered) node.append(line(added.has(text) ? "ins" : "span", text));
    if (!cell.values.length) node.append(make("span", { class: "none" }, "empty"));
  } else {
    for (const text of cell.removed) node.append(line("del", text));
    for (const text of cell.values) node.append(line(cell.changed ? "ins" : "span", text));
  }
  return node;
}

const WORDS = { "+": "holds", "-": "violated", ".": "no value here" };
const REACHED = { "+": "true here", "-": "not here", ".": "no value here" };
const AWAITED = { "+": "its goal is reached", "-": "its goal is not reached", ".": "is about whole runs" };

function truthList(trace, number) {
  if (!trace.properties.length) return "";
  const truth = trace.steps[number].truth;
  const before = number > 0 ? trace.steps[number - 1].truth : truth;
  const items = trace.properties.map((one, index) => {
    const value = truth[index];
    const refuted = number === trace.steps.length - 1 && one.name === trace.ending?.dataset.claim;
    const broken = refuted || (one.breakable && value === "-");
    const symbol = broken ? "✗" : { "+": one.breakable ? "✓" : "●", "-": "○", ".": "–" }[value];
    const word = refuted ? "violated" : (one.breakable ? WORDS : one.isWitness ? REACHED : AWAITED)[value];
    const turned = !refuted && before[index] !== value && before[index] !== "." && number > 0;
    const name = make("span", { class: "name" }, one.name);
    return {
      rank: broken ? 0 : one.breakable ? 1 : 2,
      node: make("li", { class: [broken ? "broken" : "", turned ? "turned" : ""].join(" ").trim() || null },
        make("span", { class: "symbol", "aria-hidden": "true" }, symbol), name, make("span", { class: "word" }, turned ? `${word} now` : word)),
    };
  });
  items.sort((one, other) => one.rank - other.rank);
  return make("section", { class: "truths" }, make("h6", {}, "Claims here"), make("ul", {}, ...items.map((one) => one.node)));
}
