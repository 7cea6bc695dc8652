// The browser side of saved_output.py. It hides the still of a live widget and keeps it up to date.

// How long a widget must stay unchanged before its still is replaced.
const PAUSE_MS = 400;
// A still is the output just before its widget. Front ends wrap outputs to different depths, and
// `:last-child` keeps the rule from matching the cell above, in which a widget follows the still.
const BEFORE_WIDGET = ":has(+ * .kubelab-live)";
const LIVE_STILLS = [
  `.jp-OutputArea-child:has(> * > .kubelab-still)${BEFORE_WIDGET}`,
  ...[0, 1, 2, 3].map(
    (depth) => `${BEFORE_WIDGET}${" > :last-child".repeat(depth)} > .kubelab-still`,
  ),
];

// JupyterLab ignores display updates after the page is reloaded or the cell is moved, although the
// widget is still live. Write the still into the notebook if the update has not done that.
function storeStill(model) {
  const data = model.get("still");
  if (!data["text/html"]) return;
  for (const { outputs } of model.widget_manager?.context?.model?.cells ?? []) {
    for (let index = 0; index < (outputs?.length ?? 0); index++) {
      const { data: stored, metadata } = outputs.get(index);
      if (metadata.kubelab?.still_key !== model.get("still_key")) continue;
      if (JSON.stringify(stored) !== JSON.stringify(data))
        outputs.set(index, { output_type: "display_data", data, metadata });
    }
  }
}

// Import a module from its compressed source, which is encoded in base64.
async function importPacked(text) {
  const bytes = Uint8Array.from(atob(text), (character) => character.charCodeAt(0));
  const stream = new Blob([bytes]).stream().pipeThrough(new DecompressionStream("deflate"));
  const source = await new Response(stream).arrayBuffer();
  return import(URL.createObjectURL(new Blob([source], { type: "text/javascript" })));
}

function addStill(widget) {
  // A widget that is never displayed has no still.
  if (!widget.render) return widget;
  return {
    initialize({ model }) {
      let timer = null;
      const reportPause = () => {
        model.set("pauses", model.get("pauses") + 1);
        // A notebook that was closed during the pause has no kernel.
        if (model.widget_manager?.kernel !== null) model.save_changes();
        // learn/saved_work/work_copies.js listens, because the widget may have changed a student's work.
        window.dispatchEvent(new CustomEvent("kubelab-widget-paused", { detail: model }));
      };
      const onChange = () => {
        clearTimeout(timer);
        timer = setTimeout(reportPause, PAUSE_MS);
      };
      // The updates that follow a served cluster leave the still as it is.
      model.on("msg:custom", (message) => message?.follows || onChange());
      model.on("change:whole", onChange);
      model.on("change:still", () => storeStill(model));
      return () => clearTimeout(timer);
    },
    render(context) {
      const style = document.createElement("style");
      style.textContent = `${LIVE_STILLS.join(", ")} { display: none }`;
      // The widget measures itself while it renders, so it has to be visible first.
      context.el.classList.add("kubelab-live");
      const cleanUp = widget.render(context);
      context.el.append(style);
      return cleanUp;
    },
  };
}
