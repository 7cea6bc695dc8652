// The error of a refused action, in a bubble next to its control.

import { button, make } from "./dom.js";

export function createRefusal(root, send) {
  const box = make("div", { class: "kl-refusal", role: "alert", hidden: "" });
  function hide() {
    if (box.contains(document.activeElement)) root.focus({ preventScroll: true });
    box.hidden = true;
    box.replaceChildren();
  }
  function findAnchor({ command, name }) {
    const control = root.querySelector(`[data-input="${CSS.escape(name ?? command)}"]`);
    const candidates = [
      command === "control" && root.querySelector("[data-submit]"),
      control?.closest(".kl-dropdown") ?? control,
      root.querySelector(".kl-console"),
      root.querySelector(".kl-bar"),
    ];
    return candidates.find((one) => one && one.getClientRects().length > 0);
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
    const [at, row, frame] = [anchor, anchor.closest(".kl-form") ?? anchor, root].map((one) =>
      one.getBoundingClientRect(),
    );
    const isAbove = row.top - frame.top > box.offsetHeight + 90;
    const left = Math.min(at.left - frame.left, frame.width - box.offsetWidth - 10);
    const top = isAbove ? row.top - box.offsetHeight - 6 : row.bottom + 4;
    box.style.left = `${Math.max(left, 6)}px`;
    box.style.top = `${top - frame.top + root.scrollTop}px`;
    choices[0]?.focus({ preventScroll: true });
  }
  return { box, show, hide };
}
