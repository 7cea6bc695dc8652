// The row under the picture, with the player and the time track, and the view's one menu.

import { button, entered, listen, make } from "./dom.js";
import { scrubber } from "./slider.js";
import { createTrack } from "./track.js";

const STEP_SIZES = {
  message: "One message",
  decision: "One decision",
  chapter: "One chapter",
  outcome: "Until it settles",
  sweep: "Compare outcomes",
};
const REWIND = "Rewind the cluster to here";
// A narrower bar has no room for a long button beside the player.
const NARROW_BAR_PX = 400;
// After one of these, it is the user who has brought the view to wherever it is.
const MOVES = [
  "step",
  "tick",
  "back",
  "finish",
  "replay",
  "first",
  "chapter",
  "scrub",
  "jump",
  "mine",
];

// Only JupyterLab has room for a panel beside the notebook.
const canDock = () => Boolean(document.getElementById("jp-main-dock-panel"));

export function controls(send, toggle, playback) {
  // A label has to contain the button's words, which a user who controls the page by voice says.
  const tool = (text, label, act, extra = {}) =>
    button(text, act, { "aria-label": label, title: label, ...extra });
  const command = (text, name, fields = {}, extra = {}) =>
    button(text, () => send({ command: name, ...fields }), extra);
  const panel = (text, name) => button(text, () => toggle(name));
  const line = (...parts) => make("div", { class: "kl-line" }, ...parts);
  const caption = (text) => make("span", { class: "kl-muted", text });
  // A recording has no kernel, so it hides what needs one.
  const live = (node) => {
    node.dataset.live = "";
    return node;
  };

  const track = createTrack(send);
  const walk = scrubber(send);
  const place = make("div", { class: "kl-place" });
  const clock = make("span");
  const copyName = make("b", { class: "kl-copy", role: "status" });
  place.append(clock, copyName);
  const status = make("div", { class: "kl-status" });
  const note = make("span", { class: "kl-muted" });
  const finish = tool("End", "Skip to the end of the story", () => send({ command: "finish" }));
  const now = command("In the past · Go to now", "now", {}, { class: "kl-return" });
  const leave = button("", () => send({ command: "leave" }), { class: "kl-return" });
  const stop = command("Stop waiting", "stop", {}, { class: "kl-return" });
  function startOver() {
    playback.setPlaying(false);
    send({ command: "replay" });
  }
  const again = tool("Replay", "Replay from the start", startOver, { class: "kl-return" });
  let hasMoved = false,
    opensAtEnd = false,
    canStartOver = false;
  const step = () => (opensAtEnd ? startOver() : send({ command: "step" }));
  const goHome = () => (canStartOver ? startOver() : send({ command: "first" }));
  const main = tool("Step", "Step", step, { class: "kl-main" });
  // This does not wait for the reply, so that a quick second press goes on to the second step.
  function onCommand({ command }) {
    if (MOVES.includes(command)) [hasMoved, opensAtEnd] = [true, false];
  }
  function showPlayer(head) {
    canStartOver = head.can_start_over || Boolean(head.experiment && !head.experiment.options);
    opensAtEnd = Boolean(head.is_at_end) && !hasMoved;
    const isSpent = Boolean(head.is_at_end) && !head.can_continue;
    const label = opensAtEnd ? "Step through" : "Step";
    main.textContent = main.ariaLabel = head.leads_back ? "Back to the map" : label;
    main.title = isSpent && hasMoved ? "This is the last step" : main.textContent;
    // A disabled button would lose the focus, and the view its keys.
    main.toggleAttribute("data-spent", isSpent && hasMoved);
    const isOver = Boolean(head.is_over) && !head.experiment?.options;
    finish.toggleAttribute("data-spent", head.is_at_end ? isSpent : isOver);
    again.toggleAttribute("data-next", isSpent && hasMoved);
    main.toggleAttribute("data-leads-back", Boolean(head.leads_back));
    player.toggleAttribute("data-opening", opensAtEnd);
    // Once the button has had long words, it stays wide, so that it does not shrink under the pointer.
    if (opensAtEnd) bar.dataset.wide = "true";
  }
  const fullScreen = panel("Full screen", "fullScreen");
  const player = make(
    "div",
    { class: "kl-player kl-line" },
    tool("‹", "Back", () => send({ command: "back" })),
    main,
    playback.control,
    finish,
  );
  status.append(stop, now, again, leave, fullScreen, note);
  const bar = make(
    "div",
    { class: "kl-bar", role: "toolbar", "aria-label": "Stepping" },
    player,
    place,
    status,
    track.box,
    walk.box,
  );

  const act = command("", "act");
  const why = panel("Why? Show the causes", "why");
  const words = panel("Show as a table", "table");
  const details = panel("Details of the selection", "details");
  const help = panel("Keys and terms", "help");
  const projector = panel("Projector mode", "projector");
  const timeline = command("Show the timeline", "tab", { name: "timeline" });
  const versus = command("Show both side by side", "side_by_side");
  const compare = command("Compare with this moment", "compare", { on: true });
  const pin = command("", "pin");
  const replay = button("Replay this story", startOver);
  const by = make("select", {
    "aria-label": "Step size",
    onchange: (e) => send({ command: "climb", by: e.target.value }),
  });
  const until = make("input", {
    type: "text",
    "aria-label": "Run until",
    placeholder: "pod/web condition=Ready",
  });
  const runUntil = () => send({ command: "until", text: until.value });
  entered(until, runUntil);
  const confirmRewind = (isAsking) => {
    rewind.dataset.sure = isAsking ? "yes" : "";
    rewind.textContent = isAsking ? "Click again to discard what follows" : REWIND;
  };
  const rewind = button(REWIND, () => {
    if (rewind.dataset.sure) send({ command: "rewind" });
    confirmRewind(!rewind.dataset.sure);
  });
  const save = (text, format) =>
    button(`Save as ${text}`, (event) => {
      const dark = getComputedStyle(event.target).getPropertyValue("--kl-dark") === "1";
      send({ command: "save", format, dark });
    });
  const group = (name, ...items) =>
    make("details", {}, make("summary", { text: name }), make("section", {}, ...items));
  const output = make("button", { type: "button", text: "Show the commands' output" });
  const own = make("div", { class: "kl-own" }, act);
  const list = make(
    "div",
    { class: "kl-menu", role: "group", "aria-label": "More tools" },
    own,
    group(
      "Step size and time",
      live(line(caption("Step size"), by)),
      line(caption("Speed"), playback.speed),
      replay,
      command("Go to the beginning", "first"),
      live(command("Go to my last action", "mine")),
      live(command("Run for 10 s", "run", { seconds: 10 })),
      live(command("Run until it settles", "settle")),
      live(line(until, tool("Run", "Run until the condition is true", runUntil))),
      live(rewind),
    ),
    group(
      "Explain",
      why,
      live(command("Show the causes as text", "story")),
      words,
      output,
      details,
      timeline,
      live(compare),
      live(command("Fork the cluster from here", "fork")),
      versus,
      help,
    ),
    live(
      group(
        canDock() ? "Save or dock this view" : "Save this view",
        save("SVG", "svg"),
        save("PNG", "png"),
        save("Animation", "animation"),
        pin,
        canDock() ? command("Dock beside the notebook", "dock") : "",
      ),
    ),
    projector,
  );
  const summary = make("summary", { text: "⋯", "aria-label": "More", title: "More" });
  const more = make("details", { class: "kl-more" }, summary, list);
  function closeMenu() {
    more.open = false;
    if (list.contains(document.activeElement)) summary.focus({ preventScroll: true });
  }
  listen(summary, "click", () => {
    for (const one of list.querySelectorAll("details")) one.open = false;
  });
  // Choosing an item closes the menu, but a number may need several clicks.
  listen(list, "click", ({ target }) => {
    if (target.closest("button") && !target.dataset.sure && !target.closest(".kl-stepper"))
      closeMenu();
  });
  // The menu would cover a setting's result. Arrow keys change a value many times, so they keep it.
  let usesKeys = false;
  for (const type of ["keydown", "pointerdown"])
    listen(more, type, () => (usesKeys = type === "keydown"));
  listen(own, "change", ({ target }) => usesKeys || target.type === "text" || closeMenu());
  listen(more, "focusout", ({ relatedTarget }) => {
    if (usesKeys && relatedTarget && !more.contains(relatedTarget)) more.open = false;
  });

  function show(head) {
    if ([...by.options].map((one) => one.value).join() !== head.rungs.join())
      by.replaceChildren(
        ...head.rungs.map((value) => make("option", { value, text: STEP_SIZES[value] })),
      );
    by.value = head.by;
    showPlayer(head);
    const hasStory = head.chapters?.items.some(([, , kind]) => kind !== "ending");
    const isAtStart = head.by === "chapter" && head.chapters?.at === 0 && !head.between_steps;
    // Before a question is answered, the latest story is only its setup.
    const isAsking = Boolean(head.experiment?.options);
    replay.hidden = !hasStory || isAtStart || isAsking || head.is_recording;
    const moment = head.undone ? "story undone" : "earlier moment";
    place.title = head.undone ?? "";
    const states = [
      (head.searching || head.is_waiting) && "running…",
      head.is_earlier ? moment : head.pinned && "pinned",
      head.projector && !head.is_earlier && `seed ${head.seed}`,
    ];
    const wholeSeconds = head.clock.split(".")[0];
    clock.textContent = [wholeSeconds, ...states.filter(Boolean)].join(" · ");
    const isFork = head.mode === "fork";
    // A recording has no `copy`.
    const copy = head.copy ?? (isFork ? "fork" : "");
    const shown = head.preview ? "Preview" : "";
    const name = copy ? `${shown ? "Preview in" : "In"} a ${copy}` : shown;
    if (copyName.textContent !== name) copyName.textContent = name;
    const left = head.leaves === "view" ? "Close this view" : `Leave the ${head.leaves ?? "fork"}`;
    stop.hidden = !head.is_waiting;
    Object.assign(leave, {
      hidden: !head.can_leave || !stop.hidden,
      textContent: left,
      ariaLabel: left,
    });
    const isPast = head.mode === "past";
    // A remedy's Apply takes the place of the other buttons.
    const hasApply = Boolean(head.controls?.status);
    now.hidden = !(isPast || head.is_earlier) || head.is_recording || hasApply;
    const steps = head.chapters?.note ?? "";
    const isBrief = head.can_leave || steps || head.is_earlier || bar.offsetWidth < NARROW_BAR_PX;
    now.textContent = isBrief ? "Go to now" : "In the past · Go to now";
    const isCrowded = (head.is_earlier || isPast) && head.can_leave;
    const canReplay = head.is_at_end || (head.is_over && !head.is_recording);
    again.hidden = !canReplay || isAsking || isCrowded || hasApply;
    if (!again.hidden) now.textContent = "Go to now";
    // Beside another button, the name above says what there is to leave.
    if (!now.hidden || hasApply || (!again.hidden && head.leaves !== "fork"))
      leave.textContent = left.split(" ")[0];
    note.textContent = head.can_leave || isAsking ? "" : steps;
    output.hidden = !head.console;
    details.hidden = !head.selected;
    timeline.hidden = !head.tabs;
    Object.assign(act, { hidden: !head.action, textContent: head.action });
    // A fork always marks what differs from its original.
    compare.hidden = isFork;
    versus.hidden = !isFork || !head.comparable;
    rewind.hidden = !(isPast || head.is_earlier);
    if (rewind.hidden) confirmRewind(false);
    pin.ariaPressed = String(Boolean(head.pinned));
    pin.textContent = head.pinned ? "Unpin this view" : "Pin this view";
    walk.show(head);
    track.show(head);
  }
  return {
    bar,
    status,
    own,
    show,
    step,
    goHome,
    onCommand,
    fitTrack: track.fit,
    finish,
    why,
    words,
    more,
    help,
    projector,
    details,
    fullScreen,
    output,
    closeMenu,
  };
}
