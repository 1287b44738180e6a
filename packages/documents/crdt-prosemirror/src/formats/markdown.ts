import type { Node, Schema } from "prosemirror-model";
import type { FromHtmlOptions } from "./html.ts";
import { parserFor, readHtml } from "./html-reader.ts";
import { htmlOfMarkdown, type MarkdownIt } from "./markdown-reader.ts";
import { type MarkdownRules, MarkdownWriter } from "./markdown-writer.ts";
import { Conversion, type FormatOptions } from "./options.ts";
import { checkSchema, documentFrom, type Exportable, textFrom } from "./sources.ts";

export type { MarkRule } from "./markdown-inline.ts";
export type { NodeRule } from "./markdown-writer.ts";
export type { FormatOptions, Loss } from "./options.ts";
export type { Exportable };

export interface ToMarkdownOptions extends FormatOptions, MarkdownRules {}

export interface FromMarkdownOptions extends FromHtmlOptions {
  /** Adds syntax, for example with `markdown.use(plugin)`. The schema's rules and `rules` read the resulting HTML. */
  readonly extend?: ((markdown: MarkdownIt) => void) | undefined;
}

/** Returns a rich text or a ProseMirror document as Markdown. Throws `InvalidArgumentError`. */
export function toMarkdown(schema: Schema, source: Exportable, options: ToMarkdownOptions = {}): string {
  const conversion = new Conversion(options);
  const document = documentFrom(schema, source, conversion);
  return conversion.finish("toMarkdown", new MarkdownWriter(document, options, conversion).write());
}

/** Parses Markdown. `assign` writes the resulting document to a rich text. Throws `InvalidArgumentError`. */
export function fromMarkdown(
  schema: Schema,
  markdown: string | Uint8Array,
  options: FromMarkdownOptions = {},
): Node {
  checkSchema(schema);
  const conversion = new Conversion(options);
  const parser = parserFor(schema, options.rules);
  const html = htmlOfMarkdown(parser, textFrom(markdown, false), conversion, options.extend);
  return conversion.finish("fromMarkdown", readHtml(parser, html, conversion));
}
