// Decides which keys belong to a widget, and which to the notebook around it.

// Each widget has its own copy of this module, which a listener of its own would keep in memory.
const SHARED_LISTENER = Symbol.for("kubelab-suppress-shortcuts");

// Return whether a key runs a cell or saves the notebook.
export function isNotebookKey({ key, target, shiftKey, ctrlKey, metaKey, altKey }) {
  // A file's editor saves with these keys, and Shift is often still down after a colon. Running the
  // cell would lose the text.
  const isInFile = target.matches("textarea:not(.kt-input)");
  if (key === "Enter") return !isInFile && (shiftKey || ctrlKey || metaKey || altKey);
  return key === "s" && (ctrlKey || metaKey) && (!isInFile || target.readOnly);
}

// Return whether the browser itself uses a key, to edit a field or to press a button.
function isUsedByElement({ key, target, ctrlKey, metaKey }) {
  if (target.matches("button, summary, a")) return key === "Enter" || key === " ";
  // VS Code copies and pastes on behalf of its outputs, so it has to see those shortcuts.
  return target.matches("input, select, textarea") && key !== "Escape" && !ctrlKey && !metaKey;
}

// A stray letter must not cut or convert the cell. Jupyter looks for this attribute on the way up
// from the focused element.
function suppressShortcuts(event) {
  for (let node = event.target; node?.closest?.("[data-keeps-keys]"); node = node.parentNode)
    node.toggleAttribute("data-lm-suppress-shortcuts", !isNotebookKey(event));
}

// Keep the keys that a widget uses from reaching the editor. A handler claims a key by calling
// `preventDefault`. Call this after adding any other key listener to the root.
export function keepKeys(root, signal) {
  const onKey = (event) => {
    if (event.defaultPrevented || (!isNotebookKey(event) && isUsedByElement(event)))
      event.stopPropagation();
  };
  root.addEventListener("keydown", onKey, { signal });
  root.toggleAttribute("data-keeps-keys", true);
  // Notebook 7 acts on a key before it reaches the widget, and only the window comes earlier.
  window[SHARED_LISTENER] ??= suppressShortcuts;
  window.addEventListener("keydown", window[SHARED_LISTENER], true);
}
