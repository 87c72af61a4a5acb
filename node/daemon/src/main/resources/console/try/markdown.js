// SPDX-License-Identifier: Apache-2.0
// Shows a model's answer as Markdown. markdown-it parses it, and only the elements listed here are made of its tokens,
// so no text of a model ever becomes HTML.
import { html, useMemo } from "../ui/preact.js";
import { Copyable } from "../ui/widgets.js";

const parser = globalThis.markdownit({ html: false, breaks: true });

const ELEMENTS = new Set("p blockquote ul ol li table thead tbody tr th td strong em s".split(" "));
const WEB_LINK = /^(https?:\/\/|mailto:)/i;

/** Parsing repeats for each token of a stream, so a longer answer stays plain text. */
const MAX_CHARACTERS = 100_000;

const Link = ({ href, children }) =>
  WEB_LINK.test(href)
    ? html`
        <a href=${href} title=${href} target="_blank" rel="noopener noreferrer">${children}</a>
      `
    : children;

function leaf(token) {
  switch (token.type) {
    case "inline":
      return nest(token.children);
    case "fence":
    case "code_block":
      return html`
        <${Copyable} label="code" text=${token.content.replace(/\n$/, "")} />
      `;
    case "code_inline":
      return html`
        <code>${token.content}</code>
      `;
    case "softbreak":
    case "hardbreak":
      return html`
        <br />
      `;
    case "hr":
      return html`
        <hr />
      `;
    // An image would make the browser send whatever the model has put into its address.
    case "image":
      return html`
        <${Link} href=${token.attrGet("src")}>${token.content || "image"}<//>
      `;
    default:
      return token.content;
  }
}

function container(token, children) {
  if (token.type === "link_open")
    return html`
      <${Link} href=${token.attrGet("href")}>${children}<//>
    `;
  if (token.type === "heading_open")
    return html`
      <h3>${children}</h3>
    `;
  if (token.hidden || !ELEMENTS.has(token.tag)) return children;
  return html`
    <${token.tag} start=${token.attrGet("start") ?? undefined}>${children}<//>
  `;
}

/** Turns the flat list of opening and closing tokens into a tree. */
function nest(tokens) {
  /** @type {any[]} */
  const open = [{ token: null, children: [] }];
  for (const token of tokens) {
    if (token.nesting > 0) open.push({ token, children: [] });
    else if (token.nesting === 0) open.at(-1).children.push(leaf(token));
    else {
      const closed = open.pop();
      open.at(-1).children.push(container(closed.token, closed.children));
    }
  }
  return open[0].children;
}

export function Markdown({ text }) {
  const tree = useMemo(() => text.length <= MAX_CHARACTERS && nest(parser.parse(text, {})), [text]);
  return html`
    <div class=${tree ? "markdown" : ""}>${tree || text}</div>
  `;
}
