// A figure: a recording, which a live cluster replaces at the reader's step.
import { recorded } from "../../kubelab/views/core/web/player.js";
import { render } from "../../kubelab/views/core/web/view.js";
import { readEntries, recordAnswer } from "./answers.mjs";
import { element } from "./dom.mjs";
import { LiveOffer, passAnswers } from "./offer.mjs";

// How long the first picture of a story stays before it plays.
const OPENING_MS = 1200;
// The parts of a picture that only a live cluster responds to.
const LIVE_PIECES = "g[data-name], g[data-kind=control]";
// Where the reader is in each figure and in the task. It is kept for a reload or a return.
export const places = history.state ?? {};

export function keepPlace(name, place) {
  if (JSON.stringify(places[name]) === JSON.stringify(place)) return;
  places[name] = place;
  try {
    history.replaceState(places, "");
  } catch {
    /* Safari limits how often this may be called. */
  }
}

export const opensElsewhere = (event) => event.ctrlKey || event.metaKey || event.shiftKey;

// Show a model in the place of an element's contents, and return the function that closes it.
export function mountView(model, el) {
  const lifetime = new AbortController();
  el.replaceChildren();
  const close = render({ model, el, signal: lifetime.signal });
  return () => {
    lifetime.abort();
    close();
  };
}

export class Figure {
  constructor(player) {
    this.player = player;
    this.el = player.querySelector(".view");
    this.link = player.querySelector("figcaption a");
    this.keepsAnswers = document.body.matches(".lesson");
    // A story begins after its question.
    this.isStory = player.matches(".story");
    this.place = { step: Number(this.isStory), choice: "" };
    this.offer = new LiveOffer(player, {
      why: "This is a recording. To click, drag and type, you need a live cluster.",
      stage: "Running the cluster to your step…",
      open: ({ cluster }) => this.goLive(cluster),
    });
    this.link.onclick = (event) => {
      if (opensElsewhere(event) || this.link.target) return;
      event.preventDefault();
      this.offerLive(this.link);
    };
    // A drag on a slider can end anywhere.
    let pressed = null;
    const findPiece = ({ target }) => target.closest(LIVE_PIECES);
    const onUse = (event) => {
      const piece = event.key === "Enter" || event.type === "click" ? findPiece(event) : null;
      if (piece ?? pressed) this.offerLive(piece ?? pressed);
      pressed = null;
    };
    this.el.onpointerdown = (event) => (pressed = findPiece(event));
    this.el.onpointercancel = this.el.onpointerleave = () => (pressed = null);
    for (const type of ["click", "keydown"]) this.el.addEventListener(type, onUse, true);
  }

  get isLive() {
    return this.player.matches(".live");
  }

  offerLive(anchor) {
    if (this.isLive) return;
    this.el.querySelector(".kl-play[title=Pause]")?.click();
    this.clicked = { key: anchor.dataset.key, step: this.place.step };
    this.offer.begin(anchor);
  }

  async start() {
    const records = await fetch(this.player.dataset.steps)
      .then((response) => response.json())
      .catch(() => null);
    if (this.isLive) return;
    if (!records) return this.offerRetry();
    const model = recorded(records);
    const choice = this.keepsAnswers && readEntries()[this.player.id]?.key;
    const last = records[0].steps.length - 1;
    const place = places[this.player.id] ?? { step: choice ? last : 0, choice };
    const send = model.send;
    this.followReader(model);
    this.close = mountView(model, this.el);
    if (this.isStory) this.playStory();
    else if (place.step) {
      // This is not a new answer.
      send({ command: "guess", value: place.choice });
      this.place = place;
      // The story may be shorter than in the release in which the reader left it.
      model.send({ command: "scrub", position: Math.min(place.step, last) + 1 });
    }
  }

  offerRetry() {
    const onclick = () => {
      message.remove();
      this.start();
    };
    const retry = element("button", { className: "button", onclick }, "Try again");
    const message = element(
      "p",
      { role: "alert" },
      "The recording could not be downloaded. ",
      retry,
    );
    this.el.append(message);
  }

  playStory() {
    if (matchMedia("(prefers-reduced-motion: reduce)").matches) return;
    const timer = setTimeout(() => this.el.querySelector(".kl-play").click(), OPENING_MS);
    for (const type of ["click", "keydown"])
      this.player.addEventListener(type, () => clearTimeout(timer));
  }

  keepAnswer(choice) {
    const { id, dataset } = this.player;
    if (!choice || !this.keepsAnswers) return;
    recordAnswer(id, choice, choice === dataset.answer);
    passAnswers();
  }

  // On a phone, Step is below the screen after an answer. It has its place once the options are gone.
  revealPlayer() {
    const root = this.el.querySelector(".kl");
    const watch = new MutationObserver(() => {
      watch.disconnect();
      // If not everything fits, the later parts win.
      for (const part of [".kl-bar", ".kl-headline", ".kl-player"])
        root.querySelector(part).scrollIntoView({ block: "nearest" });
    });
    watch.observe(root, { attributeFilter: ["data-asking"] });
  }

  followReader(model) {
    const send = model.send;
    model.send = (message) => {
      let { choice } = this.place;
      if (this.place.step === 0) {
        choice = message.command === "guess" ? message.value : "";
        this.keepAnswer(choice);
      }
      send(message);
      const step = model.get().head.position - (this.isStory ? 0 : 1);
      if (step !== this.place.step) {
        keepPlace(this.player.id, step ? { step, choice } : null);
        this.offer.withdraw();
      }
      if (message.command === "guess") this.revealPlayer();
      this.place = { step, choice };
      // In a new tab, the link opens the playground at the same step.
      this.link.hash = `question=${this.player.id}${step ? `&step=${step}&choice=${choice}` : ""}`;
    };
  }

  async goLive(cluster) {
    const name = this.player.id;
    let model, place;
    // The reader may keep stepping while the cluster catches up.
    do {
      place = this.place;
      const values = { name, ...place, width: this.el.clientWidth, asks: !this.isStory };
      model = await cluster.open("figure", values);
    } while (place.step !== this.place.step || place.choice !== this.place.choice);
    const send = model.send,
      hadFocus = this.offer.hasFocus;
    model.send = (message) => {
      if (message.command === "guess" && this.el.querySelector("[data-asking]")) {
        this.keepAnswer(message.value);
        this.revealPlayer();
      }
      send(message);
    };
    const { top, bottom } = this.link.getBoundingClientRect();
    const wasLinkInSight = bottom > 0 && top < innerHeight;
    this.close?.();
    this.player.classList.add("live");
    mountView(model, this.el);
    // After a reload, the recording shows the verdict on the latest answer.
    keepPlace(name, null);
    if (!hadFocus) return;
    this.el.querySelector(".kl").focus({ preventScroll: true });
    // The command line takes the place of the link, but a live view is taller than its recording.
    if (wasLinkInSight) this.el.querySelector(".kl-console").scrollIntoView({ block: "nearest" });
    if (this.clicked.key && this.clicked.step === place.step) this.repeatClick(this.clicked.key);
  }

  repeatClick(key) {
    const piece = this.el.querySelector(`g[data-key="${CSS.escape(key)}"]:not([data-kind=mosaic])`);
    piece?.dispatchEvent(new MouseEvent("click", { bubbles: true }));
  }
}
