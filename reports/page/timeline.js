// Draws the faults, the latency and the nodes' sizes above the bars of histories.js, on their axis.
const chart = $("frame").insertAdjacentElement("beforebegin", element("canvas", ""));
const KINDS = { crash: "#57606a", outage: "#1c2128", pause: "#bf8700", partition: "#8250df", one_way: "#c297ff" };
const SERIES = ["#0969da", "#1a7f37", "#bc4c00", "#bf3989", "#1b7c83", "#57606a"];
const [BAND, LATENCY, SIZE, AXIS] = [20, 130, 56, 20];
let bands = []; // what is under the pointer: [from, to, top, height, text]

chart.id = "chart";
chart.setAttribute("aria-label", "Faults, latency, memory and disk by time");
chart.style.cssText = "border: 1px solid #d0d7de; border-bottom: 0; box-sizing: border-box";
$("notes").style.columns = "30rem";
$("axis").textContent = "Time runs from left to right.";

function drawFaults(pen, x, names) {
  bands = [];
  for (const one of whole.struck) {
    const [from, to] = [x(one.start * 1000), x(one.end * 1000)];
    const text = `fault ${one.number}: ${one.text}, ${one.start.toFixed(2)} to ${one.end.toFixed(2)} s`;
    for (const name of one.nodes.length ? one.nodes : ["all"]) {
      // Faults of the process lie in the upper half of its row, and those of its links in the lower.
      const lower = !["crash", "outage", "pause"].includes(one.kind);
      const top = (names.indexOf(name) * 2 + lower) * (BAND * 0.7) + 2;
      const size = Math.max(to - from, 2);
      pen.fillStyle = KINDS[one.kind] ?? (one.kind === "reset" ? "#b3261e" : "#1b7c83");
      pen.fillRect(from, top, size, BAND * 0.6);
      bands.push([from, from + size, top, BAND * 0.6, text]);
      const start = Math.max(from, 36);
      pen.fillStyle = one.kind === "one_way" ? "#1c2128" : "#fff";
      if (pen.measureText(one.text).width < to - start - 6) pen.fillText(one.text, start + 3, top + BAND * 0.33);
    }
  }
  names.forEach((name, at) => caption(pen, name, (at + 0.5) * BAND * 1.4));
}

function caption(pen, text, middle) {
  pen.fillStyle = "#ffffffd9";
  pen.fillRect(0, middle - 7, pen.measureText(text).width + 8, 14);
  pen.fillStyle = "#1c2128";
  pen.fillText(text, 4, middle);
}

function rule(pen, top, width, colour = "#d0d7de") {
  pen.fillStyle = colour;
  pen.fillRect(0, Math.round(top), width, 1);
}

function drawLatency(pen, x, top, width) {
  const y = (ms) => top + LATENCY * (1 - Math.min(Math.max((Math.log10(ms) + 0.7) / 4.6, 0.02), 0.98));
  const marks = { 1: "1 ms", 10: "10 ms", 100: "100 ms", 1000: "latency 1 s" };
  for (const ms in marks) rule(pen, y(ms), width, "#eaeef2");
  const painted = new Set();
  for (const one of whole.operations) {
    if (one[END] < 0 || one[CALL] < left || one[CALL] > left + span) continue;
    const [at, height] = [Math.round(x(one[CALL])), Math.round(y(one[END] - one[CALL]))];
    const pixel = (at * 4096 + height) * 4 + one[OUTCOME];
    if (painted.has(pixel)) continue;
    painted.add(pixel);
    pen.fillStyle = ["#218bff", "#8c959f", "#d4a72c"][one[OUTCOME]];
    pen.fillRect(at - 1, height - 1, 2.5, 2.5);
  }
  pen.fillStyle = "#b3261e";
  for (const one of conflict) if (one[END] >= 0) pen.fillRect(x(one[CALL]) - 3, y(one[END] - one[CALL]) - 3, 6, 6);
  for (const ms in marks) caption(pen, marks[ms], y(ms));
}

function drawSizes(pen, x, top, column, word) {
  const nodes = Object.entries(whole.usage);
  const most = nodes.flatMap(([, all]) => all).reduce((a, one) => Math.max(a, one[column]), 1);
  nodes.forEach(([, samples], number) => {
    pen.strokeStyle = SERIES[number % SERIES.length];
    pen.beginPath();
    samples.forEach((one, at) => {
      const point = [x(one[0] * 1000), top + SIZE - 3 - (one[column] / most) * (SIZE - 20)];
      if (one[column] !== null) pen[(samples[at - 1]?.[column] ?? null) === null ? "moveTo" : "lineTo"](...point);
    });
    pen.stroke();
  });
  const [unit, name] = most < 2 ** 20 ? [2 ** 10, "KiB"] : [2 ** 20, "MiB"];
  const title = `${word}, up to ${(most / unit).toFixed(1)} ${name}:`;
  caption(pen, title, top + 9);
  let at = pen.measureText(title).width + 12;
  nodes.forEach(([name], number) => {
    pen.fillStyle = SERIES[number % SERIES.length];
    pen.fillText(name, at, top + 9);
    at += pen.measureText(name).width + 8;
  });
}

function drawAxis(pen, x, top) {
  const power = 10 ** Math.floor(Math.log10(span / 5));
  const step = power * [1, 2, 5].find((one) => span / (power * one) <= 12);
  pen.fillStyle = "#57606a";
  for (let at = Math.max(0, Math.ceil(left / step)) * step; at < left + span; at += step) {
    pen.fillRect(x(at), top, 1, 6);
    pen.fillText(`${+(at / 1000).toFixed(4)} s`, x(at) + 3, top + 11);
  }
}

onDraw = () => {
  chart.style.display = shown === whole ? "" : "none"; // "only the conflict" has no times
  const names = [...Object.keys(whole.usage), ...(whole.struck.some((one) => !one.nodes.length) ? ["all"] : [])];
  const tops = [names.length * BAND * 1.4 + 2];
  for (const size of [LATENCY, SIZE, SIZE, AXIS]) tops.push(tops.at(-1) + size);
  const [width, ratio] = [canvas.clientWidth, Math.min(window.devicePixelRatio || 1, 2)];
  chart.style.height = `${tops[4] + 1}px`;
  chart.style.width = `${width + 2}px`;
  [chart.width, chart.height] = [width * ratio, tops[4] * ratio];
  const pen = chart.getContext("2d");
  const x = (at) => ((at - left) / span) * width;
  pen.scale(ratio, ratio);
  pen.font = "11px system-ui, sans-serif";
  pen.textBaseline = "middle";
  tops.slice(0, 4).forEach((top) => rule(pen, top, width));
  drawFaults(pen, (at) => Math.max(-5, Math.min(x(at), width + 5)), names);
  drawLatency(pen, x, tops[0], width);
  drawSizes(pen, x, tops[1], 1, "memory");
  drawSizes(pen, x, tops[2], 2, "disk");
  drawAxis(pen, x, tops[3]);
};

chart.onwheel = canvas.onwheel;
chart.onpointerdown = (event) => {
  dragged = [event.clientX, left];
  chart.setPointerCapture(event.pointerId);
};
chart.onpointerup = chart.onpointercancel = canvas.onpointerup;
chart.onpointermove = (event) => {
  if (dragged) return canvas.onpointermove(event);
  const [x, y] = [event.offsetX, event.offsetY];
  const hit = bands.findLast(([from, to, top, size]) => x >= from - 2 && x <= to + 2 && y >= top && y <= top + size);
  $("detail").textContent = hit ? hit[4] : "";
};
$("choice").onchange = () => {
  show($("choice").selectedIndex);
  $("all").click();
};
$("choice").onchange();
