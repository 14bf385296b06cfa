// Draws the part of a history that is in view. Users' text goes to textContent and fillText only.
"use strict";
const $ = (id) => document.getElementById(id);
const histories = JSON.parse($("data").textContent);
const [CALL, END, LANE, OUTCOME, CONFLICT, LINE, PROCESS, TEXT, END_LINE, FILE] = Array(10).keys();
const WORDS = ["answered", "failed", "outcome unknown", "never returned"];
const COLOURS = ["#b6d7ff", "#e1e4e8", "#ffe08a", "#ffe08a"];
const FONT = "12px system-ui, sans-serif";
const canvas = $("bars");
let whole, shown, lanes, conflict, left, span, row, picked, dragged;
let onDraw = () => {}; // for a script that draws more on the same axis

const endOf = (one) => (one[END] < 0 ? shown.events : one[END]);
const placed = (first, last, file) =>
  (last < 0 || last === first ? `${whole.unit} ${first}` : `${whole.unit}s ${first}-${last}`) +
  (file ? ` of ${file}` : "");
const where = (one) => placed(one[LINE], one[END_LINE], one[FILE]);
const told = (one) =>
  `${where(one)}, process ${one[PROCESS]}: ${one[TEXT]}, ${WORDS[one[OUTCOME]]}`;

const titled = (one) => `${one[PROCESS]}: ${one[TEXT]}`;

function element(tag, text) {
  const made = document.createElement(tag);
  made.textContent = text;
  return made;
}

// The conflict, a lane for each, and the latest faults before its end, without the events between.
function squeezed() {
  const some = whole.operations.filter((one) => one[CONFLICT]);
  const ranks = (all) => new Map([...new Set(all)].sort((a, b) => a - b).map((x, at) => [x, at]));
  const events = some.flatMap((one) => (one[END] < 0 ? [one[CALL]] : [one[CALL], one[END]]));
  const last = events.reduce((most, at) => Math.max(most, at), 0);
  const faults = whole.faults.filter(([at]) => at < last).slice(-3);
  const place = ranks([...events, ...faults.map(([at]) => at), whole.right ?? last]);
  const moved = ([call, end, , ...rest], lane) => [place.get(call), place.get(end) ?? -1, lane, ...rest];
  return {
    events: place.size,
    right: place.get(whole.right) ?? null,
    faults: faults.map(([at, ...rest]) => [place.get(at), ...rest]),
    operations: some.map(moved),
  };
}

function arrange(only) {
  $("only").checked = only;
  shown = only ? squeezed() : whole;
  conflict = shown.operations.filter((one) => one[CONFLICT]);
  lanes = shown.operations.reduce((most, one) => Math.max(most, one[LANE] + 1), 1);
  picked = null;
  $("place").max = shown.events;
}

function show(number) {
  whole = histories[number];
  arrange(false);
  $("detail").textContent = "";
  $("caption").textContent = whole.caption + (conflict.length > 200 ? "; the last 200 are listed" : "");
  document.title = $("headline").textContent = shown.headline;
  $("headline").className = shown.verdict;
  $("notes").replaceChildren(...shown.notes.map((text) => element("li", text)));
  $("anomalies").innerHTML = whole.anomalies ?? ""; // escaped by anomalies.py
  $("conflict").replaceChildren(
    ...conflict.slice(-200).map((one) => {
      const item = element("li", "");
      item.appendChild(element("button", told(one))).onclick = () => pick(one);
      return item;
    }),
  );
  $("focus").disabled = $("only").disabled = !conflict.length;
  toConflict();
  // Among many other bars, those of the conflict would be out of view, or too small for their labels.
  const pen = canvas.getContext("2d");
  const room = (one) => ((Math.min(endOf(one), left + span) - one[CALL]) / span) * canvas.clientWidth;
  const isCut = (one) => one[CALL] < left || pen.measureText(titled(one)).width + 6 > room(one);
  if (conflict.length && (lanes > 12 || conflict.some(isCut))) {
    arrange(true);
    toConflict();
  }
}

function toConflict() {
  if (!conflict.length) return view((shown.right ?? 0) - 30, 60);
  const last = conflict.reduce((most, one) => Math.max(most, one[END], one[CALL]), 0);
  const size = Math.min(last - conflict[0][CALL], 2000);
  view(last - size * 1.1 - 2, size * 1.2 + 4);
  $("frame").scrollTop = conflict.at(-1)[LANE] * row - 100;
}

function pick(one) {
  arrange(false);
  picked = one;
  $("detail").textContent = told(one);
  const size = Math.max(20, Math.min(3 * (endOf(one) - one[CALL]), 300));
  view(one[CALL] - size / 3, size);
  $("frame").scrollTop = one[LANE] * row - 100;
}

function view(from, size) {
  span = Math.max(4, Math.min(size, shown.events + 2));
  left = Math.max(-1, Math.min(from, shown.events + 1 - span));
  $("place").value = left + span / 2;
  draw();
}

function zoom(factor, share = 0.5) {
  view(left + span * share * (1 - factor), span * factor);
}

// A label of the conflict, in as many lines as the width needs.
function wrapped(pen, one, width) {
  const lines = [""];
  const text = `process ${titled(one)}${one[OUTCOME] ? `, ${WORDS[one[OUTCOME]]}` : ""}`;
  for (const part of text.split(/(?<=[,:] )/)) {
    if (lines.at(-1) && pen.measureText(lines.at(-1) + part).width > width - 10) lines.push("");
    lines[lines.length - 1] += part;
  }
  return lines;
}

function draw() {
  const [pen, width] = [canvas.getContext("2d"), canvas.clientWidth];
  const only = $("only").checked && lanes <= 100; // Then each label stands above its bar, in full.
  pen.font = FONT;
  const deepest = only ? Math.max(...conflict.map((one) => wrapped(pen, one, width).length)) : 0;
  row = Math.min(only ? 26 + 15 * deepest : 24, 8000 / (lanes + 1)); // browsers limit a canvas
  const height = (lanes + 1) * row + 2;
  canvas.style.height = `${height}px`;
  const ratio = Math.min(window.devicePixelRatio || 1, 2);
  [canvas.width, canvas.height] = [width * ratio, height * ratio];
  const x = (at) => Math.max(-5, Math.min(((at - left) / span) * width, width + 5));
  pen.scale(ratio, ratio);
  pen.font = FONT;
  pen.textBaseline = "middle";
  // The first of the texts that fits; else the start of the last, unless that would say nothing.
  const label = (texts, from, size, middle, colour) => {
    if (size < 24 || row < 14) return;
    const fits = (text) => pen.measureText(text).width <= size - 6;
    let text = texts.find(fits) ?? texts.at(-1);
    for (let most = Math.floor(size / 5); !fits(text); most -= 1) {
      if (most < 6) return;
      text = `${texts.at(-1).slice(0, most)}…`;
    }
    pen.fillStyle = colour;
    pen.fillText(text, from + 3, middle);
  };
  const bar = (one) => {
    const [from, top] = [Math.max(0, x(one[CALL])), (one[LANE] + 1) * row];
    const size = Math.max(Math.min(x(endOf(one)), width) - from, one[CONFLICT] ? 3 : 1);
    const [upper, tall] = only ? [top + row - 20, 14] : [top + 2, Math.max(1, row - 6)];
    pen.fillStyle = one[CONFLICT] && (!only || !one[OUTCOME]) ? "#b3261e" : COLOURS[one[OUTCOME]];
    if (one[OUTCOME] > 1) pen.fillRect(from, top + row - 3, width - from, 1);
    pen.fillRect(from, upper, size, tall);
    if (one === picked) pen.strokeRect(from, upper, size, tall);
    if (only) {
      wrapped(pen, one, width).forEach((text, number, lines) => {
        const [size, middle] = [pen.measureText(text).width + 8, upper - 15 * (lines.length - number) + 6];
        const start = lines.length > 1 ? 0 : Math.max(0, Math.min(from - 3, width - size));
        pen.fillStyle = "#fff"; // over the lines of faults
        pen.fillRect(start, middle - 8, size, 15);
        label([text], start, width - start, middle, "#1c2128");
      });
    } else {
      label([titled(one), one[TEXT]], from, size, top + row / 2 - 1, one[CONFLICT] ? "#fff" : "#1c2128");
    }
    return from + size;
  };
  const inView = (one) => one[CALL] <= left + span && (one[OUTCOME] > 1 || endOf(one) >= left);
  const painted = new Float64Array(lanes).fill(-1); // no pixel of a lane is painted twice
  for (const one of shown.operations) {
    if (!inView(one) || (x(endOf(one)) < painted[one[LANE]] && one[OUTCOME] < 2)) continue;
    painted[one[LANE]] = bar(one);
  }
  shown.faults.forEach(([at, text], number) => {
    if (at < left || at > left + span) return;
    pen.fillStyle = "#8250df";
    pen.fillRect(x(at), only ? 13 * number : 0, 1, height);
    // Among the conflict, the labels of the three faults stand below each other.
    const end = only ? width : Math.min(x(shown.faults[number + 1]?.[0] ?? Infinity), width);
    const start = only ? Math.max(0, Math.min(x(at), width - pen.measureText(text).width - 8)) : x(at);
    label([text], start, end - start, only ? 7 + 13 * number : row / 2, "#8250df");
  });
  if (shown.right !== null) {
    pen.setLineDash([5, 4]);
    pen.stroke(new Path2D(`M ${x(shown.right)} 0 V ${height}`));
    pen.setLineDash([]);
  }
  [...conflict, ...(picked ? [picked] : [])].filter(inView).forEach(bar);
  onDraw();
}

function under(event) {
  const at = left + (event.offsetX / canvas.clientWidth) * span;
  const [lane, slack] = [Math.floor(event.offsetY / row) - 1, (3 * span) / canvas.clientWidth];
  if (lane < 0) {
    const fault = shown.faults.findLast((one) => one[0] <= at + slack);
    return fault ? `${placed(fault[2], -1, fault[3])}, nemesis: ${fault[1]}` : "";
  }
  const hit = (one) => one[LANE] === lane && one[CALL] <= at + slack && endOf(one) >= at - slack;
  const one = conflict.find(hit) ?? shown.operations.find(hit);
  return one ? told(one) : "";
}

canvas.onpointerdown = (event) => {
  dragged = [event.clientX, left];
  canvas.setPointerCapture(event.pointerId);
  $("detail").textContent = under(event);
};
canvas.onpointerup = canvas.onpointercancel = () => (dragged = null);
canvas.onpointermove = (event) => {
  if (dragged) view(dragged[1] - ((event.clientX - dragged[0]) / canvas.clientWidth) * span, span);
  else $("detail").textContent = under(event);
};
canvas.onwheel = (event) => {
  if (event.ctrlKey) zoom(event.deltaY > 0 ? 1.3 : 1 / 1.3, event.offsetX / canvas.clientWidth);
  else if (event.deltaX) view(left + (event.deltaX / canvas.clientWidth) * span, span);
  else return;
  event.preventDefault();
};
canvas.onkeydown = (event) => {
  const step = { ArrowLeft: -0.2, ArrowRight: 0.2 }[event.key];
  if (step) view(left + step * span, span);
  else zoom({ "+": 0.5, "-": 2 }[event.key] ?? 1);
};
$("find").onkeydown = (event) => {
  if (event.key !== "Enter") return;
  const [text, every] = [$("find").value.trim(), whole.operations];
  const fits = (one) =>
    [one[LINE], one[END_LINE]].includes(Number(text)) || one[TEXT].includes(text);
  const one = every.find((x) => x[CALL] > (picked?.[CALL] ?? -1) && fits(x)) ?? every.find(fits);
  if (one) pick(one);
  else $("detail").textContent = "nothing found";
};
$("closer").onclick = () => zoom(0.5);
$("wider").onclick = () => zoom(2);
$("all").onclick = () => {
  arrange(false);
  view(-1, Infinity);
};
$("focus").onclick = toConflict;
$("only").onchange = () => {
  arrange($("only").checked);
  toConflict();
};
window.onresize = draw;
$("place").oninput = () => view($("place").value - span / 2, span);
$("choice").onchange = () => show($("choice").selectedIndex);
$("choice").replaceChildren(...histories.map((one) => element("option", one.headline)));
$("choice").hidden = histories.length < 2;
$("choice").selectedIndex = Math.max(0, histories.findIndex((one) => one.verdict === "violated"));
show($("choice").selectedIndex);
