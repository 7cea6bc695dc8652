// What the lessons' pages know without Python: the reader's predictions, and which tasks are solved.
// It has the format of a progress file, and joins the rest of the work once Python runs.
import { element, load, save } from "./dom.mjs";

// Several sites can share one origin, as on GitHub Pages.
export const LAUNCH = `kubelab lessons ${new URL("./", import.meta.url).pathname}`;
// The entries that the storage has refused.
let unsavedEntries = {};
const storageProblems = new Map();
const storageWarning = element("p", { className: "storage-warning", role: "alert" });

export const readEntries = () => ({ ...load(LAUNCH, {}).entries, ...unsavedEntries });
export const hasUnsavedWork = () => storageProblems.has("work");

// Say why `what` is not being kept. Without a reason, take that back.
export function reportStorage(what, reason) {
  if ((storageProblems.get(what) ?? "") === reason) return;
  if (reason) storageProblems.set(what, reason);
  else storageProblems.delete(what);
  const [first] = storageProblems.values();
  if (!first) return storageWarning.remove();
  const onclick = () => storageWarning.remove();
  storageWarning.replaceChildren(
    `Your latest work is not being kept, because ${first}. `,
    element("a", { href: "#your-work" }, "Save it as a file"),
    " before you leave this page. ",
    element("button", { className: "button", onclick }, "Close"),
  );
  document.body.append(storageWarning);
}

export const describeStorageError = (error) =>
  `this browser's storage is ${error?.name === "QuotaExceededError" ? "full" : "blocked"}`;

export function updateEntry(name, fields) {
  unsavedEntries[name] = { ...readEntries()[name], ...fields };
  const onError = (error) => reportStorage("answers", describeStorageError(error));
  if (!save(LAUNCH, { version: 1, entries: readEntries() }, onError)) return;
  unsavedEntries = {};
  reportStorage("answers", "");
}

// As in a notebook, the first prediction stays when the reader answers again.
export function recordAnswer(name, key, right) {
  updateEntry(name, { key, right, first: readEntries()[name]?.first ?? { key, right } });
}
