// A small form. It floats above the picture, next to whatever opened it.

import { button, listen, make } from "./dom.js";
import { buildControl } from "./fields.js";
import { isNotebookKey } from "./notebook_keys.js";
import { findVisible, placeBox } from "./popover.js";

export function createForm() {
  const box = make("div", { class: "kl-popover kl-controls kl-form", role: "dialog", hidden: "" });
  let opener = null,
    cancel = null;
  function close() {
    const hadFocus = box.contains(document.activeElement);
    box.hidden = true;
    box.replaceChildren();
    delete box.dataset.form;
    if (hadFocus) (findVisible(opener) ?? box.closest(".kl")).focus({ preventScroll: true });
  }
  function open(spec, { onSubmit, onChange, onCancel }) {
    const read = () =>
      Object.fromEntries(fields.map((field, at) => [spec.fields[at].name, field.read()]));
    const submit = () => onSubmit(read());
    // Removing an edited field reports one more change, after the form has closed.
    const change = () => box.hidden || onChange?.(read());
    const host = { submit, use: change, change, hint() {}, isBusy: () => false };
    const fields = spec.fields.map((field) => buildControl(field, host));
    const title = (spec.label.length < 2 && spec.title) || spec.label.replace(/^\+ |…$/g, "");
    cancel = () => {
      close();
      onCancel?.();
    };
    opener = document.activeElement;
    box.replaceChildren(
      make("b", { text: title }),
      ...fields.map((field) => field.node),
      make(
        "span",
        { class: "kl-form-buttons" },
        button("Cancel", cancel),
        button(spec.text ?? "Apply", submit, { "data-style": "primary", "data-submit": "" }),
      ),
    );
    Object.assign(box, { hidden: false, ariaLabel: title });
    box.dataset.form = spec.name;
    const root = box.closest(".kl");
    const anchor = root !== opener && root.contains(opener) && findVisible(opener);
    placeBox(box, (anchor || root.querySelector(".kl-sentence")).getBoundingClientRect());
    const first = box.querySelector("input, select, button");
    first.select?.();
    first.focus({ preventScroll: true });
  }
  listen(box, "keydown", (event) => {
    if (!isNotebookKey(event)) event.stopPropagation();
    if (event.key === "Escape") cancel();
  });
  return { box, open, close };
}
