// The slider of recordings, and of pictures that have their own time axis.

import { make } from "./dom.js";

const DOT = 14;
// The progress bar: a slider over one dot for each stop, in the actor's color.
export function scrubber(send) {
  const range = make("input", {
    type: "range",
    min: 1,
    "aria-label": "Position in the history",
    onchange: (e) => send({ command: "scrub", position: Number(e.target.value) }),
  });
  const dots = make("span", { class: "kl-dots", "aria-hidden": "true" });
  const box = make("div", { class: "kl-walk" }, dots, range);
  function show(head) {
    box.hidden = Boolean(head.chapters);
    if (box.hidden) return;
    const { count, at, marks } = head.walk;
    range.max = Math.max(count, 1);
    range.value = Math.max(at, 1);
    range.disabled = count < 2;
    range.setAttribute("aria-valuetext", `${at} of ${count}: ${head.sentence.what}`);
    dots.replaceChildren(
      ...marks.map(([place, actor]) => {
        const mark = make("i", { class: place === at ? "kl-now" : place < at ? "kl-gone" : "" });
        mark.style.left = `${count > 1 ? (100 * (place - 1)) / (count - 1) : 0}%`;
        mark.style.setProperty("--c", `var(--kl-${actor})`);
        return mark;
      }),
    );
    // Use ticks if the dots would overlap.
    dots.dataset.many = String(
      count > marks.length || marks.length > (box.clientWidth || 560) / DOT,
    );
  }
  return { box, show };
}
