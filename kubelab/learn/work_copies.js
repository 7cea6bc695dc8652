// The copies of a student's work that the browser keeps on Binder, and the requests to work.py.

import { element } from "./element.js";

const MAX_COPIES = 5;
// Each listener adds its notebook to the set of those to save.
export const SAVE_EVENT = "kubelab-save-notebooks";
// Says why a notebook could not update the copy. The message is empty if it could.
export const PROBLEM_EVENT = "kubelab-copy-problem";

// Each widget has its own copy of this module, so they share the last save through the notebook.
const LAST_SAVE = Symbol.for("kubelab-last-save");

// If two saves overlap, Jupyter reports a conflict on disk. This makes each save of a notebook wait
// for the previous one, including those that Ctrl+S and Jupyter's autosave start.
export function queueSaves(context) {
  if (context[LAST_SAVE]) return;
  const save = context.save.bind(context);
  context[LAST_SAVE] = Promise.resolve();
  context.save = (...args) => {
    const saving = context[LAST_SAVE].then(() => save(...args));
    context[LAST_SAVE] = Promise.allSettled([saving]);
    return saving;
  };
}

// Save a notebook if it has changed.
export async function saveNotebook(context) {
  queueSaves(context);
  await context[LAST_SAVE];
  if (!context.isDisposed && context.model.dirty) await context.save();
}

export function request(model, message, buffers = []) {
  const id = Math.random().toString(36);
  return new Promise((resolve) => {
    const onReply = (reply, files) => {
      if (reply.id !== id) return;
      model.off("msg:custom", onReply);
      resolve({ ...reply, file: files?.length ? new Blob(files) : null });
    };
    model.on("msg:custom", onReply);
    model.send({ ...message, id }, undefined, buffers);
  }).catch(() => {
    throw new Error("The kernel has stopped. Start it and run this cell again.");
  });
}

// Run one operation on the browser's copies. Each launch has its own, so that a new and empty
// session never replaces the work of an earlier one.
export function useCopies(operate) {
  return new Promise((resolve, reject) => {
    const opening = indexedDB.open("kubelab-work", 1);
    opening.onupgradeneeded = () =>
      opening.result.createObjectStore("copies", { keyPath: "launch" });
    opening.onerror = () => reject(opening.error);
    opening.onsuccess = () => {
      const transaction = opening.result.transaction("copies", "readwrite");
      const operation = operate(transaction.objectStore("copies"));
      transaction.oncomplete = () => resolve(operation.result);
      transaction.onabort = () => reject(transaction.error);
      opening.result.close();
    };
  });
}

export async function listCopies() {
  const copies = await useCopies((store) => store.getAll());
  return copies.sort((a, b) => b.time - a.time);
}

export const deleteCopy = (copy) => useCopies((store) => store.delete(copy.launch));

export function describeCopy({ summary, time }) {
  const date = new Date(time).toLocaleString([], { dateStyle: "medium", timeStyle: "short" });
  return `This browser kept ${summary} (${date}).`;
}

export function download(file, name) {
  const href = URL.createObjectURL(new Blob([file], { type: "application/zip" }));
  element("a", { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
}

// Bring this launch's copy up to date. Throws an error if the copy is not complete.
export async function updateCopy(model) {
  const { launch } = model.get("whole");
  const previous = await useCopies((store) => store.get(launch));
  const reply = await request(model, { do: "save", digest: previous?.digest });
  const { file, digest, summary } = reply;
  if (file && summary) {
    await useCopies((store) => store.put({ launch, file, digest, summary, time: Date.now() }));
    // A few short visits must not push out the copy with the most work in it.
    const copies = await listCopies();
    const largest = copies.reduce((a, b) => (b.file.size > a.file.size ? b : a));
    for (const copy of copies.slice(MAX_COPIES)) if (copy !== largest) await deleteCopy(copy);
  }
  if (!reply.succeeded) throw new Error(reply.text.split("\n")[0]);
}
