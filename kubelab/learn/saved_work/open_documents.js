// Save and reload the notebooks and files that are open in the same JupyterLab page as a widget.

import { saveDocument } from "./work_copies.js";

// Return the page's tabs, or none if they are out of reach. A lesson that has not been run has no
// widget that could announce it, so this goes up to the panel that holds the tabs.
async function listTabs(jupyterModel) {
  const tabs = [];
  for (const view of await Promise.all(Object.values(jupyterModel?.views ?? {}))) {
    let panel = view.luminoWidget;
    while (panel && !panel.context) panel = panel.parent;
    tabs.push(...Array.from(panel?.parent?.children?.() ?? []));
  }
  return tabs;
}

// Return the contexts of the open documents.
async function listDocuments(jupyterModel) {
  const owners = [jupyterModel?.widget_manager, ...(await listTabs(jupyterModel))];
  const contexts = new Set(owners.map((owner) => owner?.context));
  return [...contexts].filter((context) => context?.isReady && !context.isDisposed);
}

// Save the open documents, and return a warning if anything is still unsaved.
export async function saveDocuments(jupyterModel) {
  const contexts = await listDocuments(jupyterModel);
  const results = await Promise.allSettled(contexts.map(saveDocument));
  await new Promise((resolve) => setTimeout(resolve, 100));
  const isComplete =
    contexts.length &&
    results.every(({ status }) => status === "fulfilled") &&
    !document.querySelector(".lm-TabBar-tab.jp-mod-dirty:not(.jp-mod-current)");
  return isComplete
    ? ""
    : "\nUnsaved changes are not included. Choose File > Save All, and try again.";
}

// Reload the documents with these paths in the course folder, unless they have unsaved changes.
// Return a warning if there is no way to tell which of them are open.
export async function reloadDocuments(jupyterModel, names) {
  const isNamed = ({ localPath }) => names.some((name) => `/${localPath}`.endsWith(`/${name}`));
  const contexts = (await listDocuments(jupyterModel)).filter(isNamed);
  const unchanged = contexts.filter((context) => !context.model.dirty);
  await Promise.allSettled(unchanged.map((context) => context.revert()));
  return names.length && !(await listTabs(jupyterModel)).length
    ? "\nIf a restored file is open, close it without saving and open it again."
    : "";
}
