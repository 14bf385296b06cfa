// The diagram: a life line for each process, time downwards. Each step draws its own strip of it,
// so a row may be as high as its text needs, and paper may break between any two.

const MARKS = { crash: "✕", restart: "↻", timeout: "◷", partition: "⊘", heal: "⊙" };
const OF_THE_NETWORK = ["drop", "duplicate", "partition", "heal"];
const LEGEND = [
  [".plate", "crash", "✕ crash"],
  [".plate", "restart", "↻ restart"],
  [".plate", "timeout", "◷ timeout"],
  [".plate", "partition", "⊘ partition"],
  [".plate", "heal", "⊙ the partition heals"],
  [".message", "drop", "dashed arrow: the message is lost"],
  [".down", "event", "dotted line: crashed, and no step since"],
  [".apart", "event", "dashed line: cut off"],
  [".flight", "event", "thin blue line: a message on its way"],
];
const TRACKS = 6; // for messages in flight, on each side of a life line

/** The strips of a trace's steps. */
function drawLanes(trace) {
  const { processes, steps } = trace;
  const x = (name) => (100 * (processes.indexOf(name) + 0.5)) / processes.length;
  const strips = steps.map((step) => make("span", { class: `strip event ${step.kind}` }));
  for (const name of processes) {
    let way = "up";
    let isDown = false;
    let isApart = false;
    for (const step of steps) {
      if (step.target === name) {
        // A crash may include the restart: a process that takes a step is up.
        if (!OF_THE_NETWORK.includes(step.kind)) isDown = step.kind === "crash";
        if (step.kind === "partition" || step.kind === "heal") isApart = step.kind === "partition";
      }
      const next = isDown ? "down" : isApart ? "apart" : "up";
      const pieces = next === way ? [way] : [`${way} above`, `${next} below`];
      strips[step.number].append(...pieces.map((piece) => make("i", { class: `life ${piece}`, style: `left:${x(name)}%` })));
      way = next;
    }
  }
  const tracks = new Map(); // the step until which each is taken
  for (const step of steps.slice(1)) {
    if (step.source) drawMessage(step, x(step.source), x(step.target), strips, tracks);
    else strips[step.number].append(make("i", { class: MARKS[step.kind] ? "plate" : "dot", style: `left:${x(step.target)}%` }, MARKS[step.kind]));
  }
  return strips;
}

/** The meaning of the signs that some strips have; null if they need none. */
function drawLegend(strips) {
  const used = LEGEND.filter(([sign, kind]) => strips.some((strip) => strip.classList.contains(kind) && strip.querySelector(sign)));
  return used.length ? make("p", { class: "legend" }, used.map((entry) => entry.at(-1)).join(" · ")) : null;
}

/** A message runs down beside its sender from the step that sent it, and then across. */
function drawMessage(step, from, to, strips, tracks) {
  const side = Math.sign(to - from);
  let aside = 0;
  if (step.sent !== null) {
    let track = 1;
    while (track < TRACKS && (tracks.get(`${from} ${side * track}`) ?? 0) > step.sent) track += 1;
    tracks.set(`${from} ${side * track}`, step.number);
    aside = 4 * track + 2;
    for (let number = step.sent; number <= step.number; number += 1) {
      const piece = number === step.sent ? "below" : number === step.number ? "above" : "";
      strips[number].append(make("i", { class: `flight ${piece}`, style: `left:calc(${from}% + ${side * aside}px)` }));
    }
  }
  const end = step.kind === "drop" ? from + 0.6 * (to - from) : to;
  const [near, far] = side > 0 ? ["left", "right"] : ["right", "left"];
  const [start, stop] = side > 0 ? [from, 100 - end] : [100 - from, end];
  const middle = (from + to) / 2;
  strips[step.number].append(
    make("i", { class: `message to-${far}`, style: `${near}:calc(${start}% + ${aside}px);${far}:${stop}%` }),
    make("span", { class: "label", style: `left:${middle}%;max-width:${2 * Math.min(middle, 100 - middle)}%` }, step.message),
  );
}
