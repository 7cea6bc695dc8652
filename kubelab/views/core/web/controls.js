// Place a view's controls, send what the user does with them, and show the replies.

import { createConsole } from "./console.js";
import { SVG, button, listen, make } from "./dom.js";
import { buildControl, syncControls } from "./fields.js";
import { createForm } from "./form.js";
import { createRefusal } from "./refusal.js";

// A control on the picture is part of the SVG, so that it moves and scales with it.
function buildPlacedControl(first, host) {
  const control = buildControl(first, host);
  const holder = make("div", { class: "kl-controls kl-placed" }, control.node);
  const node = document.createElementNS(SVG, "foreignObject");
  node.append(holder);
  listen(holder, "pointerdown", (event) => event.stopPropagation());
  function update(spec) {
    const [x, y, isRight] = spec.at;
    const width = isRight ? x : host.getWidth() - x;
    for (const entry of Object.entries({ x: isRight ? 0 : x, y: y - 1, width, height: 24 }))
      node.setAttribute(...entry);
    holder.style.justifyContent = isRight ? "end" : "start";
    control.update(spec);
  }
  update(first);
  return { node, update };
}

export function createControls({ root, send, toggle }, svg, connection) {
  const form = createForm();
  const refusal = createRefusal(root, send);
  const commandLine = createConsole(send);
  const ask = ({ name }, value, phase) => ({ command: "control", name, value, phase });
  const host = {
    use: (spec, value) => send(ask(spec, value)),
    open: (spec) => send(ask(spec, "", "open")),
    change(spec, value) {
      const isLive = spec.type === "range" && (spec.previews || !spec.runs);
      refusal.hide();
      connection.sendLatest(ask(spec, value, isLive ? "drag" : "hint"));
    },
    hint: (text) => form.box.hidden && commandLine.setHint(text),
    isBusy: connection.isBusy,
    getWidth: () => svg.viewBox.baseVal.width,
  };
  const makeRow = (name, label) =>
    make("div", { class: `kl-controls ${name}`, role: "group", "aria-label": label });
  const rows = {
    top: makeRow("kl-top", "Experiment"),
    bar: makeRow("kl-inputs", "Controls"),
    header: makeRow("kl-shared", "Cluster"),
    selection: make("span", { class: "kl-contents" }),
  };
  const syncs = Object.entries(rows).map(([place, row]) => [place, syncControls(row, host)]);
  const layer = svg.appendChild(document.createElementNS(SVG, "g"));
  layer.dataset.layer = "controls";
  const syncPlaced = syncControls(layer, host, buildPlacedControl);
  const title = button("", () => toggle("details"), { class: "kl-subject" });
  const deselect = button("×", () => send({ command: "select", kind: "" }), {
    class: "kl-deselect",
    "aria-label": "Clear the selection",
    title: "Clear the selection",
  });
  const selection = makeRow("kl-selection", "Selected item");
  selection.append(title, rows.selection, deselect);
  const undo = button("Undo", () => send({ command: "undo" }), { "data-input": "undo" });
  const redo = button("Redo", () => send({ command: "redo" }), { "data-input": "redo" });
  const below = make("div", { class: "kl-below" }, rows.bar, selection, form.box, commandLine.box);
  const undoHolder = make("div", { class: "kl-controls" });
  let subject = "",
    edited = "null";

  function show(head) {
    const placed = { ...head.controls, bar: head.inputs };
    for (const [place, sync] of syncs) {
      sync(placed[place]);
      rows[place].hidden = !placed[place]?.length;
    }
    syncPlaced(placed.picture);
    selection.hidden = rows.selection.hidden;
    title.hidden = deselect.hidden = !head.selected;
    title.textContent = head.selected?.title ?? "";
    title.title = `Details of ${title.textContent}`;
    title.ariaLabel = title.textContent;
    // If space is short, the name matters more than the kind.
    if (head.selected && title.scrollWidth > title.clientWidth)
      title.textContent = head.selected.title.replace(`${head.selected.kind} `, "");
    // A form belongs to the item and the tab for which it was opened.
    const next = JSON.stringify([head.tab, head.selected?.kind, head.selected?.name]);
    if (next !== subject && form.box.dataset.form !== "editor") closeForm();
    subject = next;
    if (!head.console?.undo && document.activeElement === undo) root.focus({ preventScroll: true });
    undo.disabled = !head.console?.undo;
    undo.title = undo.disabled ? "" : `Undo: ${head.console.undo}`;
    if (!head.console?.redo && document.activeElement === redo) root.focus({ preventScroll: true });
    redo.hidden = !head.console?.redo;
    redo.title = redo.hidden ? "" : `Redo: ${head.console.redo}`;
    // Redo appears to the left, so that Undo stays under the pointer.
    if (!undo.parentNode) (head.tabs ? undoHolder : commandLine.box).append(redo, undo);
    commandLine.show(head);
    showEditor(head.console?.editor ?? null);
  }
  function closeForm() {
    form.close();
    refusal.hide();
    commandLine.setHint("");
  }
  function openText(name, label, value, text, handlers) {
    const fields = [{ name: "text", label: "", title: label, type: "area", value }];
    form.open({ name, label, text, fields }, handlers);
  }
  function showEditor(file) {
    if (JSON.stringify(file) === edited) return;
    edited = JSON.stringify(file);
    const finish = (values) => send({ command: "type", kind: "close_editor", text: values?.text });
    if (file) openText("editor", ...file, "Save and close", { onSubmit: finish, onCancel: finish });
    else closeForm();
  }
  function showCell(code) {
    openText("cell", "Copy this into a notebook cell", code, "Done", { onSubmit: closeForm });
    const [heading, area] = form.box.querySelectorAll("b, textarea");
    area.select();
    navigator.clipboard?.writeText(code).then(
      () => heading.replaceChildren("Copied. Paste it into a notebook cell."),
      () => {},
    );
  }
  // `isMine` is false if the message answers another page that shows the same view.
  function receive(message, isMine) {
    commandLine.receive(message);
    if (!isMine) return;
    if (message.form)
      form.open(message.form, {
        onSubmit: (values) => host.use(message.form, values),
        onChange: (values) => host.change(message.form, values),
        onCancel: closeForm,
      });
    if (message.used && message.used === form.box.dataset.form) form.close();
    if (message.used || message.hint !== undefined) commandLine.setHint(message.hint);
    if (message.cell) showCell(message.cell);
    if (message.refusal) refusal.show(message.refusal);
  }
  return { rows, below, undoHolder, title, refusal, show, receive, close: commandLine.close };
}
