// The time track: a stop for each chapter so far, the waits between them, and when requests failed.

import { listen, make } from "./dom.js";
import { isNotebookKey } from "./notebook_keys.js";

// The least distance between two stops and between two labels, and the usual distance between the
// stops of a story that is not over yet.
const STOP_GAP = 24,
  LABEL_GAP = 14,
  USUAL_GAP = 108;
const MAX_NAMED = 6,
  NARROW_PX = 480;

// Place stops from left to right so that no labels overlap. `below` is the width of a stop's name,
// and `above` is that of the note on the stretch that leads to it.
function packStops(stops, gap) {
  let x = -gap,
    taken = -LABEL_GAP;
  const places = stops.map(({ below, above, wait }, index) => {
    x += Math.max(wait ? 2 * gap : gap, above && above + LABEL_GAP / 2);
    if (below || !index) x = Math.max(x, taken + LABEL_GAP + Math.max(below, gap) / 2);
    if (below) taken = x + below / 2;
    return x;
  });
  return { places, overhang: Math.max(taken - x, gap / 2) };
}

// Return the stops' positions on a track, without the labels of least rank if there is no room.
export function layOutStops(given, width, isOpen) {
  const stops = given.map((stop) => ({ ...stop, below: 0, above: 0 }));
  const labels = given.flatMap((stop, index) => [
    { index, side: "below", rank: stop.rank },
    { index, side: "above", rank: stop.noteRank },
  ]);
  const room = width - (isOpen ? STOP_GAP : 0);
  // On a phone, the stops move closer together, to leave room for a few labels.
  const waits = stops.filter((stop) => stop.wait).length;
  const gaps = width < NARROW_PX ? 3 * stops.length : stops.length + waits;
  const gap = Math.min(STOP_GAP, room / gaps);
  for (const { index, side } of labels.sort((a, b) => b.rank - a.rank)) {
    const names = stops.filter((stop) => stop.below).map((stop) => stop.label);
    const isRepeated = stops[index].label && names.includes(stops[index].label);
    if (side === "below" && (names.length >= MAX_NAMED || isRepeated)) continue;
    stops[index][side] = given[index][side];
    const { places, overhang } = packStops(stops, gap);
    if (places.at(-1) + overhang > room) stops[index][side] = 0;
  }
  const { places, overhang } = packStops(stops, gap);
  const span = places.at(-1) - places[0];
  const longest = room - overhang - places[0];
  const wanted = isOpen ? Math.min(longest, USUAL_GAP * (stops.length - 1)) : longest;
  const extra = Math.max(wanted - span, 0) / Math.max(stops.length - 1, 1);
  return stops.map((stop, index) => ({ ...stop, x: places[index] + extra * index }));
}

function formatTime(seconds) {
  const clock = new Date(Math.round(seconds) * 1000).toISOString().slice(11, 19);
  return seconds < 86400
    ? clock.replace(/^00:0?|^0/, "")
    : `day ${Math.floor(seconds / 86400) + 1}`;
}

// Every chapter but a wait is a stop. A wait belongs to the stop that ends it, which may lie ahead.
function listStops({ items, at, now }) {
  const stops = [];
  let wait = null;
  for (const [index, [label, title, kind, , time, weight]] of items.entries()) {
    const chapter = { index, label, title, kind, time };
    if (kind === "wait") {
      if (!stops.length) stops.push({ time, rank: 0 });
      wait = chapter;
      continue;
    }
    const isLandmark = !index || index === items.length - 1 || kind === "action" || wait;
    // Among equals, the later stop is closer to the outcome.
    const rank = weight + (isLandmark ? 100 : 0) + index / items.length;
    stops.push({ ...chapter, wait, rank: index === at ? 400 : rank });
    wait = null;
  }
  if (wait || at >= items.length) stops.push({ wait, time: now, rank: 0 });
  return stops;
}

export function createTrack(send) {
  const box = make("div", { class: "kl-track", role: "group", "aria-label": "Chapters" });
  const marker = make("i", { class: "kl-marker" });
  let layout = "",
    shown = null,
    stops = [];
  const listButtons = () => [...box.querySelectorAll("button")];
  // Tab enters the track at one chapter, and the arrow keys lead on, as they do in the picture.
  function setEntry(entry) {
    for (const one of listButtons()) one.tabIndex = one === entry ? 0 : -1;
  }
  listen(box, "focusin", ({ target }) => setEntry(target));
  listen(box, "keydown", (event) => {
    const way = { ArrowUp: -1, ArrowDown: 1 }[event.key];
    if (!way || isNotebookKey(event)) return;
    const buttons = listButtons();
    buttons[buttons.indexOf(event.target) + way]?.focus();
    event.preventDefault();
  });
  const place = (node, from, to) => {
    node.style.left = `${from}px`;
    if (to !== undefined) node.style.width = `${to - from}px`;
    return node;
  };
  const line = (name, from, to) => place(make("i", { class: name }), from, to);
  const buildButton = ({ index, title, kind }, at, label) =>
    make(
      "button",
      {
        type: "button",
        title,
        "data-chapter": kind,
        "aria-label": `Chapter ${index + 1}: ${title}`,
        "aria-current": index === at && "step",
        onclick: () => send({ command: "chapter", index }),
      },
      label,
    );
  // The track is not to scale, so a time is placed between the two stops that enclose it.
  function findX(time) {
    const next = stops.findIndex((stop) => stop.time > time);
    if (next < 1) return stops.at(next).x;
    const [from, to] = stops.slice(next - 1);
    return from.x + ((to.x - from.x) * (time - from.time)) / (to.time - from.time);
  }
  function build(chapters) {
    const { at, open, failures, failing } = chapters;
    stops = listStops(chapters);
    const overlaps = stops.map(({ time }, index) => {
      const since = stops[index - 1]?.time ?? time;
      return Math.max(...failures.map(([from, to]) => Math.min(to, time) - Math.max(from, since)));
    });
    const worst = failures.length ? overlaps.lastIndexOf(Math.max(...overlaps)) : -1;
    for (const [index, stop] of stops.entries()) {
      stop.name = make("span", { text: stop.label ?? "" });
      stop.note = make("span", { class: "kl-track-note" }, stop.wait?.label ?? "");
      if (index && index === worst) stop.note.prepend(make("b", { text: failing }));
      stop.noteRank = index === worst || stop.wait?.index === at ? 300 : 105;
      stop.node = stop.title ? buildButton(stop, at, stop.name) : "";
      stop.stretch = stop.wait ? buildButton(stop.wait, at, stop.note) : make("div", {}, stop.note);
    }
    const focused = listButtons().indexOf(document.activeElement);
    box.replaceChildren(...stops.flatMap((stop) => [stop.stretch, stop.node]), marker);
    if (focused >= 0)
      (listButtons()[focused] ?? listButtons().at(-1))?.focus({ preventScroll: true });
    for (const stop of stops) {
      stop.below = stop.title ? Math.max(stop.name.offsetWidth, 2 * STOP_GAP) : 0;
      stop.above = stop.note.offsetWidth;
    }
    stops = layOutStops(stops, box.clientWidth, open);
    let shownTime = open || stops.at(-1).time >= 1 ? "" : "0:00";
    for (const [index, stop] of stops.entries()) {
      place(stop.stretch, stops[index - 1]?.x ?? stop.x, stop.x);
      [stop.name.hidden, stop.note.hidden] = [!stop.below, !stop.above];
      if (!stop.node) continue;
      place(stop.node, stop.x).toggleAttribute("data-named", stop.below > 0);
      if (!stop.below || formatTime(stop.time) === shownTime) continue;
      shownTime = formatTime(stop.time);
      stop.name.append(make("small", { text: shownTime }));
    }
    // A user who controls the page by voice says what is written on a button.
    for (const one of listButtons()) {
      const label = one.firstChild;
      const written = [...label.childNodes].map((part) => part.textContent).join(" ");
      if (label.offsetWidth) one.ariaLabel += ` (${written})`;
    }
    box.prepend(
      line("kl-rail", stops[0].x, stops.at(-1).x),
      open ? line("kl-ahead", stops.at(-1).x, box.clientWidth) : "",
      ...failures.map(([from, to]) => line("kl-failing", findX(from), findX(to))),
    );
    setEntry(
      box.querySelector(":focus") ?? box.querySelector("[aria-current]") ?? listButtons()[0],
    );
  }
  function show({ chapters }) {
    shown = chapters;
    box.hidden = !chapters;
    if (!chapters) return;
    // Keep the buttons while only time passes, so that Play does not swallow a click.
    const size = [box.clientWidth, box.clientHeight];
    const next = JSON.stringify([{ ...chapters, progress: 0, note: "", now: 0 }, size]);
    if (next !== layout) build(chapters);
    layout = next;
    const waiting = stops.findIndex((stop) => stop.wait?.index === chapters.at);
    const to = stops[waiting] ?? stops.find((stop) => stop.index === chapters.at) ?? stops.at(-1);
    const from = stops[waiting - 1] ?? to;
    place(marker, from.x + (to.x - from.x) * Math.min(Math.max(chapters.progress, 0), 1));
  }
  return { box, show, fit: () => shown && show({ chapters: shown }) };
}
