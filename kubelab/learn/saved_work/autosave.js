// Update the browser's copy after the student does something. Polling would keep an idle session alive.

import { element } from "../predictions/element.js";
import {
  connectToWork,
  describeCopy,
  download,
  listenToJupyter,
  PROBLEM_EVENT,
  queueSaves,
  saveDocument,
  updateCopy,
  useCopies,
  watchWork,
} from "./work_copies.js";

const COPY_DELAY_MS = 5000;
const SLOW_COPY_MS = 20_000;
const START_EVENT = "kubelab-start-autosave";
const COPY_MAY_LAG =
  "This browser's copy may lack your latest changes. Before you leave, choose File > Save All, and then Save my work.";

// Once the server is gone, Jupyter keeps opening dialogs that block the page, so offer the copy in them.
async function offerCopyInDialog(model, context) {
  const body = document.querySelector(".jp-Dialog-body");
  if (!body) return;
  const { baseUrl } = context.sessionContext.sessionManager.serverSettings;
  const response = await fetch(`${baseUrl}api`, { cache: "no-store" }).catch(() => null);
  if (response?.ok) return;
  const { launch, fileName } = model.get("whole");
  const copy = await useCopies((store) => store.get(launch));
  // Every open notebook gets here.
  if (!copy || body.parentNode.querySelector("[data-work-copy]")) return;
  const onclick = () => download(copy.file, fileName);
  body.after(
    element(
      "div",
      { "data-work-copy": true, role: "alert" },
      element("p", {}, `Binder may have ended this session. ${describeCopy(copy)}`),
      element("button", { class: "jp-mod-styled jp-mod-accept", onclick }, "Download my work"),
    ),
  );
}

function initialize({ model, connected }) {
  const context = model.widget_manager?.context;
  // A widget has no public way to reach Jupyter's file service.
  const anyFileChanged = context?._manager?.contents?.fileChanged;
  const lifetime = new AbortController();
  const { signal } = lifetime;
  const { request } = connectToWork(model, { signal, onInterrupted: () => markStale() });
  let timer = null;
  let isStale = false;

  const showProblem = (message) =>
    window.dispatchEvent(new CustomEvent(PROBLEM_EVENT, { detail: { context, message } }));
  const update = async () => {
    await connected;
    if (signal.aborted || context?.isDisposed) return lifetime.abort();
    timer = null;
    if (!isStale && !context?.model.dirty) return;
    isStale = false;
    let warning = anyFileChanged ? "" : COPY_MAY_LAG;
    // The copy is made from the files, and Jupyter saves a notebook only every two minutes.
    try {
      if (context) await saveDocument(context);
    } catch {
      warning = COPY_MAY_LAG;
    }
    // The kernel may be busy, or this widget may have no way to hear it or to see that it is gone.
    const silence = setTimeout(() => signal.aborted || showProblem(COPY_MAY_LAG), SLOW_COPY_MS);
    try {
      await updateCopy(model, request);
    } catch (error) {
      warning = `This notebook could not update the browser's copy completely. ${error.message}`;
    }
    clearTimeout(silence);
    showProblem(warning);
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
  // Jupyter's own editor can save a task's file with a shortcut, or with no input at all.
  const onFileChanged = (_, { newValue }) => {
    if (newValue?.type !== "notebook") markStale();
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
    queueSaves(context);
    const dialogs = new MutationObserver(() =>
      offerCopyInDialog(model, context).catch(console.warn),
    );
    dialogs.observe(document.body, { childList: true });
    signal.addEventListener("abort", () => dialogs.disconnect());
    listenToJupyter(context.fileChanged, markStale, signal);
    listenToJupyter(anyFileChanged, onFileChanged, signal);
  }
  watchWork(context, (source) => source === context && markStale(), signal);
  markStale();
  return () => lifetime.abort();
}

export default { initialize };
