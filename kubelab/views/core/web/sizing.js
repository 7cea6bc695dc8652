// Fit a view to its cell, and enlarge it for a wide window or a projector.

// Widths are rounded down to a multiple of STEP_PX.
const STEP_PX = 10,
  NARROWEST = 340,
  USUAL_PX = 800,
  WIDEST = 1240;
// A smaller enlargement would only blur the picture.
const MIN_ZOOM = 1.1;
// The heights of the headline with the picture, and of the track. Only these are enlarged.
const PICTURE_PX = 404,
  TRACK_PX = 76;
// The heights of the tabs, the player, the command line and the view's edges.
const TABS_PX = 38,
  PLAYER_PX = 28,
  PROMPT_PX = 27,
  EDGES_PX = 7;
// The dock has room for the folded track, six lines of output and the command line.
const DOCK_PX = 137;
// A pane that is too low for all that gets the compact layout (see view.css). It has a lower
// headline and thinner edges, and its dock can shrink to the player and the command line.
const COMPACT_PICTURE_PX = 384,
  COMPACT_EDGES_PX = 4,
  FOLDED_DOCK_PX = 82;
// From this width, the editor fits beside the picture.
const TWO_COLUMNS_PX = 1230;
// Below this width, a task's file and its goals are not side by side.
const ONE_COLUMN_PX = 620;
// A narrower picture has its panels stacked, and scrolls in a frame of a height within these limits.
const STACK_BELOW = 720,
  STACKED_PX = [420, 760];
// A window that is too short for stacked panels, as when the browser is zoomed in, shrinks the wide
// layout instead, but by no more than this.
const SHORT_PX = 560,
  MIN_SHRINK = 0.8;

const findPane = (root) =>
  document.fullscreenElement ? null : root.closest(".jp-WindowedPanel-outer");

const measurePane = (root) => findPane(root)?.clientHeight ?? innerHeight;
// Return the height that can be in sight at once, with a margin.
const measureRoom = (root) => measurePane(root) - 12;

// `large` returns whether projector mode is on.
export function createSizing({ root, parts, send }, large) {
  let measured = 0,
    hasQuestion = false;
  const showsFiles = () => root.dataset.layout === "files";
  const measureSmall = () =>
    parts.task && { small_width: showsFiles() ? parts.holder.clientWidth : 0 };
  const describeSize = (width) =>
    width && `${width} of ${parts.holder.offsetWidth} ${showsFiles()} ${large()}`;
  // Use full screen if the browser allows it, and otherwise a wide view inside the page.
  const screen = (wanted) => {
    // The button that was pressed disappears, and a clicker's keys need the focus.
    if (wanted)
      root.requestFullscreen?.().then(
        () => root.focus({ preventScroll: true }),
        () => {},
      );
    else if (document.fullscreenElement === root) document.exitFullscreen?.();
  };
  // A recording's later steps do not mention its question.
  const noteQuestion = (head) => (hasQuestion ||= Boolean(head.experiment));
  // A projected cell has little room, so its picture takes what is kept free for commands' output.
  const fillsPane = () => large() && !hasQuestion && !parts.task && Boolean(findPane(root));
  // Without tabs, a verdict or large text gets their room.
  function chooseDockHeight() {
    const hasPrompt = !parts.controls.commandLine.hidden;
    if (!hasQuestion && !hasPrompt) return 0;
    const spare = parts.header.hidden && (hasQuestion || large()) ? TABS_PX : 0;
    return DOCK_PX + spare - (hasPrompt ? 0 : PROMPT_PX);
  }
  // The picture keeps its size, because its smallest text is at the limit of legibility.
  // The headline and the command line have to be in sight together.
  function needsCompactLayout() {
    const hasPrompt = !parts.controls.commandLine.hidden;
    if (!(parts.task || hasQuestion || hasPrompt) || showsFiles()) return false;
    const rows = (parts.task ? TABS_PX : 0) + (parts.header.hidden ? 0 : TABS_PX);
    const dock = parts.task ? TRACK_PX + PROMPT_PX : chooseDockHeight();
    return rows + PICTURE_PX + dock + EDGES_PX > measurePane(root);
  }
  function setFrameHeight(zoom) {
    const isCompact = root.hasAttribute("data-compact");
    const picture = (isCompact ? COMPACT_PICTURE_PX : PICTURE_PX) * zoom;
    const bottom = isCompact ? measurePane(root) - COMPACT_EDGES_PX : measureRoom(root) - EDGES_PX;
    const room = bottom - parts.frame.offsetTop;
    const withTrack = TRACK_PX * zoom + (parts.controls.commandLine.hidden ? 0 : PROMPT_PX);
    const usual = Math.max(chooseDockHeight(), withTrack);
    const foldsTrack = isCompact && Boolean(parts.task) && room - picture < withTrack;
    const least = foldsTrack ? FOLDED_DOCK_PX : withTrack;
    // A task's own row comes out of the dock if the window has no other room for it.
    const isTight = parts.task || isCompact || fillsPane();
    const dock = isTight ? Math.max(least, Math.min(usual, room - picture)) : usual;
    root.toggleAttribute("data-folds-track", foldsTrack);
    const lengths = {
      "--room": measureRoom(root),
      // A long headline takes its room from the dock's output.
      "--least-dock": foldsTrack ? PLAYER_PX + PROMPT_PX : least,
      "--dock": usual,
      "--frame": picture + dock,
      "--stacked-frame": Math.min(Math.max(room, STACKED_PX[0]), STACKED_PX[1]),
    };
    for (const [name, value] of Object.entries(lengths)) root.style.setProperty(name, `${value}px`);
  }
  function fitPicture() {
    const { holder, stage } = parts;
    const { width } = stage.svg.viewBox.baseVal;
    const isStacked = width > 0 && width < STACK_BELOW && !showsFiles();
    root.toggleAttribute("data-stacked", isStacked);
    holder.toggleAttribute(
      "data-scrolls",
      isStacked && stage.svg.clientHeight > holder.offsetHeight,
    );
  }
  // Enlarge the view as far as it fits, and return the width at which the kernel should draw.
  const scale = () => {
    if (large()) root.dataset.projector = "true";
    else delete root.dataset.projector;
    // JupyterLab's menus, or the top of a page, take a part of the window.
    const pane = findPane(root);
    const top = document.fullscreenElement ? 0 : root.getBoundingClientRect().top + scrollY;
    const taskHeight = parts.task ? parts.header.offsetTop : 0;
    const height = (pane ? pane.clientHeight - 16 : innerHeight - top) - taskHeight;
    const { editor, commandLine } = parts.controls;
    const hasTwoColumns = !parts.task && root.offsetWidth >= TWO_COLUMNS_PX;
    root.toggleAttribute("data-beside", !editor.hidden && hasTwoColumns);
    root.toggleAttribute("data-narrow", root.offsetWidth < ONE_COLUMN_PX);
    const width = showsFiles() ? commandLine.offsetWidth : parts.holder.offsetWidth;
    const fills = fillsPane();
    const below = height - (fills && parts.header.hidden ? 0 : TABS_PX) - EDGES_PX;
    const largest = Math.min(
      width / (fills ? STACK_BELOW : USUAL_PX),
      (below - (fills ? 0 : DOCK_PX)) / PICTURE_PX,
      (below - PROMPT_PX) / (PICTURE_PX + TRACK_PX),
    );
    const enlarged = largest < (fills ? 1 : MIN_ZOOM) || showsFiles() ? 1 : largest;
    const shrunk = width / STACK_BELOW;
    const isShort = innerHeight < SHORT_PX && !parts.task && shrunk >= MIN_SHRINK && shrunk < 1;
    const zoom = isShort ? shrunk : enlarged;
    root.toggleAttribute("data-short", isShort);
    root.toggleAttribute(
      "data-compact",
      width >= STACK_BELOW && zoom === 1 && needsCompactLayout(),
    );
    root.style.setProperty("--zoom", zoom);
    setFrameHeight(zoom);
    parts.tools.fullScreen.hidden = !large() || !pane;
    const drawn = Math.floor(Math.round(width / zoom) / STEP_PX) * STEP_PX;
    return width && Math.min(Math.max(drawn, NARROWEST), WIDEST);
  };
  const fit = () => {
    // JupyterLab hides the notebook while it changes the theme, which leaves nothing to measure.
    if (!root.offsetWidth) return;
    const width = scale();
    fitPicture();
    parts.dock.fit();
    const size = describeSize(width);
    if (!size || size === measured) return;
    measured = size;
    parts.headline.style.minHeight = "";
    send({ command: "fit", width, large: large(), ...measureSmall() });
  };
  const onResize = () => requestAnimationFrame(() => parts.holder && fit());
  const sizes = new ResizeObserver(onResize);
  const start = () => {
    const width = scale();
    measured = describeSize(width);
    send({ command: "here", width, large: large(), ...measureSmall() });
    sizes.observe(parts.holder);
    addEventListener("resize", onResize);
  };
  const stop = () => {
    sizes.disconnect();
    removeEventListener("resize", onResize);
  };
  return { large, screen, scale, fit, fitPicture, noteQuestion, start, stop };
}
