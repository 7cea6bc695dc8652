// The entry point of the terminal widget.

import { Terminal, TICK_MS } from "./terminal.js";

export default {
  render({ model, el }) {
    const terminal = new Terminal(el, (message) => model.send(message));
    const receive = (reply) => terminal.receive(reply);
    model.on("msg:custom", receive);
    terminal.send("open");
    const timer = setInterval(() => terminal.tick(), TICK_MS);
    return () => {
      clearInterval(timer);
      model.off("msg:custom", receive);
    };
  },
};
