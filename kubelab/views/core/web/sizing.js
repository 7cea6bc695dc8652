// Fit a view to its cell, or enlarge it for a projector.

// Widths are rounded down to a multiple of STEP_PX. Projector mode enlarges a narrower picture.
const STEP_PX = 10,
  NARROWEST = 340,
  SHORTEST = 520,
  LARGER = 1.5,
  SMALL_PROJECTOR_PX = 1000,
  UNSTACKED_PX = 720;

// `large` returns whether projector mode is on.
export function createSizing({ root, parts, send }, large) {
  let measured = 0;
  // Use full screen if the browser allows it, and otherwise a wide view inside the page.
  const screen = (wanted) => {
    if (wanted) root.requestFullscreen?.().catch(() => {});
    else if (document.fullscreenElement === root) document.exitFullscreen?.();
  };
  // A notebook cell on a laptop has no room to enlarge the view, so it offers full screen instead.
  const isCramped = () =>
    document.fullscreenElement !== root &&
    parts.holder.clientWidth >= UNSTACKED_PX &&
    parts.holder.clientWidth < SMALL_PROJECTOR_PX;
  // The kernel draws the picture to fit the available width.
  const room = () => {
    const available = parts.holder.clientWidth;
    // On a small projector, enlarge a little less if that keeps the panels side by side.
    const least = available >= UNSTACKED_PX ? UNSTACKED_PX : 0;
    const px = large() && !isCramped() ? Math.max(available / LARGER, least) : available;
    return px ? Math.max(Math.floor(px / STEP_PX) * STEP_PX, NARROWEST) : 0;
  };
  const scale = () => {
    if (large() && !isCramped()) root.dataset.projector = "true";
    else delete root.dataset.projector;
    parts.tools.fullScreen.hidden = !large() || !isCramped();
    // JupyterLab's menus and tabs take a part of the window.
    const pane = document.fullscreenElement ? null : root.closest(".jp-WindowedPanel-outer");
    root.style.setProperty("--screen", pane ? `${pane.clientHeight - 16}px` : "100vh");
  };
  // Measure the rows around the picture. A form and the output only make the view longer.
  const limitHeight = () => {
    const { below } = parts.controls;
    if (below.querySelector("[data-form], .kl-console > [aria-expanded=true]")) return;
    const around = parts.holder.offsetTop + below.offsetHeight + 13;
    root.style.setProperty("--around", `${around}px`);
    const screen = parseFloat(
      root.style.getPropertyValue("--screen").replace("100vh", innerHeight),
    );
    const height = around - 2 + parts.stage.svg.clientHeight;
    const hasConsole = below.querySelector(".kl-console:not([hidden])") !== null;
    root.toggleAttribute("data-short", hasConsole && height > Math.max(screen, SHORTEST));
  };
  const fit = () => {
    scale();
    const width = room();
    if (!width || width === measured) return;
    measured = width;
    parts.sentence.style.minHeight = "";
    send({ command: "fit", width });
  };
  const sizes = new ResizeObserver(() =>
    requestAnimationFrame(() => {
      if (parts.holder) fit();
    }),
  );
  const start = () => {
    measured = room();
    send({ command: "here", width: measured });
    sizes.observe(parts.holder);
  };
  return { large, screen, room, scale, limitHeight, fit, start, stop: () => sizes.disconnect() };
}
