"""Show a live view in headless Chromium without JupyterLab, and check its layout.

The page runs the real JavaScript and CSS. Its messages go directly to the view in this process, so
buttons and clicks work as they do in a notebook.

    with Stage() as stage:
        stage.show(views.etcd(c))
        stage.screenshot("etcd.png")
        assert stage.layout_problems() == []
"""

from __future__ import annotations

import contextlib
import json
import shutil
from itertools import count
from pathlib import Path

from kubelab.views.core.drawing.picture import MIN_FONT_SIZE
from kubelab.views.core.widgets import page as assets
from kubelab.views.core.widgets.widget import LiveView
from tests.views.browser.lab import FLAGS, Lab

# The width and height of the window. A view on a phone may be taller than the screen.
SCREENS = {"cell": (830, 590), "phone": (360, 740), "projector": (1280, 720), "wide": (1240, 720)}
# All of the notebook that JupyterLab shows in a window of 1280 by 720.
SCREENS["bench"] = (830, 590)
# The room for a view in JupyterLab at 1366 by 650, with the file browser and a scroll bar.
SCREENS["laptop"] = (919, 529)
BROWSERS = ("chromium-headless-shell", "chromium", "chromium-browser", "google-chrome")

HOST = """
const listeners = {};
let queue = Promise.resolve();
async function connect(id) {
  const whole = JSON.parse(await kernel(id, null));
  return {get: () => whole, off() { delete listeners[id]; },
    on(_, listener) { listeners[id] = listener; },
    send(message) {
      queue = queue.then(async () => {
        for (const [to, reply] of JSON.parse(await kernel(id, message))) listeners[to]?.(reply);
      });
    }};
}
let close = null;
window.mount = async id => {
  close?.();
  const el = document.createElement("div");
  document.querySelector("main").replaceChildren(el);
  close = render({model: await connect(id), el, signal: new AbortController().signal});
};
"""

# Returns a sentence for each text that is too small, clipped, covered or overlapped.
LAYOUT_PROBLEMS = """(root, {minSize, maxHeight}) => {
  const problems = [];
  const frame = root.getBoundingClientRect();
  // Details that the user has opened follow the frame, where they cover nothing.
  const details = root.querySelector(".kl-facts-box");
  if (maxHeight && frame.height - (details?.offsetHeight ?? 0) > maxHeight + 0.5)
    problems.push(`the view is ${Math.round(frame.height)} px high, but only ${maxHeight} px fit`);
  if (root.scrollWidth > root.clientWidth + 1 || frame.right > innerWidth + 0.5)
    problems.push("the view is wider than its cell");
  const outside = (a, b, slack) => a.left < b.left - slack || a.right > b.right + slack
    || a.top < b.top - slack || a.bottom > b.bottom + slack;
  const overlap = (a, b) => Math.min(a.right, b.right) - Math.max(a.left, b.left) > 1
    && Math.min(a.bottom, b.bottom) - Math.max(a.top, b.top) > 1;
  for (const svg of root.querySelectorAll(".kl-drawing > svg")) {
    const canvas = svg.getBoundingClientRect();
    const texts = [...svg.querySelectorAll("text")].filter(t => t.textContent.trim()).map(t => {
      const {left, right, top, bottom, height} = t.getBoundingClientRect();
      const matrix = t.getScreenCTM();
      // A line's box includes empty space above and below the letters.
      const box = {left, right, top: top + height * 0.15, bottom: bottom - height * 0.12};
      const size = parseFloat(getComputedStyle(t).fontSize) * Math.hypot(matrix.a, matrix.b);
      return {element: t, name: JSON.stringify(t.textContent), box, size};
    });
    const labels = [...svg.querySelectorAll("g[data-kind=message]")];
    texts.forEach(({element, name, box, size}, index) => {
      if (size < minSize - 0.05) problems.push(`${name} is only ${size.toFixed(1)} px`);
      if (outside(box, canvas, 2)) problems.push(`${name} leaves the picture`);
      for (const other of texts.slice(index + 1))
        if (overlap(box, other.box)) problems.push(`${name} overlaps ${other.name}`);
      const piece = element.closest("g[data-key]");
      for (const shape of piece.querySelectorAll("rect")) {
        const edge = shape.getBoundingClientRect();
        const inRow = edge.top <= box.top && box.bottom <= edge.bottom;
        if (inRow && overlap(box, edge) && outside(box, edge, 1) && shape.hasAttribute("stroke"))
          problems.push(`${name} crosses the edge of its box`);
      }
      for (const label of labels)
        if (label !== piece && overlap(box, label.getBoundingClientRect()))
          problems.push(`${name} is covered by the label of a message`);
    });
  }
  const labels = [...root.querySelectorAll(".kl-track span")].filter(one => one.offsetWidth);
  labels.forEach((label, index) => {
    const box = label.getBoundingClientRect();
    if (outside(box, frame, 0)) problems.push(`"${label.textContent}" leaves the track`);
    for (const other of labels.slice(index + 1))
      if (overlap(box, other.getBoundingClientRect()))
        problems.push(`"${label.textContent}" overlaps "${other.textContent}" on the track`);
  });
  return problems;
}"""


def find_layout_problems(root, max_height=0):
    """Check the `.kl` element of a Playwright locator, in any page, including JupyterLab."""
    return root.evaluate(LAYOUT_PROBLEMS, {"minSize": MIN_FONT_SIZE, "maxHeight": max_height})


class Stage:
    """A browser with one page, which shows one view at a time."""

    def __init__(self, chromium="", *, browser=None, motion=False):
        """Start Chromium, or use a `browser` that Playwright has already started."""
        self.chromium = chromium or next(filter(None, map(shutil.which, BROWSERS)), None)
        self.browser, self.motion = browser, motion
        self.stack = contextlib.ExitStack()
        self.widgets, self.outbox, self.errors = {}, [], []
        self.screen = "cell"
        stage, ids = self, count(1)

        class Widget:
            def __init__(self):
                self.model_id = str(next(ids))
                stage.widgets[self.model_id] = self

            def on_msg(self, callback):
                self.callback = callback

            def send(self, message):
                stage.outbox.append((self.model_id, message))

            def close(self):
                pass

        self.widget_class = Widget

    def __enter__(self):
        if self.browser is None:
            from playwright.sync_api import sync_playwright

            playwright = self.stack.enter_context(sync_playwright())
            self.browser = playwright.chromium.launch(executable_path=self.chromium, args=FLAGS)
            self.stack.callback(self.browser.close)
        motion = "no-preference" if self.motion else "reduce"
        self.page = self.browser.new_page(reduced_motion=motion)
        self.stack.callback(self.page.close)
        self.page.set_default_timeout(120_000)
        self.page.on("pageerror", lambda error: self.errors.append(str(error)))
        self.page.expose_function("kernel", self._answer)
        self.page.set_content(
            f"<!DOCTYPE html><style>{assets.load_stylesheet()}body{{margin:0}}</style><main>"
        )
        self.page.add_script_tag(content=assets.load_module() + HOST, type="module")
        self.page.wait_for_function("() => window.mount", polling=20)
        self.root = self.page.locator(".kl").first
        return self

    def __exit__(self, *_):
        self.stack.close()

    def _answer(self, model_id, message):
        widget = self.widgets[model_id]
        if message is None:
            return json.dumps(widget.whole)
        widget.callback(widget, message, [])
        replies, self.outbox = self.outbox, []
        return json.dumps(replies)

    def show(self, view, screen="cell", theme="light"):
        """Show a view at its current step, on one of `SCREENS`."""
        self.screen = screen
        width, height = SCREENS[screen]
        self.page.set_viewport_size({"width": width, "height": height})
        view.projector = screen == "projector"
        view.live = LiveView(view, self.widget_class())
        self.outbox.clear()
        self.page.evaluate(
            "([id, light]) => { document.body.dataset.jpThemeLight = light; return mount(id); }",
            [view.live.widget.model_id, str(theme == "light").lower()],
        )
        self.wait()
        return self

    def wait(self):
        """Wait until the view has answered and all messages have landed."""
        idle = "() => !document.querySelector('.kl[aria-busy], .kl[data-moving]')"
        self.page.wait_for_function(idle, polling=20)
        assert self.errors == []

    def press(self, button):
        """Press a button, opening the menu first if necessary."""
        target = self.root.get_by_role("button", name=button, exact=True)
        if not target.count():
            Lab.menu(self.root)
        target.first.click()
        self.wait()

    def click(self, name):
        """Click the piece with this name."""
        self.root.locator(f'g[data-name="{name}"]').first.dispatch_event("click")
        self.wait()

    def layout_problems(self):
        """List text that is too small, clipped or overlapped, and whether the view is too big."""
        return find_layout_problems(
            self.root, 0 if self.screen == "phone" else SCREENS[self.screen][1]
        )

    def screenshot(self, path):
        """Save the view as a PNG file."""
        Path(path).parent.mkdir(parents=True, exist_ok=True)
        self.page.locator("main").screenshot(path=str(path))
        return path


def contact_sheet(paths, target, columns=2):
    """Combine screenshots into one image, so that you can review them at a glance."""
    from PIL import Image

    images = [Image.open(path) for path in paths]
    width, height = (max(image.size[axis] for image in images) + 6 for axis in (0, 1))
    sheet = Image.new("RGB", (width * columns, height * -(-len(images) // columns)), "gray")
    for index, image in enumerate(images):
        sheet.paste(image, (index % columns * width, index // columns * height))
    sheet.save(target)
