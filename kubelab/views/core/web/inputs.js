// The row of inputs that a view declares.

import { button, entered, make } from "./dom.js";

// The view's inputs. Existing elements are reused, so that an update does not interrupt a drag.
export function inputs(send) {
  const row = make("div", {
    class: "kl-row-of kl-inputs",
    role: "group",
    "aria-label": "View options",
    hidden: "",
  });
  let shape = "";
  const held = {};
  const use = (name, value) => send({ command: "use", name, value: String(value) });
  function one(spec) {
    const label = make("label", {}, `${spec.label} `);
    if (spec.type === "button")
      return button(spec.label, () => use(spec.name, ""), { "data-input": spec.name });
    let field;
    if (spec.type === "choice") {
      field = make(
        "select",
        { onchange: (e) => use(spec.name, e.target.value) },
        ...spec.options.map((text) => make("option", { value: text, text })),
      );
    } else if (spec.type === "range") {
      field = make("input", {
        type: "range",
        min: spec.min,
        max: spec.max,
        step: spec.step ?? 1,
        onchange: (e) => use(spec.name, e.target.value),
      });
    } else {
      // Leaving the field after pressing Enter must not send the change again.
      let last = null;
      const tell = () => {
        if (field.value !== last) use(spec.name, (last = field.value));
      };
      field = make("input", {
        type: "text",
        onchange: tell,
        onfocus: () => {
          last = null;
        },
      });
      entered(field, tell);
    }
    if (spec.width) field.style.width = `${spec.width}px`;
    field.dataset.input = spec.name;
    field.setAttribute("aria-label", spec.label);
    label.append(field);
    if (spec.type === "range") label.append(make("output", {}));
    held[spec.name] = { field, out: label.querySelector("output") };
    return label;
  }
  function show(specs) {
    row.hidden = !specs?.length;
    const now = JSON.stringify((specs ?? []).map(({ value, text, ...rest }) => rest));
    if (now !== shape) row.replaceChildren(...(specs ?? []).map(one));
    shape = now;
    for (const spec of specs ?? []) {
      const kept = held[spec.name];
      if (!kept || spec.type === "button") continue;
      if (document.activeElement !== kept.field || spec.type === "choice")
        kept.field.value = spec.value;
      if (kept.out) kept.out.textContent = ` ${spec.text ?? spec.value}`;
    }
  }
  return { row, show };
}
