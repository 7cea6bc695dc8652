// Works around two problems of the Jupyter model behind the `model` that anywidget gives a widget.
// Both workarounds use private interfaces, so the widget must render even if they fail.

// Return Jupyter's own model, or null in another host. Backbone's `set` returns it.
function findJupyterModel(model) {
  const inner = model.set("still_key", model.get("still_key"));
  return inner?.once ? inner : null;
}

// Return the message handler that anywidget overrides, however many classes lie between the two.
function findBaseHandler(inner) {
  let base = inner;
  while (base?._handle_comm_msg === inner._handle_comm_msg) base = Object.getPrototypeOf(base);
  return base?._handle_comm_msg;
}

// If a widget takes more than two seconds to load, anywidget drops all of the kernel's messages to
// it, forever. In that case, pass them to anywidget's base class, and fetch the state again.
// Do not await this in `initialize`, because anywidget holds messages until that has returned.
async function ensureConnected(inner) {
  try {
    // A working model ignores a message without a method.
    await inner._handle_comm_msg?.({ content: { data: {} } });
  } catch {
    const handle = findBaseHandler(inner);
    if (!inner.comm || !handle) return;
    await new Promise((resolve, reject) => {
      const receive = async (message) => {
        await handle.call(inner, message);
        if (message.content.data.state?.whole) resolve();
      };
      inner.comm.on_msg((message) => receive(message).catch(reject));
      inner.comm.send({ method: "request_state" }, {});
    });
  }
}

// JupyterLab keeps a closed model for as long as its kernel, with a copy of the script and styles.
function releaseSources(inner) {
  for (const state of [inner.attributes, inner._previousAttributes])
    if (state) state._esm = state._css = "";
}

// A published page, or a notebook that was saved with its widgets' state, has models but no kernel.
const hasNoKernel = (inner) => inner?.comm_live === false && !inner.comm;

// Wrap a widget so that it renders only once it hears the kernel, and stays small when it is closed.
function guardModel(widget) {
  let connected = null;
  let inner = null;
  return {
    initialize(context) {
      inner = findJupyterModel(context.model);
      if (hasNoKernel(inner)) return;
      inner?.once("destroy", () => releaseSources(inner));
      connected = inner && ensureConnected(inner).catch(console.warn);
      return widget.initialize({ ...context, connected });
    },
    async render(context) {
      await connected;
      if (hasNoKernel(inner)) {
        // Any widget but one in a container follows its still, which stays in sight.
        context.el.innerHTML = context.model.get("embedded_still");
        return;
      }
      return widget.render?.({ ...context, jupyterModel: inner });
    },
  };
}
