// Play the recordings of the gallery, the lessons and the front page. The build inlines the imports.
import { Figure, opensElsewhere } from "./figure.mjs";
import { markLessons, startLesson } from "./lesson.mjs";

// A frame cannot grow with its page, so this leaves room for the verdict.
const EMBED_HEIGHT = 900;
const players = [...document.querySelectorAll(".player")];
const figures = new Map(players.map((player) => [player, new Figure(player)]));

// A recording is downloaded shortly before the reader reaches it.
const approach = new IntersectionObserver(
  (entries) => {
    for (const { target } of entries.filter((entry) => entry.isIntersecting)) {
      approach.unobserve(target);
      figures.get(target).start();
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
      if (opensElsewhere(event)) return;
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

for (const player of players) approach.observe(player);
if (document.body.matches(".front")) offerLeads([...document.querySelectorAll(".leads a")]);
else if (document.body.matches(".lesson")) startLesson();
else if (!players.length) addEventListener("pageshow", markLessons);
else if (document.body.matches(".embedded"))
  for (const link of document.links) link.target = "_blank";
else offerSnippet(document.getElementById("embed"));
