import Markdown from "markdown-it";
import type { DOMParser } from "prosemirror-model";
import { meaningful } from "./html-reader.ts";
import { kindOf } from "./names.ts";
import type { Conversion } from "./options.ts";
import { escapeHtml } from "./safe-html.ts";
import { tooDeep } from "./sources.ts";

export type MarkdownIt = InstanceType<typeof Markdown>;
type Token = ReturnType<MarkdownIt["parse"]>[number];

/** markdown-it skips content below this level without an error. */
const levelMax = 100;
const layoutTags =
  /^(span|div|font|center|small|kbd|ins|abbr|cite|details|summary|section|figure|figcaption|picture|source|caption|thead|tbody|tfoot|colgroup|col|dl|dt|dd|input|label)$/;

/** CommonMark with tables, strikethrough and HTML. */
export function createMarkdownIt(): MarkdownIt {
  const markdown = new Markdown({ html: true });
  // URLs stay as they were written. The HTML reader checks them.
  markdown.normalizeLink = (url) => url;
  markdown.validateLink = () => true;
  return markdown;
}

/** Converts Markdown to HTML, so that the schema's own rules decide which nodes it becomes. */
export function htmlOfMarkdown(
  parser: DOMParser,
  source: string,
  conversion: Conversion,
  extend?: (markdown: MarkdownIt) => void,
): string {
  const markdown = createMarkdownIt();
  const types = Object.values(parser.schema.nodes);
  const hasLanguage = types.some(
    (type) => kindOf(type) === "codeBlock" && ["language", "params"].some((name) => type.spec.attrs?.[name]),
  );
  const code = ({ info, content }: Token): string => {
    const params = markdown.utils.unescapeAll(info).trim();
    if (params && !hasLanguage)
      conversion.lose("attribute", "language", "of code blocks is not in the schema");
    const language = params && ` class="language-${escapeHtml(params.split(/\s/)[0]!)}"`;
    const text = escapeHtml(content.replace(/\n$/, ""));
    return `<pre data-params="${escapeHtml(params)}"><code${language}>${text}</code></pre>`;
  };
  // In `List<String>`, the author hardly meant an element.
  const html = ({ content }: Token): string => {
    if (content.includes("<!--")) conversion.lose("element", "comment", "has no node or mark in the schema");
    return content.replace(/<(?=\/?([a-z][\w-]*))/gi, (bracket, name) =>
      isTag(parser, name) ? bracket : "&lt;",
    );
  };
  const rule = (render: (token: Token) => string) => (tokens: Token[], at: number) => render(tokens[at]!);
  Object.assign(markdown.renderer.rules, {
    fence: rule(code),
    code_block: rule(code),
    html_inline: rule(html),
    html_block: rule(html),
    image: rule(image),
    softbreak: () => " ",
    hardbreak: () => "<br>",
  });
  // Only a paragraph keeps its spaces.
  if (!types.some((type) => kindOf(type) === "cell" && type.inlineContent))
    for (const name of ["th_open", "td_open"])
      markdown.renderer.rules[name] = (tokens, at, options, _, renderer) =>
        `${renderer.renderToken(tokens, at, options)}<p style="white-space: pre-wrap">`;
  extend?.(markdown);
  const environment = {};
  const tokens = markdown.parse(source, environment);
  if (tokens.some(({ level }) => level >= levelMax - 1)) throw tooDeep();
  annotate(
    tokens,
    types.some((type) => kindOf(type) === "taskItem"),
  );
  return markdown.renderer.render(tokens, markdown.options, environment);
}

function isTag({ rules }: DOMParser, tag: string): boolean {
  const name = tag.toLowerCase();
  return (
    meaningful.has(name) || layoutTags.test(name) || rules.some(({ tag }) => tag?.split(/[^\w-]/)[0] === name)
  );
}

function image(token: Token): string {
  const textOf = ({ children, content }: Token): string => children?.map(textOf).join("") ?? content;
  const attributes = { src: token.attrGet("src"), alt: textOf(token) || null, title: token.attrGet("title") };
  const written = Object.entries(attributes).map(([name, value]) =>
    value === null ? "" : ` ${name}="${escapeHtml(String(value))}"`,
  );
  return `<img${written.join("")}>`;
}

/** Adds the attributes that schemas read: tight lists, tasks, and blocks that keep their spaces. */
function annotate(tokens: readonly Token[], hasTasks: boolean): void {
  const lists: { readonly token: Token; readonly items: number[] }[] = [];
  for (const [at, token] of tokens.entries()) {
    if (token.type.endsWith("_list_open")) lists.push({ token, items: [] });
    else if (token.type === "list_item_open") lists.at(-1)!.items.push(at);
    else if (token.type.endsWith("_list_close")) {
      const list = lists.pop()!;
      if (hasTasks && list.token.tag === "ul") markTasks(tokens, list.token, list.items);
    } else if (token.tag === "p" || /^h\d$/.test(token.tag)) {
      if (token.hidden) lists.at(-1)?.token.attrSet("data-tight", "true");
      token.hidden = false;
      if (token.nesting === 1) token.attrSet("style", "white-space: pre-wrap");
    }
  }
}

const checkbox = /^\[([ xX])\]( |$)/;

/** A list becomes a task list if all its items begin with a checkbox. */
function markTasks(tokens: readonly Token[], list: Token, items: readonly number[]): void {
  if (!items.every((at) => tokens[at + 1]!.tag === "p" && checkbox.test(tokens[at + 2]!.content))) return;
  list.attrSet("data-type", "taskList");
  for (const at of items) {
    const { content, children } = tokens[at + 2]!;
    tokens[at]!.attrSet("data-type", "taskItem");
    tokens[at]!.attrSet("data-checked", String(content[1] !== " "));
    children![0]!.content = children![0]!.content.replace(checkbox, "");
  }
}
