// Play the recorded questions of the gallery and the front page. The build inlines the imports.
import { recorded } from "../../kubelab/views/core/web/player.js";
import { render } from "../../kubelab/views/core/web/view.js";

const EMBED_HEIGHT = 680;
const players = [...document.querySelectorAll(".player")];

// A view measures its width when it starts, so a player is started only once it is visible.
function showPlayer(player) {
  for (const each of players) each.classList.toggle("shown", each === player);
  if (player.querySelector(".kl")) return;
  render({
    model: recorded(JSON.parse(player.querySelector("script").textContent), true),
    el: player.querySelector(".view"),
    signal: new AbortController().signal,
  });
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

showPlayer(players[0]);
if (document.body.matches(".front")) offerLeads([...document.querySelectorAll(".leads a")]);
else if (document.body.matches(".embedded"))
  for (const link of document.links) link.target = "_blank";
else offerSnippet(document.getElementById("embed"));
