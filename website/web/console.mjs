// The playground's terminal: the notebooks' line editor, with a font that fits kubectl's tables.
import { LineEditor } from "./line_editor.mjs";

const MIN_COLUMNS = 100;
// The largest size that leaves room for MIN_COLUMNS is used.
const FONT_SIZES = [15, 14, 13, 12];

export class Console extends LineEditor {
  constructor(parent, options) {
    super(parent, options);
    this.columns = MIN_COLUMNS;
    this.fit();
    new ResizeObserver(() => this.fit()).observe(parent);
  }

  fit() {
    const { parent, columns } = this;
    if (!parent.clientWidth) return;
    const ruler = this.output.appendChild(document.createElement("span"));
    Object.assign(ruler, { textContent: "x".repeat(MIN_COLUMNS), style: "white-space: pre" });
    for (const size of FONT_SIZES) {
      parent.style.fontSize = `${size}px`;
      this.columns = Math.floor((MIN_COLUMNS * parent.clientWidth) / ruler.offsetWidth);
      if (this.columns >= MIN_COLUMNS) break;
    }
    ruler.remove();
    this.fitInput();
    parent.dataset.columns = this.columns;
    if (this.columns !== columns && this.prompt.textContent) this.send("resize", this.columns);
  }
}
