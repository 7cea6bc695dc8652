// Decides which keys belong to a widget, and which to the notebook around it.

// Return whether a key runs a cell or saves the notebook.
export function isNotebookKey({ key, target, shiftKey, ctrlKey, metaKey, altKey }) {
  // In a file, Shift is often still down after a colon, and running the cell would lose the text.
  const isInFile = target.matches("textarea:not(.kt-input)");
  if (key === "Enter") return (shiftKey && !isInFile) || ctrlKey || metaKey || altKey;
  return key === "s" && (ctrlKey || metaKey);
}

// Return whether the browser itself uses a key, to edit a field or to press a button.
function isUsedByElement({ key, target, ctrlKey, metaKey }) {
  if (target.matches("button, summary, a")) return key === "Enter" || key === " ";
  // VS Code copies and pastes on behalf of its outputs, so it has to see those shortcuts.
  return target.matches("input, select, textarea") && key !== "Escape" && !ctrlKey && !metaKey;
}

// Keep the keys that a widget uses from reaching the editor. A handler claims a key by calling
// `preventDefault`. Call this after adding any other key listener to the root.
export function keepKeys(root, signal) {
  const onKey = (event) => {
    const isForNotebook = isNotebookKey(event);
    if (event.defaultPrevented || (!isForNotebook && isUsedByElement(event)))
      event.stopPropagation();
    // In JupyterLab, a stray letter must not cut or convert the cell. It looks for this attribute
    // on the way up from the focused element.
    for (let node = event.target; root.contains(node); node = node.parentNode)
      node.toggleAttribute("data-lm-suppress-shortcuts", !isForNotebook);
  };
  root.addEventListener("keydown", onKey, { signal });
}
