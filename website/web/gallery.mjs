// Play the recordings of the gallery, the lessons and the front page. The build inlines the imports.
import { recorded } from "../../kubelab/views/core/web/player.js";
import { render } from "../../kubelab/views/core/web/view.js";

// A frame cannot grow with its page, so this leaves room for the verdict.
const EMBED_HEIGHT = 900;
// How long the first picture of a story stays before it plays.
const OPENING_MS = 1200;
const players = [...document.querySelectorAll(".player")];
// The step and the prediction of each player. They are kept for a return from another page.
const places = history.state ?? {};

// Keep a player's link to the live cluster at the reader's step.
function followReader(player, model) {
  const link = player.querySelector("figcaption a"),
    send = model.send;
  // A story begins after its question.
  const getStep = () => model.get().head.position - (player.matches(".story") ? 0 : 1);
  let choice = "";
  model.send = (message) => {
    if (getStep() === 0) choice = message.command === "guess" ? message.value : "";
    send(message);
    const step = getStep();
    places[player.id] = { step, choice };
    link.hash = `question=${player.id}${step ? `&step=${step}&choice=${choice}` : ""}`;
  };
}

function playStory(player) {
  if (matchMedia("(prefers-reduced-motion: reduce)").matches) return;
  const timer = setTimeout(() => player.querySelector(".kl-play").click(), OPENING_MS);
  for (const type of ["click", "keydown"]) player.addEventListener(type, () => clearTimeout(timer));
}

function offerRetry(player) {
  const message = document.createElement("p"),
    retry = document.createElement("button");
  Object.assign(retry, { className: "button", textContent: "Try again" });
  retry.onclick = () => {
    message.remove();
    startPlayer(player);
  };
  message.role = "alert";
  message.append("The recording could not be downloaded. ", retry);
  player.querySelector(".view").append(message);
}

async function startPlayer(player) {
  const records = await fetch(player.dataset.steps)
    .then((response) => response.json())
    .catch(() => offerRetry(player));
  if (!records) return;
  const model = recorded(records, true),
    el = player.querySelector(".view"),
    place = places[player.id];
  followReader(player, model);
  el.replaceChildren();
  render({ model, el, signal: new AbortController().signal });
  if (player.matches(".story")) playStory(player);
  else if (place?.step) {
    model.send({ command: "guess", value: place.choice });
    model.send({ command: "scrub", position: place.step + 1 });
  }
}

// A recording is downloaded shortly before the reader reaches it.
const approach = new IntersectionObserver(
  (entries) => {
    for (const { target } of entries.filter((entry) => entry.isIntersecting)) {
      approach.unobserve(target);
      startPlayer(target);
    }
  },
  { rootMargin: "400px" },
);

function showPlayer(player) {
  for (const each of players) each.classList.toggle("shown", each === player);
}

// The front page's links lead to the gallery, but a plain click plays the question in place.
function offerLeads(links) {
  for (const [at, link] of links.entries())
    link.onclick = (event) => {
      if (event.ctrlKey || event.metaKey || event.shiftKey) return;
      event.preventDefault();
      for (const each of links) each.ariaCurrent = String(each === link);
      showPlayer(players[at]);
    };
  links[0].ariaCurrent = "true";
  showPlayer(players[0]);
}

function offerSnippet(box) {
  const frame = document.createElement("iframe");
  frame.setAttribute("src", new URL("./?embed", location).href);
  Object.assign(frame, { title: document.title, width: "100%", height: EMBED_HEIGHT });
  frame.setAttribute("style", "border: 0; max-width: 862px");
  frame.setAttribute("loading", "lazy");
  const field = box.querySelector("textarea"),
    status = box.querySelector("[role=status]");
  field.value = frame.outerHTML;
  box.querySelector("button").onclick = async () => {
    field.select();
    try {
      await navigator.clipboard.writeText(field.value);
      status.textContent = "Copied. Paste it as HTML.";
    } catch {
      status.textContent = "Copy the selected text.";
    }
  };
}

// A link to a folded manifest unfolds it.
function unfoldTarget({ target }) {
  const link = target.closest("a[href^='#']");
  if (link)
    document.getElementById(link.hash.slice(1))?.closest("details")?.setAttribute("open", "");
}

for (const player of players) approach.observe(player);
addEventListener("click", ({ target }) => target.closest("a") && history.replaceState(places, ""));
if (document.body.matches(".front")) offerLeads([...document.querySelectorAll(".leads a")]);
else if (document.body.matches(".lesson")) addEventListener("click", unfoldTarget);
else if (document.body.matches(".embedded"))
  for (const link of document.links) link.target = "_blank";
else offerSnippet(document.getElementById("embed"));
