// A pod can be dragged to another node with the mouse. The keyboard and fingers have the pod's panel for that.

const LEAST_PX = 6;

export function letGo(chip) {
  chip.classList.remove("dragged");
  chip.style.translate = "";
}

// Calls `dropped(pod, node)` when a chip was let go over the card of another node; it lies there until the board takes
// it back. `allowed` is asked first.
export function dragPods(board, allowed, dropped) {
  board.addEventListener("pointerdown", (down) => {
    const chip = down.target.closest("[data-pod]");
    if (!chip || down.button !== 0 || down.pointerType === "touch" || !allowed()) return;
    const home = chip.closest("article");
    const card = (event) => {
      const under = document.elementFromPoint(event.clientX, event.clientY)?.closest("[data-node]");
      return under && under !== home && under.dataset.node ? under : null;
    };
    let drags = false;
    const mark = (over) => {
      for (const other of board.children) other.classList.toggle("over", other === over);
    };
    const go = (event) => {
      const [x, y] = [event.clientX - down.clientX, event.clientY - down.clientY];
      if (!drags && Math.hypot(x, y) < LEAST_PX) return;
      drags = true;
      chip.classList.add("dragged");
      chip.style.translate = `${x}px ${y}px`;
      mark(card(event));
    };
    const end = (event) => {
      for (const [name, listener] of listeners) removeEventListener(name, listener);
      const target = event.type === "pointerup" && drags ? card(event) : null;
      if (!target) letGo(chip);
      mark(null);
      // What ends a drag is no click.
      const still = (click) => click.stopPropagation();
      if (drags) addEventListener("click", still, true);
      setTimeout(() => removeEventListener("click", still, true));
      if (target) dropped(chip.dataset.pod, target.dataset.node);
    };
    const cancel = (event) => event.key === "Escape" && end(event);
    const listeners = [["pointermove", go], ["pointerup", end], ["pointercancel", end], ["keydown", cancel]];
    for (const [name, listener] of listeners) addEventListener(name, listener);
  });
  board.addEventListener("dragstart", (event) => event.preventDefault());
}
