// The stepper: the diagram and the list of steps, and what the state is after the chosen one.

const NARROW = matchMedia("screen and (max-width: 62rem)"); // the state is below its step, not beside it

class Stepper {
  /** `link` gives the address of a step, and `onStep` is told when a button or key leads to another. */
  constructor(article, { link = (number) => `#${article.id}/step-${number}`, onStep = () => {} } = {}) {
    Object.assign(this, { article, link, onStep, trace: readTrace(article), number: -1 });
    const strips = drawLanes(this.trace);
    this.panel = make("div", { class: "state", "aria-live": "polite" });
    this.list = make("ol", { class: "rows", "aria-label": "Steps" }, ...this.trace.steps.map((step) => this.row(step, strips[step.number])));
    this.element = make(
      "div",
      { class: "stepper", style: `--lanes:${this.trace.processes.length};--marks:${this.trace.lanes.length}` },
      make("div", { class: "run" }, make("div", { class: "names" }, this.head()), this.list, drawLegend(strips)),
      this.panel,
    );
    article.querySelector("table.steps").before(this.element);
    // At the top of the article, the buttons stick to the top of the window from the first step on.
    this.bar = this.toolbar();
    article.prepend(this.bar);
    article.classList.add("stepping");
    NARROW.addEventListener("change", () => this.number < 0 || this.show(this.number));
  }

  get last() {
    return this.trace.steps.length - 1;
  }

  /** True if the last step leads back to an earlier state. */
  get circles() {
    return this.trace.loop !== null && this.trace.loop < this.last;
  }

  toolbar() {
    const button = (text, title, go) => {
      const node = make("button", { type: "button", title, "aria-label": title }, text);
      node.addEventListener("click", () => this.underPointer(go));
      return node;
    };
    this.where = make("output", {});
    this.back = button("‹ Back", "Previous step (←)", () => this.go(this.number - 1));
    this.next = button("Next ›", "Next step (→)", () => this.go(this.number + 1));
    const table = button("As a table", "Show all steps as a table", () => {
      const shown = this.article.classList.toggle("tabled");
      table.setAttribute("aria-pressed", String(shown));
    });
    table.setAttribute("aria-pressed", "false");
    return make(
      "div",
      { class: "toolbar", role: "group", "aria-label": "Step through" },
      button("«", "First state (Home)", () => this.go(0)),
      this.back,
      this.where,
      this.next,
      button("»", "Last state (End)", () => this.go(this.last)),
      make("span", { class: "gap" }),
      table,
      button("?", "Keys", showKeys),
    );
  }

  /** Act on a click. The page does not scroll if that would take the button from under the pointer. */
  underPointer(act) {
    const scrolled = scrollY;
    const top = this.bar.getBoundingClientRect().top;
    act();
    if (Math.abs(this.bar.getBoundingClientRect().top - top) > 2) scrollTo(scrollX, scrolled);
  }

  head() {
    const { processes, lanes } = this.trace;
    const longest = Math.max(...processes.flatMap((name) => name.split(" ")).map((word) => word.length));
    const names = processes.map((name) => make("span", { class: "process" }, name));
    return make(
      "div",
      { class: "heads", "aria-hidden": "true" },
      make("span", { class: longest * processes.length > 48 ? "strip crowded" : "strip" }, ...names),
      make("span", { class: "marks" }, ...lanes.map((name) => make("span", { class: "lane" }, name))),
    );
  }

  row(step, strip) {
    const lanes = step.lanes.map((mark, index) => {
      const name = `${this.trace.lanes[index]}: ${{ same: "same state", parts: "diverges here", none: "not taken" }[mark]}`;
      return make("span", { class: `lane ${mark}`, title: name, role: "img", "aria-label": name }, SYMBOLS[mark]);
    });
    const notes = this.falls(step).map((name) => `✗ ${name} violated`);
    if (step.number === this.last && this.trace.ending) notes.push(this.trace.ending.textContent);
    if (step.number >= firstRepeated(this.trace)) notes.push(this.circles ? "∞ repeats for ever" : "∞ nothing more happens");
    const what = make(
      "span",
      { class: "what" },
      // The arrow has the message.
      make("code", {}, ...breakable(step.message && step.message !== step.action ? step.action : step.text)),
      step.move ? make("small", {}, step.move) : null,
      ...notes.map((text) => make("b", { class: "bad" }, text)),
      this.changes(step),
    );
    const number = make("span", { class: "number" }, String(step.number));
    return make("li", {}, make("a", { href: this.link(step.number) }, number, strip, what, make("span", { class: "marks" }, ...lanes)));
  }

  /** The changes of a step. Only paper has the first state, and the message that the arrow shows. */
  changes(step) {
    const lines = [...step.written.cloneNode(true).children].filter((line) => !line.hidden);
    for (const line of step.source ? lines : []) {
      if (lines.length === 1 || line.querySelector("mark")) continue;
      const taken = [...line.querySelectorAll(".s > del")].filter((one) => step.text.includes(`(${one.textContent})`));
      for (const one of taken.length === line.children.length - 1 ? [line] : taken) one.classList.add("evident");
    }
    const nothing = !lines.length && step.truth !== "" ? make("small", {}, "changes nothing") : null;
    return make("span", { class: step.number ? "written" : "written evident" }, ...lines, nothing);
  }

  /** The properties that are violated there and were not before. */
  falls(step) {
    const before = this.trace.steps[step.number - 1];
    return this.trace.properties
      .filter((one, index) => one.breakable && step.truth[index] === "-" && before?.truth[index] !== "-")
      .map((one) => one.name);
  }

  /** Go to a step, and let the address say so. */
  go(number) {
    const around = this.circles && number === this.last + 1;
    const wanted = around ? firstRepeated(this.trace) : Math.min(Math.max(number, 0), this.last);
    if (wanted === this.number) return;
    this.remember(wanted);
    this.show(wanted);
    this.onStep();
    this.reveal(this.list.children[wanted]);
  }

  remember(number) {
    history.replaceState(null, "", this.link(number));
  }

  reveal(row) {
    row.scrollIntoView({ block: NARROW.matches ? "start" : "nearest" });
  }

  show(number) {
    this.number = Math.min(Math.max(number, 0), this.last);
    this.where.textContent = `step ${this.number} of ${this.last}`;
    this.back.disabled = this.number === 0;
    this.next.disabled = this.number === this.last && !this.circles;
    for (const [index, item] of [...this.list.children].entries()) {
      const here = index === this.number;
      item.classList.toggle("here", here);
      if (here) item.firstChild.setAttribute("aria-current", "step");
      else item.firstChild.removeAttribute("aria-current");
    }
    this.panel.replaceChildren(...drawState(this.trace, this.number, this.article));
    (NARROW.matches ? this.list.children[this.number] : this.element).append(this.panel);
  }

  /** Follow a key that steps. */
  onKey(event) {
    const listed = this.list.contains(document.activeElement);
    const steps = {
      ArrowRight: this.number + 1,
      ArrowLeft: this.number - 1,
      Home: 0,
      End: this.last,
      ...(listed ? { ArrowDown: this.number + 1, ArrowUp: this.number - 1 } : {}),
    };
    if (!(event.key in steps)) return;
    event.preventDefault();
    this.go(steps[event.key]);
    if (listed) this.list.children[this.number].firstChild.focus({ preventScroll: true });
  }
}

function showKeys() {
  document.getElementById("keys").showModal();
}

/** Pass on the keys that are neither typed into a field nor meant for the browser. */
function listenToKeys(handle) {
  document.addEventListener("keydown", (event) => {
    if (event.target.closest("input, textarea, select, dialog") || event.ctrlKey || event.metaKey || event.altKey) return;
    if (event.key === "?") showKeys();
    else handle(event);
  });
}
