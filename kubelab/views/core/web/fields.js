// Build the element for each type of control. `update` changes it without interrupting the user.

import { button, entered, listen, make } from "./dom.js";

// `host` has `use(spec, value)`, `change(spec, value)` for an unfinished value, `hint(text)`,
// `open(spec)` for a form, `openMenu(menu)` and `isBusy()`.
export function buildControl(first, host) {
  let spec = first;
  const built = (BUILDERS[spec.type] ?? buildText)(() => spec, host);
  const { node, field = node } = built;
  field.dataset.input = spec.name;
  field.dataset.type = spec.type;
  if (spec.width) field.style.width = `${spec.width / 13}em`;
  if (!["menu", "stepper"].includes(spec.type)) offerHint(field, host, () => spec.hint);
  function update(next) {
    spec = next;
    if (spec.title || node.title) node.title = spec.title || "";
    if (spec.style) node.dataset.style = spec.style;
    else delete node.dataset.style;
    if (field !== node) field.setAttribute("aria-label", spec.label || spec.title || spec.name);
    const caption = node.querySelector(":scope > .kl-caption");
    if (caption) caption.textContent = spec.label;
    built.update(spec);
  }
  update(spec);
  return { ...built, update, read: built.read ?? (() => field.value) };
}

// Keep one element for each control, so that an update takes away neither the focus nor a click.
export function syncControls(box, host, build = buildControl) {
  let held = new Map();
  return (specs = []) => {
    const hadFocus = box.contains(document.activeElement);
    const next = new Map();
    for (const spec of specs) {
      const key = `${spec.type}/${spec.name}`;
      held.get(key)?.update(spec);
      next.set(key, held.get(key) ?? build(spec, host));
    }
    for (const [key, { node }] of held) if (!next.has(key)) node.remove();
    [...next.values()].forEach(({ node }, index) => {
      if (box.children[index] !== node) box.insertBefore(node, box.children[index] ?? null);
    });
    held = next;
    if (hadFocus && !box.contains(document.activeElement))
      (box.querySelector(".kl-open-menu button") ?? box.closest(".kl"))?.focus({
        preventScroll: true,
      });
    return held;
  };
}

function offerHint(node, host, getHint) {
  for (const type of ["pointermove", "focus"]) listen(node, type, () => host.hint(getHint()));
  for (const type of ["pointerleave", "blur"]) listen(node, type, () => host.hint(""));
}

const captioned = (...parts) => make("label", {}, make("span", { class: "kl-caption" }), ...parts);

function setOptions(list, options = []) {
  if (JSON.stringify([...list.options].map((one) => one.value)) !== JSON.stringify(options))
    list.replaceChildren(...options.map((text) => make("option", { value: text, text })));
}

function buildButton(get, host) {
  const node = button("", () => {
    const { type, submits } = get();
    const field = findEditedField();
    if (type === "form") host.open(get());
    else if (field) host.use({ name: submits }, field.value);
    else host.use(get(), "");
  });
  function findEditedField() {
    const { submits } = get();
    const field = submits && node.closest(".kl")?.querySelector(`[data-input="${submits}"]`);
    return field && field.value !== field.dataset.applied ? field : null;
  }
  function showLabel() {
    const label = (findEditedField() && get().text) || get().label;
    if (node.textContent !== label) node.textContent = label;
  }
  listen(node, "kl-edited", showLabel);
  function update({ label, title, submits, disabled = false }) {
    if (submits) node.dataset.submits = submits;
    if (disabled && document.activeElement === node)
      node.closest(".kl").focus({ preventScroll: true });
    node.disabled = disabled;
    showLabel();
    if (label.length < 2 && title) node.setAttribute("aria-label", title);
  }
  return { node, update };
}

function buildNote() {
  const node = make("span", { class: "kl-note" });
  return { node, update: ({ label, text }) => node.replaceChildren(label || text || "") };
}

function buildText(get, host) {
  const field = make("input", { type: "text" });
  Object.assign(field, { spellcheck: false, autocapitalize: "off" });
  const list = make("datalist", { id: `kl-${Math.random().toString(36).slice(2)}` });
  let isEdited = false;
  const commit = () => {
    isEdited = false;
    host.use(get(), field.value);
  };
  const relabelButtons = () => {
    for (const one of field.closest(".kl")?.querySelectorAll("[data-submits]") ?? [])
      one.dispatchEvent(new Event("kl-edited"));
  };
  listen(field, "input", () => {
    isEdited = true;
    relabelButtons();
    if (get().runs || host.submit) host.change(get(), field.value);
  });
  // Leaving a field applies a setting, but only Enter runs a command.
  listen(field, "change", () => isEdited && !get().runs && commit());
  entered(field, host.submit ?? commit);
  function update({ value, options }) {
    if (!isEdited || document.activeElement !== field) field.value = value ?? "";
    field.dataset.applied = value ?? "";
    relabelButtons();
    if (options) field.setAttribute("list", list.id);
    setOptions(list, options);
  }
  return { node: captioned(field, list), field, update };
}

function buildChoice(get, host) {
  const field = make("select", { onchange: () => host.use(get(), field.value) });
  function update({ value, options }) {
    const isAhead = host.isBusy() && document.activeElement === field;
    setOptions(field, options);
    if (!isAhead) field.value = value;
  }
  return { node: captioned(field), field, update };
}

function buildToggle(get, host) {
  const read = () => (field.checked ? "true" : "");
  const onchange = () => host.use(get(), read());
  const field = make("input", { type: "checkbox", role: "switch", onchange });
  const update = ({ value }) => Object.assign(field, { checked: Boolean(value) });
  return { node: captioned(field), field, read, update };
}

function buildRange(get, host) {
  const field = make("input", { type: "range" });
  const readout = make("output");
  let isDragging = false;
  const fill = () =>
    field.style.setProperty("--share", (field.value - field.min) / (field.max - field.min || 1));
  listen(field, "input", () => {
    isDragging = true;
    fill();
    if (!get().text || host.submit || (get().runs && !get().previews))
      readout.textContent = field.value;
    host.change(get(), field.value);
  });
  const release = () => {
    if (isDragging && get().runs) host.use(get(), field.value);
    isDragging = false;
  };
  // A drag that ends where it began has no change event.
  for (const type of ["change", "pointerup", "pointercancel"]) listen(field, type, release);
  function update({ min, max, step, value, text }) {
    if (!isDragging && !(host.isBusy() && field.isConnected))
      Object.assign(field, { min, max, step, value });
    readout.textContent = text ?? field.value;
    fill();
    field.setAttribute("aria-valuetext", readout.textContent);
  }
  return { node: captioned(field, readout), field, update };
}

function buildStepper(get, host) {
  const field = make("input", { type: "text", inputmode: "numeric" });
  let isEdited = false;
  const commit = () => {
    isEdited = false;
    host.use(get(), field.value);
  };
  const buttons = [-1, 1].map((sign, index) => {
    const node = button(index ? "+" : "−", () => {
      const value = Number(field.value) + sign * get().step;
      if (!(value >= get().min && value <= get().max)) return;
      field.value = value;
      commit();
    });
    node.setAttribute("aria-label", `${index ? "Increase" : "Decrease"} ${get().label}`);
    offerHint(node, host, () => get().hints[index]);
    return node;
  });
  listen(field, "input", () => {
    isEdited = true;
    if (get().runs || host.submit) host.change(get(), field.value);
  });
  entered(field, host.submit ?? commit);
  function update({ value }) {
    const isAhead = host.isBusy() || (isEdited && document.activeElement === field);
    if (!isAhead || !field.isConnected) field.value = value;
  }
  const caption = make("span", { class: "kl-caption" });
  const node = make("span", { class: "kl-stepper" }, caption, buttons[0], field, buttons[1]);
  return { node, field, update };
}

function buildMenu(_, host) {
  const opener = button("", () => host.openMenu(menu), {
    "aria-haspopup": "dialog",
    "aria-expanded": "false",
  });
  const list = make("div", { class: "kl-controls kl-entries" });
  const menu = { opener, list };
  const sync = syncControls(list, host);
  function update({ label, fields }) {
    if (opener.textContent !== label) opener.textContent = label;
    sync(fields);
  }
  return {
    node: make("span", { class: "kl-dropdown" }, opener, list),
    field: opener,
    menu,
    update,
  };
}

const BUILDERS = {
  button: buildButton,
  form: buildButton,
  note: buildNote,
  choice: buildChoice,
  toggle: buildToggle,
  range: buildRange,
  stepper: buildStepper,
  menu: buildMenu,
};
