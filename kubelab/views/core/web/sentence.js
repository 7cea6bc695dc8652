// The headline above the picture: what happened, and why.

import { button, keepNamesWhole, make } from "./dom.js";
import { markTerms } from "./terms.js";

const CODE_SPAN = /`([^`]+)`/;
const markPart = (text, at) =>
  at % 2 ? make("code", { text }) : markTerms(text).flatMap(keepNamesWhole);
const markCode = (text) =>
  text.split(CODE_SPAN).map((part, at) => (at % 2 ? make("code", { text: part }) : part));
const markWords = (text) => text.split(CODE_SPAN).flatMap(markPart);

function colorSpans(spans) {
  return spans.flatMap(([text, tone]) =>
    tone
      ? make("b", { style: `color: var(--kl-deep-${tone})` }, ...markWords(text))
      : markWords(text),
  );
}

// An ending keeps older problems, and what was not tested, behind a button.
function buildDetails(text) {
  const list = make(
    "ul",
    { class: "kl-ending-details", hidden: "" },
    ...text.split("\n").map((line) => make("li", {}, ...markCode(line))),
  );
  const show = (isOpen) => {
    list.hidden = !isOpen;
    opener.ariaExpanded = String(isOpen);
  };
  const opener = button("Details", () => show(list.hidden), {
    class: "kl-text-link",
    "aria-label": "Details of this ending",
    "aria-expanded": "false",
  });
  // Returns false if the list is closed already.
  function close() {
    const wasOpen = !list.hidden;
    show(false);
    return wasOpen;
  }
  return { text, opener, list, close };
}

export function showSentence(box, head) {
  const [first, why] = head.headline;
  // An alert takes the place of the second line, so the sentence ends with the first.
  const what = head.alert
    ? first.map(([text, tone]) => [text.replace(/[,:;]$/, "."), tone])
    : first;
  const part = head.parts > 1 ? ` (${head.part} of ${head.parts})` : "";
  // A question can take the place of the ending.
  const isOwn = what.map(([text]) => text).join("") === head.sentence?.what;
  const text = isOwn ? head.sentence.details : "";
  // A screen reader announces every rewrite, even if the words are the same.
  const key = JSON.stringify([what, why, part, text || ""]);
  if (key === box.filledWith) return;
  box.filledWith = key;
  box.replaceChildren(
    make("p", { class: "kl-what" }, ...colorSpans(what), make("small", { text: part })),
    make("p", { class: "kl-because" }, ...colorSpans(why)),
  );
  // The same details stay open while the view is redrawn.
  if (text !== box.details?.text) box.details = text ? buildDetails(text) : null;
  if (box.details) {
    box.lastChild.append(box.details.opener);
    box.append(box.details.list);
  }
}

// Use the largest style in which the text fits, so that the picture stays where it is.
export function fitHeadline(box) {
  if (box.matches('[data-asking][data-questions=""] *')) {
    box.dataset.size = "question";
    return;
  }
  box.dataset.size = "large";
  const reserved = parseFloat(getComputedStyle(box).minHeight);
  for (const size of ["large", "medium", "small"]) {
    box.dataset.size = size;
    if (box.offsetHeight <= Math.ceil(reserved)) return;
  }
  // Keep the height of the longest sentence, so that the picture does not move back up.
  box.style.minHeight = `${box.offsetHeight}px`;
}
