// One counterexample in a frame of a notebook. It leaves the notebook's address and scrolling alone.

class EmbeddedStepper extends Stepper {
  remember() {}

  reveal(row) {
    const box = row.getBoundingClientRect();
    const top = this.bar.offsetHeight + this.element.querySelector(".names").offsetHeight;
    if (box.top < top || box.bottom > innerHeight) scrollBy(0, Math.min(box.top - top, Math.max(box.bottom - innerHeight, 0)));
  }
}

const stepper = new EmbeddedStepper(document.querySelector("article.trace"));
stepper.show(stepper.last);
listenToKeys((event) => stepper.onKey(event));
document.addEventListener("click", (event) => {
  const step = event.target.closest("a")?.getAttribute("href").match(/\/step-(\d+)$/);
  if (!step) return;
  event.preventDefault();
  stepper.go(Number(step[1]));
});
