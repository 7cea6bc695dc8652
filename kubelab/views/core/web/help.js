// The list of keys.

import { make } from "./dom.js";

const HELP = [
  ["→ or n", "Step"],
  ["← or b", "Back"],
  ["PageDown, PageUp", "Step, Back in full screen"],
  ["Home, End", "First step, Now"],
  ["Space", "Play or pause"],
  ["c", "Switch between chapters and smaller steps"],
  ["o, then ↑ ↓", "Move between objects in the picture"],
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
