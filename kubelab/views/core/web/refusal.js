// The error of a refused action, in a bubble next to its control.

import { button, make } from "./dom.js";
import { findVisible, placeBox } from "./popover.js";

export function createRefusal(root, parts, send) {
  const box = make("div", { class: "kl-popover kl-refusal", role: "alert", hidden: "" });
  function hide() {
    if (box.contains(document.activeElement)) root.focus({ preventScroll: true });
    box.hidden = true;
    box.replaceChildren();
  }
  function findAnchor({ command, name }) {
    const control = root.querySelector(`[data-input="${CSS.escape(name ?? command)}"]`);
    const key = control?.closest("[data-piece]")?.dataset.piece;
    const candidates = [
      command === "control" && root.querySelector(".kl-form"),
      command === "control" && name.startsWith("selected-") && root.querySelector(".kl-selected"),
      key ? root.querySelector(`g[data-key="${CSS.escape(key)}"]`) : control,
      root.querySelector(".kl-console"),
    ];
    return candidates.find((one) => one && findVisible(one) === one) ?? root;
  }
  function coverHeadline() {
    const { offsetLeft, offsetTop, offsetWidth, offsetHeight } = parts.headline;
    // Beside a task's files, the headline shares its row with some links.
    const links = root.querySelector(".kl-to-bench");
    const linksEnd = links?.offsetWidth ? links.offsetLeft + links.offsetWidth : 0;
    const width = Math.max(offsetWidth, linksEnd - offsetLeft);
    const lengths = { left: offsetLeft, width, "min-height": offsetHeight };
    for (const [name, value] of Object.entries(lengths)) box.style.setProperty(name, `${value}px`);
    // A long error grows upward, so that the picture stays in sight.
    box.style.top = `${Math.max(0, offsetTop + offsetHeight - box.offsetHeight)}px`;
  }
  // Step and End tell why a command has failed, so the error keeps clear of them.
  function placeNear(anchor) {
    const at = anchor.getBoundingClientRect();
    const playerTop = root.querySelector(".kl-bar")?.getBoundingClientRect().top;
    placeBox(box, at, false, at.bottom <= playerTop ? playerTop : Infinity);
  }
  function show({ text, offers, request }) {
    const choices = offers.map(([label, where]) =>
      button(label, () => send({ ...request, where })),
    );
    box.replaceChildren(
      make("div", { class: "kl-refusal-text", tabindex: "0", text }),
      button("×", hide, { "aria-label": "Dismiss" }),
      ...(choices.length ? [make("div", { class: "kl-controls" }, ...choices)] : []),
    );
    box.hidden = false;
    const anchor = findAnchor(request);
    // A form is still open, and its error belongs beside it.
    const isOverHeadline =
      Boolean(parts.task && parts.headline.offsetHeight) && !anchor.matches(".kl-form");
    box.toggleAttribute("data-over-headline", isOverHeadline);
    box.removeAttribute("style");
    if (isOverHeadline) coverHeadline();
    else placeNear(anchor);
    choices[0]?.focus({ preventScroll: true });
  }
  return { box, show, hide };
}
