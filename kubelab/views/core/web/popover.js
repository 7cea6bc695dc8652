// Boxes that float above a view, and the one that holds whichever menu is open.

import { button, listen, make } from "./dom.js";

const clamp = (value, least, most) => Math.max(Math.min(value, most), least);

// Put a box below or beside a rectangle, within the part of the view that is on the screen.
// It goes above the rectangle if it would otherwise reach below `floor`.
export function placeBox(box, at, isBeside = false, floor = Infinity) {
  const root = box.closest(".kl");
  const frame = root.getBoundingClientRect();
  const pane = root.closest(".jp-WindowedPanel-outer")?.getBoundingClientRect();
  const top = Math.max(frame.top, pane?.top ?? 0) + 6;
  const bottom = Math.min(frame.bottom, pane?.bottom ?? innerHeight) - 6;
  Object.assign(box.style, { left: 0, maxHeight: `${Math.max(bottom - top, 200)}px` });
  const { offsetWidth: width, offsetHeight: height } = box;
  let [x, y] = [at.left, at.bottom + 4];
  if (isBeside)
    [x, y] = [at.right + width + 14 < frame.right ? at.right + 8 : at.left - width - 8, at.top];
  else if (y + height > Math.min(bottom, floor) && at.top - height - 4 > top)
    y = at.top - height - 4;
  box.style.left = `${clamp(x - frame.left, 6, frame.width - width - 8)}px`;
  box.style.top = `${clamp(y, top, bottom - height) - frame.top + root.scrollTop}px`;
}

// The element that stands for a control on the screen, which is its menu's button if that is closed.
export function findVisible(node) {
  const shown = node?.closest(".kl-more:not([open])")?.querySelector("summary") ?? node;
  return shown?.getClientRects().length ? shown : null;
}

// A menu's list is moved into the box while it is open, so that nothing clips or scales it.
export function createMenuBox(root) {
  const back = button("‹ Back", () => showPath(path.slice(0, -1)), {
    "aria-label": "Previous menu",
  });
  const box = make("div", { class: "kl-popover kl-open-menu", role: "dialog", hidden: "" }, back);
  let path = [],
    origin = null;
  const listEntries = () => [...box.querySelectorAll("button, input, select")].filter(findVisible);
  function showPath(next) {
    const [previous, menu] = [path.at(-1), next.at(-1)];
    previous?.opener.after(previous.list);
    for (const one of [...path, ...next]) one.opener.ariaExpanded = String(next.includes(one));
    path = next;
    box.hidden = !menu;
    if (!menu) return;
    back.hidden = path.length < 2;
    box.ariaLabel = menu.opener.textContent;
    box.append(menu.list);
    placeBox(box, origin.at, origin.isBeside);
    const first = menu.list.contains(previous?.opener ?? null) && previous.opener;
    (first || listEntries().find((one) => one !== back))?.focus({ preventScroll: true });
  }
  function open(menu, node = menu.opener, at = node.getBoundingClientRect()) {
    if (box.contains(node)) return showPath([...path, menu]);
    if (node === menu.opener && path[0] === menu) return close();
    const details = node.closest("details");
    if (details) details.open = false;
    origin = { node, at, isBeside: node !== menu.opener };
    showPath([menu]);
  }
  function close() {
    const hadFocus = box.contains(document.activeElement);
    showPath([]);
    if (hadFocus) (findVisible(origin.node) ?? root).focus({ preventScroll: true });
  }
  listen(box, "click", ({ target }) => {
    if (target.matches(".kl-entries > button")) close();
  });
  listen(box, "keydown", (event) => {
    const entries = listEntries();
    const move = { ArrowDown: 1, ArrowUp: -1, Tab: event.shiftKey ? -1 : 1 }[event.key];
    if (event.key === "Escape") close();
    else if (event.key !== "Tab" && event.target.matches("select, [type=range]")) return;
    else if (move) entries.at((entries.indexOf(event.target) + move) % entries.length).focus();
    else if (event.target.tagName !== "BUTTON" || !event.key.startsWith("Arrow")) return;
    else if (event.key === "ArrowLeft" && !back.hidden) back.click();
    else if (event.key === "ArrowRight" && event.target.ariaHasPopup) event.target.click();
    event.preventDefault();
    event.stopPropagation();
  });
  function closeIfOutside(event) {
    const isInside = (node) => event.composedPath().includes(node);
    if (path.length && ![box, path[0].opener].some(isInside)) showPath([]);
  }
  return { box, open, close, closeIfOutside };
}
