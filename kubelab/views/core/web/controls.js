// Place a view's controls, send what the user does with them, and show the replies.
//
// Controls are on the picture, in the menu of the selected item, or in an element that the page lays
// out: `shared` for the workbench's row of tabs, `status` below the player, `more` for the ⋯ menu.

import { createConsole } from "./console.js";
import { SVG, focusStep, listen, make } from "./dom.js";
import { createEditorPanel } from "./editing.js";
import { buildControl, syncControls } from "./fields.js";
import { formatApply, getTaskFileName } from "./file_tabs.js";
import { createForm } from "./form.js";
import { createMenuBox } from "./popover.js";
import { createRefusal } from "./refusal.js";

// A wider piece gets its menu at the pointer.
const WIDE_PIECE_PX = 200;

// A control on the picture is part of the SVG, so that it moves and scales with it.
function buildPlacedControl(first, host) {
  const control = buildControl({ ...first, width: 0 }, host);
  const holder = make("div", { class: "kl-controls kl-placed" }, control.node);
  const node = document.createElementNS(SVG, "foreignObject");
  node.append(holder);
  listen(holder, "pointerdown", (event) => event.stopPropagation());
  function update(spec) {
    const [x, y, isRight] = spec.at;
    const width = isRight ? x : Math.max(0, host.getWidth() - x);
    for (const entry of Object.entries({ x: isRight ? 0 : x, y, width, height: 26 }))
      node.setAttribute(...entry);
    if (spec.piece) node.dataset.piece = spec.piece;
    holder.style.justifyContent = isRight ? "end" : "start";
    control.node.style.width = spec.width ? `${spec.width}px` : "";
    control.update(spec);
  }
  update(first);
  return { ...control, node, update };
}

export function createControls({ root, parts, send, toggle, sizing }, svg, connection, launch) {
  const menus = createMenuBox(root);
  const form = createForm();
  const refusal = createRefusal(root, parts, send);
  const commandLine = createConsole(send, parts.dock);
  const panel = createEditorPanel(root, connection, onPanelToggled, launch);
  function onPanelToggled() {
    parts.task?.showPanel(!panel.box.hidden);
    sizing.scale();
  }
  const ask = ({ name }, value, phase) => ({ command: "control", name, value, phase });
  const host = {
    use: (spec, value) => (spec.act ? spec.act() : send(ask(spec, value))),
    open: (spec) => send(ask(spec, "", "open")),
    change(spec, value) {
      const isLive = spec.type === "range" && (spec.previews || !spec.runs);
      refusal.hide();
      connection.sendLatest(ask(spec, value, isLive ? "drag" : "hint"));
    },
    hint: (text) => form.box.hidden && commandLine.setHint(text),
    openMenu: menus.open,
    isBusy: connection.isBusy,
    getWidth: () => svg.viewBox.baseVal.width,
  };
  const shared = make("div", { class: "kl-shared", role: "group", "aria-label": "Cluster" });
  const more = make("div", { class: "kl-controls kl-entries" });
  const status = make("div", { class: "kl-controls" });
  const syncStatus = syncControls(status, host);
  const layer = svg.appendChild(document.createElementNS(SVG, "g"));
  layer.dataset.layer = "controls";
  const [syncShared, syncMore] = [shared, more].map((box) => syncControls(box, host));
  const syncPlaced = syncControls(layer, host, buildPlacedControl);
  root.append(menus.box, form.box, refusal.box);
  let subject = "[]",
    hasNewItem = false,
    edited = "null",
    manifestTicket = null,
    isPreviewing = false,
    latest = {},
    selectionMenu = null,
    clicked = null;

  function onPiece(event) {
    const piece = event.target.closest("g[data-name]");
    if (!piece || (event.type === "keydown" && event.key !== "Enter")) return;
    const control = layer.querySelector(`[data-piece="${CSS.escape(piece.dataset.key)}"]`);
    clicked = control ? null : { piece, x: event.clientX, y: event.clientY };
    if (!control) return;
    event.stopImmediatePropagation();
    event.preventDefault();
    control.querySelector("[data-input]").click();
  }
  for (const type of ["click", "keydown"]) svg.addEventListener(type, onPiece, true);
  function openSelectionMenu({ piece, x, y }) {
    if (!selectionMenu || !piece.matches(".kl-selected, [data-kind=mosaic]")) return;
    const box = piece.getBoundingClientRect();
    let at = x && box.width > WIDE_PIECE_PX ? new DOMRect(x, y) : box;
    // A key's value opens below its name, so its menu goes to the other end of the row.
    if (piece.matches('[data-key^="key/"]'))
      at = new DOMRect(svg.getBoundingClientRect().right, box.top);
    menus.open(selectionMenu, piece, at);
  }
  const offer = (name, label, act, title) => ({ type: "button", name, label, act, title });
  function describeSelection({ selected, controls }) {
    if (!controls?.selection) return [];
    const label = selected?.title ?? "Cluster";
    const fields = [{ type: "note", name: "subject", label }, ...controls.selection];
    const text = selected?.has_yaml ? "Details and YAML" : "Details";
    const at = fields.length - Number(fields.at(-1).name === "selected-more");
    const details = offer("details", text, () => toggle("details"));
    if (selected?.has_yaml || selected?.rows?.length || selected?.description)
      fields.splice(at, 0, details);
    return [{ type: "menu", name: "selection", label, fields }];
  }
  function offerReturn({ forks = [] }) {
    const left = forks.filter((one) => !one.is_shown);
    const build = ({ index }, label, title) =>
      offer(`return-${index}`, label, () => send({ command: "return", index }), title);
    if (left.length > 1) {
      const fields = left.map((one) => build(one, `${one.index + 1}. ${one.last}`));
      return [{ type: "menu", name: "return", label: "Return to a fork", fields }];
    }
    const article = forks.length > left.length ? "other " : "";
    return left.map((one) =>
      build(one, `Return to the ${article}${one.kind}`, `Your last change there: ${one.last}`),
    );
  }
  function show(head) {
    const { undo, redo, copies } = head.console ?? {};
    const offerCommand = (command, label, action) =>
      offer(command, label, () => send({ command }), action && `${label}: ${action}`);
    // Redo appears to the left, so that Undo stays under the pointer.
    const history = [
      redo && offerCommand("redo", "Redo", redo),
      head.console && { ...offerCommand("undo", "Undo", undo), disabled: !undo },
    ];
    const copy = copies && (undo || head.experiment) && offerCommand("copy", "Copy as cell");
    latest = head;
    if (!head.tabs && shared.parentNode !== commandLine.box) commandLine.box.append(shared);
    const header = [...offerReturn(head), ...(head.controls?.header ?? []), ...history];
    syncShared(header.filter(Boolean));
    syncStatus(head.controls?.status);
    const entries = [...describeSelection(head), ...(head.controls?.more ?? []), copy];
    selectionMenu = syncMore(entries.filter(Boolean)).get("menu/selection")?.menu;
    syncPlaced(root.dataset.layout === "files" ? [] : head.controls?.picture);
    // A form or a menu belongs to the item and the tab for which it was opened.
    const next = JSON.stringify([head.tab, head.selected?.kind, head.selected?.name]);
    if (next !== subject) closeForm();
    if (next !== subject) menus.close();
    hasNewItem = next !== subject && JSON.parse(subject)[0] === JSON.parse(next)[0];
    subject = next;
    showEditor(head.console?.editor ?? null);
    commandLine.show(head);
  }
  function closeForm() {
    form.close();
    refusal.hide();
    commandLine.setHint("");
  }
  function showEditor(file) {
    if (JSON.stringify(file) === edited) return;
    edited = JSON.stringify(file);
    if (file) editFile(...file);
    else if (panel.isOpen("file")) panel.end();
  }
  function editFile(path, text) {
    if (parts.task?.takeOver(path, text, latest.console.command)) return;
    const title = path.replace(/^\/home\/learner\//, "~/");
    function finish(isSaving, command) {
      const request = panel.request(isSaving, () => {
        commandLine.resume();
        // The next command may open the same file again.
        edited = "";
        if (command) send({ command: "type", kind: "feed", text: command });
      });
      send({ command: "type", kind: "close_editor", ...request });
    }
    const { folder, task_key: taskKey } = latest.console;
    const apply = formatApply(getTaskFileName(path), folder);
    const actions = { "Save and close": () => finish(true) };
    if (apply) actions["Save and apply"] = () => finish(true, apply);
    commandLine.output.collapse();
    const onCancel = () => finish(false);
    panel.open({ name: "file", title, path, text, taskKey, onCancel }, actions);
  }
  function editManifest(spec) {
    const [{ name, label, value, text: previewed, file: [fileName, line] = [] }] = spec.fields;
    const item = spec.name.startsWith("selected-") && latest.selected;
    function submit() {
      const { ticket, text } = panel.request(true);
      manifestTicket = ticket;
      // The user may have looked at other objects meanwhile.
      if (item) send({ command: "select", kind: item.kind, name: item.name });
      host.use(spec, { [name]: text });
    }
    function onCancel() {
      if (!previewed) return panel.settle(panel.request(false, closeForm));
      // The text that the picture previews is still to be applied, so only later edits go.
      panel.editor.setText(previewed);
      panel.close();
    }
    // A command that waits for its file would otherwise block the command line for good.
    if (latest.console?.editor) send({ command: "type", kind: "close_editor" });
    const taskKey = latest.console?.task_key;
    const path = fileName ?? (item ? `${item.kind}/${item.name}.yaml` : "manifest.yaml");
    const file = { name: spec.name, title: label, path, text: value, taskKey, isChecked: true };
    commandLine.output.collapse();
    isPreviewing = Boolean(spec.previews);
    panel.open({ ...file, isObject: Boolean(item), onCancel }, { [spec.text ?? "Apply"]: submit });
    // The preview may have been opened in another browser.
    if (previewed && !panel.editor.isChanged) panel.editor.setText(previewed);
    panel.editor.goTo(line);
  }
  function showCell(code) {
    if (latest.console?.editor) send({ command: "type", kind: "close_editor" });
    const title = "Copy this into a notebook cell";
    panel.open({ name: "cell", title, text: code }, { Done: panel.close });
    panel.editor.input.select();
    navigator.clipboard?.writeText(code).then(
      () => panel.title.replaceChildren("Copied. Paste it into a notebook cell."),
      () => {},
    );
  }
  // `isMine` is false if the message answers another page that shows the same view.
  function receive(message, isMine) {
    commandLine.receive(message);
    if (!isMine) return;
    if (clicked && !connection.isBusy()) {
      openSelectionMenu(clicked);
      clicked = null;
    }
    // An entry that only selects something else leads on to the menu of that item.
    if (message.used && message.shows_output === undefined && hasNewItem && selectionMenu) {
      const piece = svg.querySelector(".kl-selected");
      menus.open(selectionMenu, piece ?? root.querySelector(".kl-more > summary"));
    }
    const active = document.activeElement;
    const isOnObject = root.contains(active) && active.matches("g[data-name], .kl-form *");
    if (message.checked) panel.showErrors(message.checked);
    if (message.used && panel.isOpen(message.used)) {
      // A preview saves nothing, so its text stays a draft.
      if (isPreviewing) panel.close();
      else panel.settle({ ticket: manifestTicket, is_in_memory: true });
    }
    if (message.applied) panel.editor.forgetDrafts(...message.applied);
    if (message.form?.fields[0]?.type === "area") editManifest(message.form);
    else if (message.form)
      form.open(message.form, {
        onSubmit: (values) => host.use(message.form, values),
        onChange: (values) => host.change(message.form, values),
        onCancel: closeForm,
      });
    if (message.undone) panel.editor.takeBack(message.undone);
    if (message.used && message.used === form.box.dataset.form) form.close();
    // An action from a menu or a form begins a story, so the next key is for Step.
    if (message.shows_output === false && isOnObject) focusStep(root);
    if (message.used || message.hint !== undefined) commandLine.setHint(message.hint);
    if (message.cell) showCell(message.cell);
    if (message.refusal) showRefusal(message.refusal);
  }
  function showRefusal(refused) {
    if (panel.isOpen(refused.request.name) && !refused.offers.length)
      panel.showRefusal(refused.text);
    else refusal.show(refused);
  }
  const onPointerDown = menus.closeIfOutside;
  document.addEventListener("pointerdown", onPointerDown, true);
  function close() {
    document.removeEventListener("pointerdown", onPointerDown, true);
    for (const type of ["click", "keydown"]) svg.removeEventListener(type, onPiece, true);
    commandLine.close();
    panel.editor.close();
  }
  return {
    shared,
    status,
    more,
    commandLine: commandLine.box,
    editor: panel.box,
    settleEditor: panel.settle,
    onKernelLost: () => panel.editor.warn(),
    onReconnect: commandLine.forgetCompletion,
    output: commandLine.output,
    propose: commandLine.propose,
    refusal,
    show,
    receive,
    close,
  };
}
