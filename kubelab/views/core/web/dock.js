// The place below the picture, which the player, a verdict and the command line share.
//
// It never changes its height. Its contents are on a sheet, which can rise over the picture.

import { button, listen, make } from "./dom.js";

// The commands after which an output no longer describes the picture.
const OUTDATING = [
  ...["step", "tick", "back", "chapter", "finish", "replay", "first", "guess", "scrub", "jump"],
  ...["mine", "run", "settle", "until", "undo", "redo", "leave", "return", "question"],
];
// The ways to arrange a verdict and its evidence (see questions.css), the easiest to read first.
const PLACES = ["below", "columns", "beside", "beside wide", "beside narrow"];
const ARRANGEMENTS = [...PLACES, ...PLACES.map((place) => `${place} dense`)];
const isCut = (box) =>
  box.scrollHeight > box.clientHeight + 1 || box.scrollWidth > box.clientWidth + 1;
const measureShareInSight = (box) =>
  (box.clientHeight / box.scrollHeight) * (box.clientWidth / box.scrollWidth);

export function createDock(root, parts) {
  const sheet = make("div", { class: "kl-sheet" });
  const box = make("div", { class: "kl-dock" }, sheet);
  const toggle = button("", () => setRaised(!isRaised()), { class: "kl-text-link kl-show-all" });
  const isRaised = () => sheet.hasAttribute("data-raised");
  const coversPicture = () => sheet.offsetHeight > box.offsetHeight + 1;
  const isCompact = () => root.hasAttribute("data-compact");
  let hadAnswer = false;
  function setRaised(value) {
    sheet.toggleAttribute("data-raised", value);
    fit();
  }
  // Use the first arrangement that shows everything. If there is none, the evidence scrolls.
  function arrangeResult() {
    const { result, evidence } = parts.experiment;
    const { scrollLeft, scrollTop } = evidence;
    const hasChoice = evidence.offsetWidth && !root.hasAttribute("data-stacked");
    let best = null;
    for (const arrangement of hasChoice ? ARRANGEMENTS : []) {
      result.dataset.arrangement = arrangement;
      const covered = !isRaised() && coversPicture() ? sheet.offsetHeight - box.offsetHeight : 0;
      if (!covered && !isCut(evidence)) return;
      const share = measureShareInSight(evidence);
      if (!best || covered < best.covered || (covered === best.covered && share > best.share))
        best = { arrangement, covered, share };
    }
    delete result.dataset.arrangement;
    // Above the evidence, a verdict would leave no room for it in a compact dock, or below tabs.
    if (best && !isRaised() && (isCompact() || coversPicture()))
      result.dataset.arrangement = `${best.arrangement} cut`;
    evidence.scrollTo(scrollLeft, scrollTop);
  }
  function fit() {
    const { evidence, hasAnswer } = parts.experiment;
    const output = parts.controls.output;
    root.style.setProperty("--reach", `${box.offsetTop - parts.holder.offsetTop}px`);
    const isFolded = root.hasAttribute("data-folds-track");
    sheet.toggleAttribute("data-has-text", isFolded || output.isOpen() || hasAnswer());
    parts.tools.fitTrack();
    arrangeResult();
    output.fit(isRaised());
    sheet.toggleAttribute("data-covers", coversPicture());
    const isCutAtSide = isCompact() && evidence.scrollWidth > evidence.clientWidth + 4;
    const hasMore = isCutAtSide || evidence.scrollHeight > evidence.clientHeight + 4;
    toggle.hidden = !evidence.offsetWidth || !(isRaised() ? coversPicture() : hasMore);
    toggle.textContent = isRaised() ? "Show less" : "Show all";
  }
  function show() {
    const { evidence, hasAnswer } = parts.experiment;
    const isNew = hasAnswer() && !hadAnswer;
    hadAnswer = hasAnswer();
    // A verdict is about the picture, so its evidence covers none of it until Show all is pressed.
    if (isNew && !evidence.hidden) setRaised(false);
    else fit();
  }
  // Returns false if there was nothing to put away.
  function putAway() {
    const hadText = parts.controls.output.collapse() || (isRaised() && coversPicture());
    setRaised(false);
    return hadText;
  }
  function onCommand({ command }) {
    if (OUTDATING.includes(command)) parts.controls.output.collapse();
  }
  // A user who turns to what lies behind the sheet wants to see it.
  function uncover(part) {
    for (const type of ["click", "focusin"]) listen(part, type, () => setRaised(false));
  }
  return { box, sheet, toggle, show, fit, setRaised, putAway, onCommand, uncover };
}
