// The legend and the list of keys.

import { make } from "./dom.js";

// The legend explains the picture's symbols and lists the keyboard shortcuts.
export function legend(head) {
  const signs = (head.legend ?? []).map(([wide, sign, text]) => {
    const item = make("span", {});
    item.innerHTML = `<svg width="${wide}" height="22" aria-hidden="true">${sign}</svg>`;
    item.append(text);
    return item;
  });
  return [make("div", { class: "kl-signs" }, ...signs)];
}

const HELP = [
  ["→ or n", "Step"],
  ["← or b", "Back"],
  ["Home, End", "First, Now"],
  ["Space", "Play or pause"],
  ["c", "Step by chapter, or open one into its steps"],
  ["Tab, then ↑ ↓", "Move between items in the picture"],
  ["Enter", "Select an item"],
  ["e", "Skip to the end of the story"],
  ["u, U", "Undo, Redo"],
  ["w", "Why?"],
  ["t", "Table"],
  ["f", "Fork"],
  ["p", "Projector"],
  ["r", "Reveal the answer in projector mode"],
  ["?", "Show this list"],
  ["Esc", "Close a panel, or leave the view"],
];

export function help() {
  const keys = HELP.map(([key, action]) => make("div", {}, make("b", { text: key }), ` ${action}`));
  return [make("h4", { text: "Keys" }), make("div", { class: "kl-keys" }, ...keys)];
}
