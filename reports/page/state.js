// The state after a step: per process where there is a value for each, and the truth of properties.

/** Build the panel: the step, any divergence of the code, the state and the properties. */
function drawState(trace, number, article) {
  const step = trace.steps[number];
  const title = number === 0 ? "Initial state" : step.text;
  const parts = [make("h5", {}, make("span", { class: "number" }, String(number)), " ", make("code", {}, ...breakable(title)))];
  if (step.move) parts.push(make("p", {}, step.move));
  const parting = [...article.querySelectorAll(".parting")].filter((one) => Number(one.dataset.step) === number);
  parts.push(...parting.map((one) => one.cloneNode(true)));
  if (step.truth === "") {
    const why = article.querySelector(".trapped");
    return [...parts, make("p", { class: "trapped" }, why ? why.textContent : "There is no next state.")];
  }
  if (trace.loop !== null && number === trace.steps.length - 1) {
    const end = trace.loop === number ? "Nothing more happens, for ever." : `This is state ${trace.loop} again: the loop repeats for ever.`;
    parts.push(make("p", { class: "trapped" }, end));
  }
  const state = stateAt(trace, number);
  const perNode = [...state].filter(([, cells]) => [...cells.keys()].some((key) => trace.nodes.includes(key)));
  const others = [...state].filter(([, cells]) => ![...cells.keys()].some((key) => trace.nodes.includes(key)));
  const groups = new Map(); // variables of the same nodes share a table
  for (const entry of perNode) {
    const nodes = [...entry[1].keys()].join(" ");
    if (!groups.has(nodes)) groups.set(nodes, []);
    groups.get(nodes).push(entry);
  }
  for (const entries of groups.values()) parts.push(matrix([...entries[0][1].keys()], entries));
  if (others.length) parts.push(plain(others));
  return [...parts, truthList(trace, number)];
}

/** Allow line breaks after brackets: names of actions and messages are long. */
function breakable(text) {
  return text.split(/(?<=\()/).flatMap((part) => [part, make("wbr")]);
}

function matrix(nodes, entries) {
  const head = make("tr", {}, make("td", {}), ...nodes.map((name) => make("th", { scope: "col" }, name)));
  const rows = entries.map(([name, cells]) =>
    make("tr", {}, make("th", { scope: "row" }, name), ...nodes.map((node) => drawCell(cells.get(node)))),
  );
  return make("div", { class: "wide" }, make("table", { class: "matrix" }, make("thead", {}, head), make("tbody", {}, ...rows)));
}

function plain(entries) {
  const rows = entries.flatMap(([name, cells]) =>
    [...cells].map(([key, cell]) => make("tr", {}, make("th", { scope: "row" }, key === "" ? name : `${name}[${key}]`), drawCell(cell))),
  );
  return make("div", { class: "wide" }, make("table", { class: "plain" }, make("tbody", {}, ...rows)));
}

function drawCell(cell) {
  if (cell === undefined) return make("td", {});
  const node = make("td", { class: cell.changed ? "changed" : null });
  const line = (tag, text) => make(tag, { title: { ins: "new", del: "gone" }[tag] }, text.replaceAll(": ", ":\u00a0"));
  if (cell.isSet) {
    const added = new Set(cell.added);
    for (const text of cell.removed) node.append(line("del", text));
    const ordered = [...cell.values].sort((one, other) => one.localeCompare(other, "en", { numeric: true }));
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

function truthList(trace, number) {
  const truth = trace.steps[number].truth;
  const before = number > 0 ? trace.steps[number - 1].truth : truth;
  const items = trace.properties.map((one, index) => {
    const value = truth[index];
    const broken = one.breakable && value === "-";
    const symbol = one.breakable ? { "+": "✓", "-": "✗", ".": "–" }[value] : { "+": "●", "-": "○", ".": "–" }[value];
    const word = (one.breakable ? WORDS : REACHED)[value];
    const turned = before[index] !== value && before[index] !== "." && number > 0;
    const name = make("span", { class: "name" }, one.name);
    return {
      rank: broken ? 0 : one.breakable ? 1 : 2,
      node: make("li", { class: [broken ? "broken" : "", turned ? "turned" : ""].join(" ").trim() || null },
        make("span", { class: "symbol", "aria-hidden": "true" }, symbol), name, make("span", { class: "word" }, turned ? `${word} now` : word)),
    };
  });
  items.sort((one, other) => one.rank - other.rank);
  return make("section", { class: "truths" }, make("h6", {}, "Properties here"), make("ul", {}, ...items.map((one) => one.node)));
}
