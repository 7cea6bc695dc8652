// The little Markdown that tasks and verdicts use.

const wrapIn = (tag, ...children) => {
  const node = document.createElement(tag);
  node.append(...children);
  return node;
};

// Split text into plain strings, and elements for fenced blocks, `code` and **bold**.
export function renderInlineCode(text) {
  return text.split(/(\n*```\w*\n.*?```\n*|`+[^`]+`+|\*\*[^\s*][^*]*\*\*)/s).map((part, at) => {
    if (at % 2 === 0) return part;
    const block = part.match(/```\w*\n(.*)```/s);
    if (block) return wrapIn("pre", block[1]);
    if (part[0] === "`") return wrapIn("code", part.replaceAll("`", ""));
    return wrapIn("b", ...renderInlineCode(part.slice(2, -2)));
  });
}

// As in Markdown, a single line break continues the paragraph unless a list item follows.
export function renderTask(text) {
  const join = (match) => (match[0] === "`" ? match : " ");
  return renderInlineCode(text.replace(/```.*?```\n?|(?<=\S)\n *(?![\s*-]|\d+\. |```)/gs, join));
}

// A wide table scrolls, so that its columns line up. A line that ends in a message is wrapped.
export const isTableRow = (line, gap = 3) =>
  /^(\+-[-+]*\+|\| .* \|)$/.test(line.trimEnd()) ||
  new RegExp(`\\S {${gap},}\\S+( \\S+)?$`).test(line.trimEnd());
