// The buttons that save, hand in and restore a student's work, and the copy of it that the browser
// keeps on Binder. The kernel (work.py) creates and reads the zip file.

import { KERNEL_LOST } from "../../views/core/web/kernel.js";
import { keepKeys } from "../../views/core/web/notebook_keys.js";
import { element } from "../predictions/element.js";
import { reloadDocuments, saveDocuments } from "./open_documents.js";
import {
  connectToWork,
  deleteCopy,
  describeCopy,
  download,
  isOfThisSite,
  listCopiesAndAnswers,
  PROBLEM_EVENT,
  readFile,
  readPageAnswers,
  updateCopy,
  useCopies,
  watchWork,
} from "./work_copies.js";

// Jupyter's server limits a WebSocket message to 10 MB.
const CHUNK_BYTES = 1_000_000;
const SLOW_REPLY_MS = 5000;
const MAX_UNFOLDED_QUESTIONS = 7;
const MAX_UNFOLDED_COPIES = 5;
// One set of buttons has finished an action, which may have changed what another report shows.
export const ACTION_EVENT = "kubelab-work-action";
const OUT_OF_DATE = "This report may be out of date";

// A lesson's page passes `prepareRestore`, which starts Python and then calls its argument.
// `afterRestore` can follow much later, because the student may first have to answer a question.
export function render({
  model,
  el,
  jupyterModel,
  prepareRestore = (restore) => restore(),
  afterRestore,
}) {
  const { isNotice, isPage, fileName, launch } = model.get("whole");
  const isReport = "html" in model.get("whole");
  const host = isPage ? "Python" : "the kernel";
  const context = model.widget_manager?.context;
  const lifetime = new AbortController();
  const { signal } = lifetime;
  const warning = element("p", { class: "klq-alert", "data-stale": true, "aria-live": "polite" });
  const heading = element("div", { class: "klq-report" });
  const status = element("p", { class: "klq-text", role: "status" });
  const problem = element("p", { class: "klq-alert", role: "alert" });
  const controls = element("fieldset");
  const offers = element("div", { class: "klq-offers" });
  const review = element("div");
  const unrestored = element("div", { "aria-live": "polite" });
  const omitted = element("div", { class: "klq-omitted" });
  const added = new Map();
  const question = element("div", { "aria-live": "polite" });
  const seedField = element("input", { type: "text", inputmode: "numeric", size: 8 });
  let drawn = {};
  let isInSight = false;

  const onLost = () => {
    if (isReport) warning.textContent = `${OUT_OF_DATE}. ${KERNEL_LOST}`;
  };
  const onInterrupted = () => refreshInSight();
  const { kernel, request } = connectToWork(model, { signal, onLost, onInterrupted });
  const ask = async (content) => (await request(content)).text;
  const drawReview = (missed) => {
    const retry = async (question) => {
      await perform(() => ask({ do: "retry", question }));
      // The question opens below the message, which a long list pushes out of the window.
      status.scrollIntoView({ block: "start" });
    };
    const buttons = missed.map(([question, title]) =>
      element("button", { onclick: () => retry(question) }, title),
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
    if (html !== undefined) heading.innerHTML = html;
    else {
      const [first, ...rest] = text.split("\n");
      const lines = [element("b", {}, first), ["", ...rest].join("\n")];
      heading.replaceChildren(element("p", { class: "klq-text" }, ...lines));
    }
  };
  const onSlowRefresh = () => {
    warning.textContent = `${OUT_OF_DATE}, because ${host} has not answered yet.`;
  };
  const refresh = async () => {
    const timer = setTimeout(onSlowRefresh, SLOW_REPLY_MS);
    // `onLost` and `onInterrupted` handle the two ways in which this can fail.
    const reply = await request({ do: "refresh" }).catch(() => null);
    clearTimeout(timer);
    if (!reply) return;
    if (reply.state) drawHeading(reply.state);
    warning.textContent = reply.state ? "" : `${OUT_OF_DATE}. ${reply.text}`;
  };
  // A report is updated when it comes into sight, and for as long as it stays there.
  const refreshInSight = () => isInSight && refresh();
  const sight = new IntersectionObserver((seen) => {
    isInSight = seen.at(-1).isIntersecting;
    refreshInSight();
  });
  if (isReport) {
    sight.observe(el);
    el.addEventListener("pointerenter", refresh, { signal });
    window.addEventListener(ACTION_EVENT, refresh, { signal });
    window.addEventListener("focus", refreshInSight, { signal });
    watchWork(context, refreshInSight, signal);
  }

  // Binder may have ended the session already, in which case the browser's copy is all that is left.
  const offerOwnCopy = async (reason) => {
    const copy = await useCopies((store) => store.get(launch)).catch(() => null);
    if (!controls.disabled) return;
    status.textContent = copy ? `${reason}\n${describeCopy(copy)} ` : reason;
    const onclick = () => download(copy.file, fileName);
    if (copy) status.append(element("button", { onclick }, "Download this browser's copy"));
    status.scrollIntoView({ block: "nearest" });
  };
  const perform = async (action) => {
    controls.disabled = true;
    question.replaceChildren();
    status.textContent = "Working…";
    const timer = setTimeout(offerOwnCopy, SLOW_REPLY_MS, `Waiting for ${host}…`);
    try {
      status.textContent = await action();
      window.dispatchEvent(new Event(ACTION_EVENT));
    } catch (error) {
      // The advice moves next to the buttons.
      if (isReport && kernel.isLost) warning.textContent = `${OUT_OF_DATE}.`;
      await offerOwnCopy(`That did not work. ${error.message}`);
    }
    clearTimeout(timer);
    controls.disabled = false;
    drawOffers();
  };
  // Report a lost kernel before the student has entered a name or chosen a file.
  const requireKernel = (prompt) => () =>
    kernel.isLost ? perform(() => Promise.reject(new Error(KERNEL_LOST))) : prompt();
  const button = (label, action, style = "") =>
    element("button", { class: style, onclick: () => perform(action) }, label);

  const renderOmitted = ([name, reason]) => {
    const box = element("input", { type: "checkbox", checked: added.has(name) });
    box.addEventListener("change", () =>
      box.checked ? added.set(name, reason) : added.delete(name),
    );
    return element("label", {}, box, `${name} (${reason})`);
  };
  // The kernel no longer lists what has been added, but it must be possible to take that back.
  const drawOmitted = (rows) => {
    if (!rows) return;
    const all = [...new Map([...added, ...rows])].sort();
    const list = element("div", {}, ...all.map(renderOmitted));
    omitted.replaceChildren(...(all.length ? ["Not included unless you select it:", list] : []));
  };
  const save = async (name = fileName, isHandIn = false) => {
    const unsaved = isPage ? "" : await saveDocuments(jupyterModel);
    const reply = await request({ do: "save", name, isHandIn, added: [...added.keys()] });
    drawOmitted(reply.omitted);
    if (reply.file) download(reply.file, name);
    const next = isHandIn && reply.file ? " Now send that file to your teacher." : "";
    return reply.text + next + unsaved;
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
    unrestored.replaceChildren();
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
  const renderUnrestored = ([notebook, text]) => {
    const send = (fields) => request({ do: "restore", notebook, ...fields });
    const restoreIt = () => restoreOrAsk(send);
    return element("p", {}, `${text} `, button("It is mine: restore it", restoreIt));
  };
  const drawPreview = async () => {
    // A new notebook counts as work only once its cells are on disk.
    if (!isPage) await saveDocuments(jupyterModel);
    const reply = await request({ do: "unrestored", added: [...added.keys()] }).catch(() => ({}));
    drawOmitted(reply.omitted);
    unrestored.replaceChildren(
      reply.included ? element("p", { class: "klq-alert klq-text" }, reply.included) : "",
      ...(reply.unrestored ?? []).map(renderUnrestored),
    );
  };
  const askForName = () => {
    handIn.hidden = false;
    student.focus();
    drawPreview();
  };
  // If the work may be another person's, the kernel changes nothing and replies with a question.
  const restoreOrAsk = async (send, onRestored, isConfirmed = false) => {
    const reply = await send({ isConfirmed });
    if (reply.question) {
      question.replaceChildren(
        element("p", { class: "klq-alert klq-text" }, reply.question.text),
        button("Yes, both are mine", () => restoreOrAsk(send, onRestored, true)),
        button("No, change nothing", () => reply.question.advice),
      );
      question.scrollIntoView({ block: "nearest" });
      return "";
    }
    // Otherwise, an open notebook would later be saved over its restored version.
    const advice = await reloadDocuments(jupyterModel, reply.replaced ?? []);
    if (reply.succeeded) await onRestored?.();
    afterRestore?.();
    if (!handIn.hidden) await drawPreview();
    return reply.text + advice;
  };
  const restore = (file, content, onRestored) => {
    const { maxBytes } = model.get("whole");
    if (file.size > maxBytes)
      return `${content.name} is too large: a work file is limited to ${maxBytes / 1e6} MB.`;
    const send = async (fields) => {
      // The kernel keeps a file that has been edited, but it sees only the edits that are saved.
      await saveDocuments(jupyterModel);
      for (let offset = 0; offset < file.size; offset += CHUNK_BYTES) {
        const chunk = await file.slice(offset, offset + CHUNK_BYTES).arrayBuffer();
        await request({ do: "upload", offset }, [chunk]);
      }
      return request({ do: "restore", ...content, ...fields });
    };
    return restoreOrAsk(send, onRestored);
  };
  const restoreCopy = (copy) => {
    const name = "this browser's copy";
    if (!copy.isPage) {
      // The old copy goes only when this launch's copy contains everything in it.
      const replace = () => updateCopy(model, request).then(() => deleteCopy(copy), console.warn);
      return restore(readFile(copy), { name }, replace);
    }
    const entries = Object.fromEntries(readPageAnswers(copy.launch));
    const progress = JSON.stringify({ version: 1, entries });
    if (!copy.file) return ask({ do: "answers", progress });
    return restore(readFile(copy), { name, progress });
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
      copy.isPage ? "" : button("Delete", () => discardCopy(copy)),
    );
  const drawOffers = async () => {
    const copies = isPage ? [] : await listCopiesAndAnswers().catch(() => []);
    // On the website, the lessons' pages keep a copy too, which they continue to use.
    const isOffered = (copy) =>
      isNotice ? copy.launch !== launch : isReport && isOfThisSite(copy);
    const recent = copies.filter(isOffered).map(renderOffer);
    const older = recent.splice(MAX_UNFOLDED_COPIES);
    const summary = element("summary", {}, `Older copies (${older.length})`);
    offers.replaceChildren(
      ...recent,
      older.length ? element("details", {}, summary, ...older) : "",
    );
  };

  const picker = element("input", { type: "file", accept: ".zip,.ipynb", hidden: true });
  picker.addEventListener("change", () => {
    const [file] = picker.files;
    if (file) prepareRestore(() => perform(() => restore(file, { name: file.name })));
    picker.value = "";
  });
  const chooseFile = requireKernel(() => picker.click());
  controls.append(
    review,
    "seed" in model.get("whole") ? seedForm : "",
    button("Save my work", save, "klq-main klq-save"),
    element("button", { class: "klq-save", onclick: requireKernel(askForName) }, "Hand in…"),
    element("button", { class: "klq-restore", onclick: chooseFile }, "Restore my work…"),
    picker,
    unrestored,
    question,
    omitted,
    handIn,
    offers,
  );
  drawHeading(model.get("whole"));
  const attributes = { class: "klq", "data-work": isNotice ? "notice" : "report" };
  el.append(element("div", attributes, warning, heading, controls, status, problem));
  keepKeys(el.lastChild);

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
