// The panel that describes the selected item. For an object or a key, it holds the YAML.

import { button, listen, make, put, table } from "./dom.js";
import { createYaml } from "./yaml.js";

export function createDetails(send, parts) {
  const { holder } = parts;
  const yaml = createYaml(send, () => holder.parentNode.scrollIntoView({ block: "start" }));
  const title = make("h4");
  const actions = make("div", { class: "kl-side-actions" });
  const facts = make("div");
  const command = make("p", { class: "kl-side-command" });
  const body = make("div", { class: "kl-side-body" }, facts, command, yaml.box);
  const top = make("div", { class: "kl-side-top" }, title, yaml.headline, actions);
  const side = make("aside", { class: "kl-side", "aria-label": "Selected item" });
  side.append(top, yaml.counts, body);
  const box = make("div", { class: "kl-facts-box", hidden: "" }, side);
  let item = "",
    filledWith = "",
    onClose = null,
    // Whether the kernel has been asked for the YAML, and whether it has yet to send it.
    isRequested = false,
    isAwaited = false,
    // Whether the panel has scrolled the page since the picture was last brought back.
    wasRevealed = false,
    isNew = false;

  function fill(selected) {
    title.textContent = selected?.title ?? "";
    const { description, rows = [], kubectl, event, has_yaml: hasYaml } = selected ?? {};
    put(
      facts,
      description ? make("p", { class: "kl-description", text: description }) : "",
      rows.length ? make("div", { class: "kl-columns" }, table([], rows)) : "",
    );
    command.hidden = !kubectl;
    command.replaceChildren(
      make("span", { class: "kl-muted", text: "On a real cluster, run: " }),
      make("code", { text: kubectl ?? "" }),
    );
    const jump = () => send({ command: "jump", event });
    put(
      actions,
      event ? button("Last change", jump, { "aria-label": "Last change to this item" }) : "",
      hasYaml ? button("Copy YAML", ({ target }) => yaml.copy(target)) : "",
      button("Close", dismiss),
    );
  }

  // Opening the panel may have scrolled the picture away.
  function returnToPicture() {
    wasRevealed = false;
    for (const part of [parts.headline, parts.header]) part.scrollIntoView({ block: "nearest" });
  }

  // The headline tells a control's result. A slider must not move away before it is released.
  function onControlUsed({ type, target }) {
    const isDone = type === "change" || target.closest("button[data-input]");
    if (isDone && wasRevealed) returnToPicture();
  }
  for (const type of ["change", "click"]) listen(holder, type, onControlUsed);

  function dismiss() {
    onClose();
    returnToPicture();
  }

  // The kernel finds the authors only while a page shows them.
  function request(isWanted, isPresent) {
    const isMissing = isWanted && !isPresent;
    if (isMissing ? !isAwaited : isRequested && !isWanted)
      // Sending redraws parts of the view, so it has to wait until this redraw is over.
      queueMicrotask(() => send({ command: "open", name: "yaml", open: isWanted }));
    isNew ||= isAwaited && isPresent;
    [isRequested, isAwaited] = [isWanted, isMissing];
  }

  function show({ selected, yaml: content }, isOpen, close) {
    onClose = close;
    isNew = isOpen && box.hidden;
    box.hidden = !isOpen;
    const next = JSON.stringify([selected?.kind, selected?.name]);
    if (next !== item) {
      yaml.reset();
      body.scrollTop = 0;
    }
    item = next;
    // A running cluster is redrawn every second, which must not disturb the reader.
    if (filledWith !== JSON.stringify(selected)) fill(selected);
    filledWith = JSON.stringify(selected);
    const hasYaml = isOpen && Boolean(selected.has_yaml);
    side.toggleAttribute("data-yaml", hasYaml);
    request(hasYaml, Boolean(content));
    yaml.show(hasYaml ? content : null);
  }

  // Bring a panel that has just opened into sight, and the picture too if both fit.
  function reveal(isAsked) {
    if (box.hidden || !(isNew || isAsked)) return;
    wasRevealed = true;
    for (const part of [holder, box]) part.scrollIntoView({ block: "nearest" });
  }
  return { box, show, reveal, returnToPicture };
}
