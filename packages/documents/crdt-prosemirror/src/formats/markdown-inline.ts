import type { Mark, Node } from "prosemirror-model";
import { labelOf } from "./html-writer.ts";
import { createMarkdownIt } from "./markdown-reader.ts";
import { type Kind, kindOf, tags } from "./names.ts";
import type { Conversion } from "./options.ts";

/** The Markdown before and after the text of a mark. */
export interface MarkRule {
  readonly open: string | ((mark: Mark) => string);
  readonly close: string | ((mark: Mark) => string);
}

export interface InlineParts {
  readonly conversion: Conversion;
  readonly marks: Readonly<Record<string, MarkRule>>;
  /** Returns the Markdown of an inline node if the caller has a rule for it. */
  readonly own: (node: Node) => string | undefined;
}

const delimiters: Partial<Record<Kind, string>> = { strong: "**", emphasis: "*", strike: "~~" };
const markdown = createMarkdownIt();

const entityOf = (character: string): string => `&#${character.codePointAt(0)};`;

export function escapeText(text: string): string {
  return text
    .replace(/[\\`*~[\]]|&(?=[#\w]*(;|$))|(?<![\p{L}\p{N}])_|_(?![\p{L}\p{N}])/gu, "\\$&")
    .replaceAll("<", "&lt;")
    .replace(/[\n\r]/g, entityOf);
}

/** Escapes what would begin another block, and the spaces that Markdown trims. */
export function escapeLine(line: string): string {
  return line
    .replace(/^[#>+=|:-]/, "\\$&")
    .replace(/^(\d+)([.)])(?=\s|$)/, "$1\\$2")
    .replace(/^\s|\s$/g, entityOf);
}

function targetOf(url: string, title: unknown): string {
  const escaped = (text: string): string =>
    text.replace(/[\\"()<>]|&(?=#?\w+;)/g, "\\$&").replace(/\p{Cc}/gu, entityOf);
  const destination = url === "" || url.includes(" ") ? `<${escaped(url)}>` : escaped(url);
  return title ? `(${destination} "${escaped(String(title))}")` : `(${destination})`;
}

/** Returns a run of backticks that the text does not contain. */
export function backticksFor(text: string, lengthMin: number): string {
  const runs = text.match(/`+/g) ?? [];
  return "`".repeat(runs.reduce((most, { length }) => Math.max(most, length + 1), lengthMin));
}

/**
 * Writes the content of text blocks. The writer of prosemirror-markdown is not used for it, because that one leaves HTML in text
 * unescaped, and writes delimiters in places where Markdown ignores them.
 */
export class InlineWriter {
  readonly #parts: InlineParts;

  constructor(parts: InlineParts) {
    this.#parts = parts;
  }

  /** `isOneLine`: the block is a heading or a table cell. */
  write(block: Node, isOneLine = false): string {
    const nodes = block.content.content.map((node) =>
      node.mark(node.marks.filter((mark) => this.#keeps(mark))),
    );
    const written = (withTags: boolean): string => {
      // Only breaks write line ends. Markdown has no break at the end of a block, and a tag alone would begin an HTML block.
      const text = this.#run(nodes, withTags, isOneLine).replace(/\\\n$/, "<br>");
      return text
        .replace(/^<br>$/, "<span><br></span>")
        .split("\n")
        .map(escapeLine)
        .join("\n");
    };
    const plain = written(false);
    if (nodes.every(({ marks }) => marks.length === 0)) return plain;
    // Delimiters do not count in some places, such as `**"a"**b`. Tags count everywhere.
    const tagged = written(true);
    return markdown.renderInline(plain) === markdown.renderInline(tagged) ? plain : tagged;
  }

  image(node: Node): string {
    const { src, alt, title } = node.attrs;
    const [url, text] = [String(src ?? ""), escapeText(String(alt ?? ""))];
    return this.#parts.conversion.allowsUrl(url, true) ? `![${text}]${targetOf(url, title)}` : text;
  }

  #keeps({ type, attrs }: Mark): boolean {
    const { conversion, marks } = this.#parts;
    if (Object.hasOwn(marks, type.name)) return true;
    if (kindOf(type) === "link") return conversion.allowsUrl(String(attrs.href ?? ""));
    if (kindOf(type) === undefined) conversion.lose("mark", type.name, "has no rule for Markdown");
    return kindOf(type) !== undefined;
  }

  /** The mark that spans the most nodes is written outermost. */
  #run(nodes: readonly Node[], withTags: boolean, isOneLine: boolean): string {
    const parts: string[] = [];
    for (let from = 0; from < nodes.length;) {
      let [outer, to]: [Mark | undefined, number] = [undefined, from + 1];
      for (const mark of nodes[from]!.marks.filter((mark) => !this.#isCode(mark))) {
        let end = from + 1;
        while (end < nodes.length && mark.isInSet(nodes[end]!.marks)) end++;
        if (outer === undefined || end > to) [outer, to] = [mark, end];
      }
      const inside = nodes
        .slice(from, to)
        .map((node) => node.mark(outer?.removeFromSet(node.marks) ?? node.marks));
      const part = outer
        ? this.#marked(outer, this.#run(inside, withTags, isOneLine), withTags)
        : this.#leaf(inside[0]!, withTags, isOneLine);
      // An exclamation mark would turn the link after it into an image.
      if (part.startsWith("[") && parts.at(-1)?.endsWith("!")) parts.push(`${parts.pop()!.slice(0, -1)}\\!`);
      if (part !== "") parts.push(part);
      from = to;
    }
    return parts.join("");
  }

  #isCode({ type }: Mark): boolean {
    return kindOf(type) === "code" && !Object.hasOwn(this.#parts.marks, type.name);
  }

  #marked(mark: Mark, content: string, withTags: boolean): string {
    if (Object.hasOwn(this.#parts.marks, mark.type.name)) {
      const { open, close } = this.#parts.marks[mark.type.name]!;
      return [open, content, close].map((part) => (typeof part === "string" ? part : part(mark))).join("");
    }
    const kind = kindOf(mark.type)!;
    // A delimiter at the start of a line does not close a mark.
    const inner = content.replace(/\\\n$/, "<br>");
    if (kind === "link") return `[${inner}]${targetOf(String(mark.attrs.href ?? ""), mark.attrs.title)}`;
    const [delimiter, tag] = [delimiters[kind], tags[kind][0]];
    if (delimiter === undefined) return `<${tag}>${inner}</${tag}>`;
    // Spaces must be outside the delimiters.
    const [from, to] = [/^ */.exec(inner)![0].length, inner.length - /(?<! ) *$/.exec(inner)![0].length];
    if (from >= to) return inner;
    const [open, close] = withTags ? [`<${tag}>`, `</${tag}>`] : [delimiter, delimiter];
    return inner.slice(0, from) + open + inner.slice(from, to) + close + inner.slice(to);
  }

  #leaf(node: Node, withTags: boolean, isOneLine: boolean): string {
    if (node.isText && node.marks.length > 0) return codeSpan(node.text!, withTags);
    if (node.isText) return escapeText(node.text!);
    const own = this.#parts.own(node);
    if (own !== undefined) return own;
    if (kindOf(node.type) === "break") return isOneLine ? "<br>" : "\\\n";
    if (kindOf(node.type) === "image") return this.image(node);
    this.#parts.conversion.lose("node", node.type.name, "has no rule for Markdown");
    return escapeText(labelOf(node));
  }
}

function codeSpan(text: string, withTags: boolean): string {
  // A line end would let the rest leave the span, and a line that begins with "[...]:" is a definition.
  if (withTags || /[\n\r]|\]:/.test(text)) return `<code>${escapeText(text)}</code>`;
  const ticks = backticksFor(text, 1);
  const space = /^`|`$|^ .* $/.test(text) && text.trim() !== "" ? " " : "";
  return ticks + space + text + space + ticks;
}
