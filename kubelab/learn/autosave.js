// Update the browser's copy after the student does something. Polling would keep an idle session alive.

import { PROBLEM_EVENT, SAVE_EVENT, updateCopy } from "./work_copies.js";

const COPY_DELAY_MS = 5000;
const START_EVENT = "kubelab-start-autosave";

function initialize({ model }) {
  const context = model.widget_manager?.context;
  const lifetime = new AbortController();
  const { signal } = lifetime;
  let timer = null;
  let isStale = false;

  const showProblem = (message) =>
    window.dispatchEvent(new CustomEvent(PROBLEM_EVENT, { detail: { context, message } }));
  const update = async () => {
    if (signal.aborted || context?.isDisposed) return lifetime.abort();
    timer = null;
    if (!isStale && !context?.model.dirty) return;
    isStale = false;
    // The copy is made from the files, and Jupyter saves a notebook only every two minutes.
    if (context?.model.dirty) await context.save().catch(console.warn);
    updateCopy(model).then(
      () => showProblem(""),
      (error) => showProblem(`This browser could not update its copy completely. ${error.message}`),
    );
  };
  const schedule = () => {
    if (timer === null) timer = setTimeout(update, COPY_DELAY_MS);
  };
  const markStale = () => {
    isStale = true;
    schedule();
  };
  const onInput = (event) => {
    if (event.type !== "click" && event.key !== "Enter") return;
    // After input in a notebook, only the kernel of the one that has changed makes a copy.
    if (context && event.target.closest?.(".jp-NotebookPanel")) schedule();
    else markStale();
  };
  // A restarted kernel takes over from its predecessor, whose widgets stay in the page.
  const onStart = ({ detail }) => {
    if (detail.context === context) lifetime.abort();
  };

  window.dispatchEvent(new CustomEvent(START_EVENT, { detail: { context } }));
  window.addEventListener(START_EVENT, onStart, { signal });
  for (const type of ["click", "keyup"])
    document.addEventListener(type, onInput, { capture: true, signal });
  if (context) {
    window.addEventListener(SAVE_EVENT, (event) => event.detail.add(context), { signal });
    context.fileChanged.connect(markStale);
    signal.addEventListener("abort", () => context.fileChanged.disconnect(markStale));
  }
  markStale();
  return () => lifetime.abort();
}

export default { initialize };
