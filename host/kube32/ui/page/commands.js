// Decides when a control takes input. A button ignores taps while it has `aria-busy`: while its command is pending,
// and for a moment after its meaning has changed.

const SETTLE_MS = 1200;
const DOUBLE_TAP_MS = 700;
// A touch within this time after a scroll only stops it.
const SCROLL_MS = 150;
const pending = new WeakSet();
const settlesAt = new WeakMap();
let lastTap = null;
let scrolledAt = -Infinity;

export const isStale = () => document.body.classList.contains("stale");
export const isPending = (control) => pending.has(control);

function mark(control) {
  const leftMs = settlesAt.get(control) - performance.now();
  control.setAttribute("aria-busy", isPending(control) || leftMs > 0);
  if (leftMs > 0) setTimeout(mark, leftMs, control);
}

// Call it when a tap on the button would now do something else than a moment ago.
export function settle(button) {
  settlesAt.set(button, performance.now() + SETTLE_MS);
  mark(button);
}

// Returns what `send` returns.
export async function whilePending(control, send) {
  pending.add(control);
  mark(control);
  try {
    return await send();
  } finally {
    pending.delete(control);
    if (control.matches("button")) settle(control);
    else mark(control);
  }
}

// Whether this is the second half of a double tap, which has hit another control: a dialog has closed, or rows have moved.
function isStrayTap({ clientX: x, clientY: y }, control) {
  if (!lastTap || lastTap.control === control || performance.now() - lastTap.at > DOUBLE_TAP_MS) return false;
  const { left, right, top, bottom } = lastTap.box;
  return x >= left && x <= right && y >= top && y <= bottom;
}

addEventListener("click", (event) => {
  const button = event.target.closest("button");
  if (!button) return;
  const isByPointer = event.detail > 0;
  if (button.matches("[aria-busy=true]") || (isByPointer && isStrayTap(event, button))) {
    event.preventDefault();
    event.stopImmediatePropagation();
  } else if (isByPointer) lastTap = { control: button, box: button.getBoundingClientRect(), at: performance.now() };
}, true);
addEventListener("scroll", () => (scrolledAt = performance.now()));

// A browser moves a slider as soon as it is touched, also if the touch turns out to be a scroll. This keeps the
// events of such a touch from the page. It calls `restore` when the slider must show its real value again.
export function guardSlider(slider, restore) {
  let isAccident = false;
  let hasChanged = false;
  let timer;
  slider.addEventListener("pointerdown", (event) => {
    clearTimeout(timer);
    const stopsScroll = event.pointerType === "touch" && performance.now() - scrolledAt < SCROLL_MS;
    isAccident = stopsScroll || isStrayTap(event, slider);
    hasChanged = false;
  });
  slider.addEventListener("pointercancel", () => {
    isAccident = true;
    restore();
  });
  for (const type of ["input", "change"]) {
    slider.addEventListener(type, (event) => {
      hasChanged = type === "change";
      if (!isAccident) return;
      event.stopPropagation();
      restore();
    });
  }
  // A change follows these events. There is none if the slider ends where it began.
  for (const type of ["pointerup", "touchend", "touchcancel"]) {
    slider.addEventListener(type, () => {
      clearTimeout(timer);
      timer = setTimeout(() => {
        isAccident = false;
        if (!hasChanged) restore();
      }, SCROLL_MS);
    });
  }
}
