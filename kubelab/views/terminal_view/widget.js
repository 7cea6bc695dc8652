// The entry point of the terminal widget.

import { watchKernel } from "../core/web/kernel.js";
import { Terminal, TICK_MS } from "./terminal.js";

// The page sends these by itself, so no control is waiting for them.
const AUTOMATIC_TYPES = ["open", "tick", "check"];

export default {
  render({ model, el, signal }) {
    const post = (message) =>
      AUTOMATIC_TYPES.includes(message.type) ? kernel.post(message) : kernel.send(message);
    const terminal = new Terminal(el, post, { launch: model.get("launch") });
    const kernel = watchKernel(model, {
      root: terminal.root,
      signal,
      onMessage: (reply) => terminal.receive(reply),
      onLost: () => terminal.fileEditor.warn(),
      onReconnect: () => {
        terminal.forgetRequests();
        terminal.send("open");
      },
    });
    terminal.send("open");
    const timer = setInterval(() => terminal.tick(), TICK_MS);
    return () => {
      clearInterval(timer);
      terminal.close();
    };
  },
};
