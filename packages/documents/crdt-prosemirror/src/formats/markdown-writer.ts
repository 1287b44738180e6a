import { MarkdownSerializer, type MarkdownSerializerState } from "prosemirror-markdown";
import { Fragment, type Mark, type Node } from "prosemirror-model";
import { headingLevel, languageOf, listStart } from "./html-rules.ts";
import { labelOf, writeHtml } from "./html-writer.ts";
import { backticksFor, escapeLine, escapeText, InlineWriter, type MarkRule } from "./markdown-inline.ts";
import { type Kind, kindOf } from "./names.ts";
import type { Conversion } from "./options.ts";

/** A rule of prosemirror-markdown's `MarkdownSerializer`. */
export type NodeRule = (state: MarkdownSerializerState, node: Node, parent: Node, index: number) => void;

/** Rules by the name of a node or mark. They replace the built-in rules. */
export interface MarkdownRules {
  readonly nodes?: Readonly<Record<string, NodeRule>> | undefined;
  readonly marks?: Readonly<Record<string, MarkRule>> | undefined;
}

/** The attributes that Markdown can express. */
const expressed: Partial<Record<Kind, readonly string[]>> = {
  heading: ["level"],
  codeBlock: ["language", "params"],
  bulletList: ["tight"],
  orderedList: ["tight", "start", "order"],
  taskItem: ["checked"],
  cell: ["colspan", "rowspan", "align"],
  header: ["colspan", "rowspan", "align"],
  image: ["src", "alt", "title"],
  link: ["href", "title"],
};

const alignments: Readonly<Record<string, string>> = { left: ":--", center: ":-:", right: "--:" };

export class MarkdownWriter {
  readonly #document: Node;
  readonly #rules: MarkdownRules;
  readonly #conversion: Conversion;
  readonly #inline: InlineWriter;
  readonly #serializer: MarkdownSerializer;
  /** The index of the top-level block that is being written. */
  #index = 0;

  constructor(document: Node, rules: MarkdownRules, conversion: Conversion) {
    this.#document = document;
    this.#rules = rules;
    this.#conversion = conversion;
    const own = (node: Node): string | undefined => rules.nodes?.[node.type.name] && this.#serialize(node);
    this.#inline = new InlineWriter({ conversion, marks: rules.marks ?? {}, own });
    const rule: NodeRule = (state, node, parent, index) => {
      state.renderInline = (block) => state.text(this.#inline.write(block), false);
      // The serializer gets one node at a time, in a copy of the document.
      const [around, at] = parent.type === document.type ? [document, this.#index] : [parent, index];
      const given = rules.nodes?.[node.type.name];
      if (given) given(state, node, around, at);
      else this.#block(state, node, around, at);
    };
    const names = Object.keys(document.type.schema.nodes);
    this.#serializer = new MarkdownSerializer(
      Object.fromEntries(names.map((name) => [name, rule])),
      {},
      { escapeExtraCharacters: /[<&]/g },
    );
  }

  write(): string {
    const document = this.#document;
    document.descendants((node) => {
      if (!this.#rules.nodes?.[node.type.name]) this.#checkAttributes(node);
      for (const mark of node.marks)
        if (node.isBlock)
          this.#conversion.lose("mark", mark.type.name, "is on a block, which Markdown cannot express");
        else if (!this.#rules.marks?.[mark.type.name]) this.#checkAttributes(mark);
    });
    const text = document.inlineContent ? this.#inline.write(document) : this.#blocks();
    return text === "" ? "" : `${text}\n`;
  }

  /** Writes one block at a time, because the serializer's time grows with the square of its output. */
  #blocks(): string {
    const blocks = this.#document.content.content.map((block, index) => {
      this.#index = index;
      return this.#serialize(block);
    });
    return blocks.filter((block) => block !== "").join("\n\n");
  }

  #serialize(node: Node): string {
    return this.#serializer.serialize(this.#document.copy(Fragment.from(node)), { tightLists: true });
  }

  #checkAttributes({ type, attrs }: Node | Mark): void {
    const kind = kindOf(type);
    if (kind === undefined) return;
    for (const [name, value] of Object.entries(attrs))
      if (value !== null && value !== type.spec.attrs?.[name]?.default && !expressed[kind]?.includes(name))
        this.#conversion.lose("attribute", `${type.name}.${name}`, "cannot be expressed in Markdown");
  }

  #block(state: MarkdownSerializerState, node: Node, parent: Node, index: number): void {
    const lines = (text: string): void => {
      state.text(text, false);
      state.closeBlock(node);
    };
    switch (kindOf(node.type)) {
      case "paragraph":
        // Markdown has no empty paragraphs. The only block of its parent needs none, because the schema adds it again.
        return lines(
          this.#inline.write(node) || (parent.childCount > 1 && !isTaskStart(parent, index) ? "&nbsp;" : ""),
        );
      case "heading":
        return lines(
          `${"#".repeat(headingLevel(node.attrs))} ${this.#inline.write(node, true).replace(/(?<= )#+$/, "\\$&")}`,
        );
      case "codeBlock": {
        const code = node.textContent.replace(/\r\n?/g, "\n");
        const fence = backticksFor(code, 3);
        return lines(
          `${fence}${languageOf(node.attrs).replace(/[\s`]+/g, " ")}\n${code}${code && "\n"}${fence}`,
        );
      }
      case "rule":
        return lines("---");
      case "image":
        return lines(escapeLine(this.#inline.image(node)));
      case "quote":
        return state.wrapBlock("> ", null, node, () => state.renderContent(node));
      case "bulletList":
      case "orderedList":
      case "taskList":
        return this.#list(state, node, parent, index);
      case "taskItem":
        state.write(node.attrs.checked ? "[x] " : "[ ] ");
        return state.renderContent(node);
      case "item":
        return state.renderContent(node);
      case "table":
        return lines(this.#table(node));
      default:
        this.#conversion.lose("node", node.type.name, "has no rule for Markdown");
        if (node.isLeaf) return lines(escapeLine(escapeText(labelOf(node))));
        return node.inlineContent ? lines(this.#inline.write(node)) : state.renderContent(node);
    }
  }

  #list(state: MarkdownSerializerState, list: Node, parent: Node, index: number): void {
    const isList = (node: Node | null): boolean => node !== null && /List$/.test(kindOf(node.type) ?? "");
    // Adjacent lists stay apart only if their markers differ.
    let isOdd = false;
    for (let at = index - 1; at >= 0 && isList(parent.child(at)); at--) isOdd = !isOdd;
    const isOrdered = kindOf(list.type) === "orderedList";
    const start = isOrdered ? listStart(list.attrs) : 1;
    // Only some lists can directly follow a paragraph. All others need an empty line.
    const before = index > 0 ? parent.child(index - 1) : undefined;
    if (
      before &&
      (start !== 1 || !list.firstChild?.firstChild?.textContent || kindOf(before.type) !== "paragraph")
    )
      state.write();
    const width = isOrdered ? String(start + list.childCount - 1).length + 2 : 2;
    const marker = (at: number): string =>
      isOrdered ? `${start + at}${isOdd ? ")" : "."}` : isOdd ? "+" : "*";
    state.renderList(list, " ".repeat(width), (at) => marker(at).padEnd(width));
  }

  #table(table: Node): string {
    const rows = table.content.content.map((row) => row.content.content);
    const isSimple = (cell: Node, row: number): boolean =>
      (cell.attrs.colspan ?? 1) === 1 &&
      (cell.attrs.rowspan ?? 1) === 1 &&
      (kindOf(cell.type) === "header") === (row === 0) &&
      (cell.inlineContent || (cell.childCount === 1 && kindOf(cell.firstChild!.type) === "paragraph"));
    const [head = []] = rows;
    if (
      head.length === 0 ||
      !rows.every((row, at) => row.length === head.length && row.every((cell) => isSimple(cell, at)))
    )
      // An empty line would end the HTML block.
      return writeHtml(table.type.schema, Fragment.from(table), {}, this.#conversion).replaceAll(
        "\n",
        "&#10;",
      );
    const line = (cells: readonly string[]): string => `| ${cells.join(" | ")} |`;
    const textOf = (cell: Node): string =>
      this.#inline.write(cell.inlineContent ? cell : cell.firstChild!, true).replaceAll("|", "\\|");
    const [first, ...others] = rows.map((row) => line(row.map(textOf)));
    const rulers = head.map(({ attrs }) =>
      Object.hasOwn(alignments, attrs.align) ? alignments[attrs.align]! : "---",
    );
    return [first, line(rulers), ...others].join("\n");
  }
}

function isTaskStart(parent: Node, index: number): boolean {
  return index === 0 && kindOf(parent.type) === "taskItem";
}
