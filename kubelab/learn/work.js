// The buttons that save, hand in and restore a student's work, and the copy of it that the browser
// keeps on Binder. The kernel (work.py) creates and reads the zip file.

import { keepKeys } from "../views/core/web/notebook_keys.js";
import { element } from "./element.js";
import {
  deleteCopy,
  describeCopy,
  download,
  listCopies,
  PROBLEM_EVENT,
  request,
  SAVE_EVENT,
  saveNotebook,
  updateCopy,
  useCopies,
} from "./work_copies.js";

// Jupyter's server limits a WebSocket message to 10 MB.
const CHUNK_BYTES = 1_000_000;
const SLOW_REPLY_MS = 5000;
const MAX_UNFOLDED_QUESTIONS = 7;
const RESTORED_EVENT = "kubelab-work-restored";

// Save the open notebooks that have these buttons, and return a warning if anything is still unsaved.
async function saveNotebooks() {
  const contexts = new Set();
  window.dispatchEvent(new CustomEvent(SAVE_EVENT, { detail: contexts }));
  const results = await Promise.allSettled([...contexts].map(saveNotebook));
  await new Promise((resolve) => setTimeout(resolve, 100));
  const isComplete =
    contexts.size &&
    results.every(({ status }) => status === "fulfilled") &&
    !document.querySelector(".lm-TabBar-tab.jp-mod-dirty:not(.jp-mod-current)");
  return isComplete
    ? ""
    : "\nUnsaved changes are not included. Choose File > Save All, and try again.";
}

async function restore(model, file, name) {
  const { maxBytes } = model.get("whole");
  if (file.size > maxBytes)
    return { text: `${name} is too large: a work file is limited to ${maxBytes / 1e6} MB.` };
  // Otherwise, an open notebook would later be saved over its restored version.
  await saveNotebooks();
  for (let offset = 0; offset < file.size; offset += CHUNK_BYTES) {
    const chunk = await file.slice(offset, offset + CHUNK_BYTES).arrayBuffer();
    await request(model, { do: "upload", offset }, [chunk]);
  }
  const reply = await request(model, { do: "restore", name });
  // On Binder, the button may be the notice's, while the progress is in the report below it.
  window.dispatchEvent(new Event(RESTORED_EVENT));
  return reply;
}

function render({ model, el }) {
  const { isNotice, canRestore, fileName, launch } = model.get("whole");
  const lifetime = new AbortController();
  const heading = element("div", { class: "klq-report" });
  const status = element("p", { class: "klq-text", role: "status" });
  const problem = element("p", { class: "klq-alert", role: "alert" });
  const controls = element("fieldset");
  const offers = element("div");
  const review = element("div");
  const seedField = element("input", { type: "text", inputmode: "numeric", size: 8 });
  let drawn = {};

  const ask = async (content) => (await request(model, content)).text;
  const drawReview = (missed) => {
    const buttons = missed.map(([question, title]) =>
      button(title, () => ask({ do: "retry", question })),
    );
    const summary = element("summary", {}, `Questions to try again (${missed.length})`);
    const open = review.firstChild?.open || missed.length <= MAX_UNFOLDED_QUESTIONS;
    const details = element("details", {}, summary, ...buttons);
    details.open = open;
    review.replaceChildren(missed.length ? details : "");
  };
  const drawHeading = ({ text, html, seed, missed = [] }) => {
    // A refresh must not replace what the student is typing, or the button that has the focus.
    if (seed !== drawn.seed) seedField.value = seed;
    if (String(missed) !== String(drawn.missed)) drawReview(missed);
    drawn = { seed, missed };
    // The kernel has escaped everything that it puts into a progress report.
    if (html) heading.innerHTML = html;
    else {
      const [first, ...rest] = text.split("\n");
      const lines = [element("b", {}, first), ["", ...rest].join("\n")];
      heading.replaceChildren(element("p", { class: "klq-text" }, ...lines));
    }
  };
  // A report is usually drawn before the task is solved, so it is updated when it comes into sight.
  const refresh = () =>
    request(model, { do: "refresh" }).then(
      ({ state }) => state && drawHeading(state),
      console.warn,
    );
  const sight = new IntersectionObserver((seen) => seen.at(-1).isIntersecting && refresh());
  if (model.get("whole").html) {
    sight.observe(heading);
    el.addEventListener("pointerenter", refresh, { signal: lifetime.signal });
    window.addEventListener(RESTORED_EVENT, refresh, { signal: lifetime.signal });
  }

  // Binder may have ended the session already, in which case the browser's copy is all that is left.
  const offerOwnCopy = async (reason) => {
    const copy = await useCopies((store) => store.get(launch)).catch(() => null);
    if (!controls.disabled) return;
    status.textContent = `${reason} `;
    const onclick = () => download(copy.file, fileName);
    if (copy) status.append(element("button", { onclick }, "Download this browser's copy"));
  };
  const perform = async (action) => {
    controls.disabled = true;
    status.textContent = "Working…";
    const timer = setTimeout(offerOwnCopy, SLOW_REPLY_MS, "Waiting for the kernel…");
    try {
      status.textContent = await action();
      refresh();
    } catch (error) {
      await offerOwnCopy(`That did not work. ${error.message}`);
    }
    clearTimeout(timer);
    controls.disabled = false;
    drawOffers();
  };
  const button = (label, action, style = "") =>
    element("button", { class: style, onclick: () => perform(action) }, label);

  const save = async (name = fileName, isHandIn = false) => {
    const warning = await saveNotebooks();
    const reply = await request(model, { do: "save", name, isHandIn });
    if (reply.file) download(reply.file, name);
    const next = isHandIn && reply.file ? " Now send that file to your teacher." : "";
    return reply.text + next + warning;
  };
  // `kubelab grade` takes the student's name from the name of the file.
  const student = element("input", { type: "text", required: true, autocomplete: "name" });
  const handIn = element(
    "form",
    { hidden: true },
    element("label", {}, "Your name, as on your teacher's list", student),
    element("button", { class: "klq-main" }, "Download the hand-in"),
  );
  handIn.addEventListener("submit", (event) => {
    event.preventDefault();
    const name = student.value.replace(/[\s\\/:*?"<>|]+/g, " ").replace(/^[ .]+| +$/g, "");
    if (!name) return student.select();
    handIn.hidden = true;
    perform(() => save(`${name}.zip`, true));
  });
  const seedForm = element(
    "form",
    {},
    element("label", {}, "Your seed, if your teacher gave you one", seedField),
    element("button", {}, "Use this seed"),
  );
  seedForm.addEventListener("submit", (event) => {
    event.preventDefault();
    perform(() => ask({ do: "seed", text: seedField.value }));
  });
  const askForName = () => {
    handIn.hidden = false;
    student.focus();
  };
  const restoreCopy = async (copy) => {
    const reply = await restore(model, copy.file, "this browser's copy");
    // The old copy goes only when this launch's copy contains everything in it.
    if (reply.succeeded) await updateCopy(model).then(() => deleteCopy(copy), console.warn);
    return reply.text;
  };
  const discardCopy = async (copy) => {
    if (confirm(`Delete the copy with ${copy.summary}?`)) await deleteCopy(copy);
    return "";
  };
  const renderOffer = (copy) =>
    element(
      "p",
      {},
      `${describeCopy(copy)} `,
      button("Restore this copy", () => restoreCopy(copy), "klq-main"),
      button("Delete", () => discardCopy(copy)),
    );
  const drawOffers = async () => {
    const copies = isNotice ? await listCopies().catch(() => []) : [];
    offers.replaceChildren(...copies.filter((copy) => copy.launch !== launch).map(renderOffer));
  };

  const picker = element("input", { type: "file", accept: ".zip", hidden: true });
  picker.addEventListener("change", async () => {
    const [file] = picker.files;
    if (file) await perform(async () => (await restore(model, file, file.name)).text);
    picker.value = "";
  });
  controls.append(
    review,
    "seed" in model.get("whole") ? seedForm : "",
    button("Save my work", save, "klq-main"),
    element("button", { onclick: askForName }, "Hand in…"),
    canRestore ? element("button", { onclick: () => picker.click() }, "Restore my work…") : "",
    picker,
    handIn,
    offers,
  );
  drawHeading(model.get("whole"));
  el.append(
    element("div", { class: "klq", "data-work": true }, heading, controls, status, problem),
  );
  keepKeys(el.lastChild);

  const context = model.widget_manager?.context;
  const { signal } = lifetime;
  if (context)
    window.addEventListener(SAVE_EVENT, (event) => event.detail.add(context), { signal });
  const onProblem = ({ detail }) => {
    if (detail.context === context) problem.replaceChildren(detail.message);
  };
  if (isNotice) window.addEventListener(PROBLEM_EVENT, onProblem, { signal });
  drawOffers();
  return () => {
    sight.disconnect();
    lifetime.abort();
  };
}

export default { render };
