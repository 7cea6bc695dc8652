// The list of a task's earlier versions, with a preview of the chosen one.

import { make } from "./dom.js";

function formatVersion({ label, time }) {
  const style = { dateStyle: "medium", timeStyle: "medium" };
  return time ? `${label}, ${new Date(time * 1000).toLocaleString(undefined, style)}` : label;
}

// The lines that the present file lacks are marked, and the first of them is in sight.
function showVersion(preview, { text, changed }) {
  const mark = (line, at) => (changed.includes(at) ? make("mark", { text: line }) : line);
  preview.replaceChildren(...text.split(/(?<=\n)/).map(mark));
  preview.scrollTop = 0;
  const first = preview.querySelector("mark");
  if (!first) return;
  const [line, frame] = [first, preview].map((one) => one.getBoundingClientRect());
  preview.scrollTop = line.top - frame.top - frame.height / 3;
}

// `draw` takes the state's `files`, which is empty while the panel is closed.
export function createVersionsPanel(send) {
  const box = make("div", { class: "klq-versions", hidden: true });
  let drawn = "";
  function draw(files) {
    box.hidden = !files;
    if (!files || JSON.stringify(files) === drawn) return;
    drawn = JSON.stringify(files);
    box.replaceChildren(make("p", { dir: "auto" }, files.note));
    if (!files.versions.length) return;
    const options = files.versions.map((one) => make("option", {}, formatVersion(one)));
    const list = make("select", {}, ...options);
    const preview = make("pre", { tabindex: "0" });
    const getChosen = () => files.versions[list.selectedIndex];
    list.addEventListener("change", () => showVersion(preview, getChosen()));
    const onclick = () => send({ do: "version", key: getChosen().key });
    const restore = make("button", { "data-do": "version", onclick }, files.restore);
    const choice = make("label", {}, files.title, list);
    box.append(make("div", { class: "klq-sure" }, choice, restore), preview);
    showVersion(preview, getChosen());
  }
  return { box, draw };
}
