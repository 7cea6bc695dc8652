// A small form. It takes the place of the rows under the picture, so that it covers nothing.

import { button, listen, make } from "./dom.js";
import { buildControl } from "./fields.js";
import { isNotebookKey } from "./notebook_keys.js";

export function createForm() {
  const box = make("div", { class: "kl-controls kl-form", role: "group", hidden: "" });
  let opener = null,
    cancel = null;
  function close() {
    const hadFocus = box.contains(document.activeElement);
    box.hidden = true;
    box.replaceChildren();
    delete box.dataset.form;
    if (hadFocus)
      (opener?.isConnected ? opener : box.closest(".kl")).focus({ preventScroll: true });
  }
  function open(spec, { onSubmit, onChange, onCancel }) {
    const read = () =>
      Object.fromEntries(fields.map((field, at) => [spec.fields[at].name, field.read()]));
    const submit = () => onSubmit(read());
    const change = () => onChange?.(read());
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
        button(spec.text ?? "Apply", submit, { "data-style": "main", "data-submit": "" }),
        button("×", cancel, { "aria-label": "Cancel", title: "Cancel" }),
      ),
    );
    Object.assign(box, { hidden: false, ariaLabel: title });
    box.dataset.form = spec.name;
    const first = box.querySelector("input, select, textarea, button");
    if (first.type === "textarea") first.setSelectionRange(0, 0);
    else first.select?.();
    first.focus({ preventScroll: true });
    box.scrollIntoView({ block: "nearest" });
  }
  listen(box, "keydown", (event) => {
    if (!isNotebookKey(event)) event.stopPropagation();
    if (event.key === "Escape") cancel();
  });
  return { box, open, close };
}
