import type { Node, ParseRule, Schema } from "prosemirror-model";
import { parserFor, readHtml } from "./html-reader.ts";
import { type HtmlRules, writeHtml } from "./html-writer.ts";
import { Conversion, type FormatOptions } from "./options.ts";
import { checkSchema, documentFrom, type Exportable, textFrom } from "./sources.ts";

export type { FormatOptions, Loss } from "./options.ts";
export type { Exportable };

export interface ToHtmlOptions extends FormatOptions, HtmlRules {}

export interface FromHtmlOptions extends FormatOptions {
  /** Rules in the form of `parseDOM`, each with `node` or `mark`. They come before those of the schema. */
  readonly rules?: readonly ParseRule[] | undefined;
}

/** Returns a rich text or a ProseMirror document as HTML that runs no code. Throws `InvalidArgumentError`. */
export function toHtml(schema: Schema, source: Exportable, options: ToHtmlOptions = {}): string {
  const conversion = new Conversion(options);
  const { content, type } = documentFrom(schema, source, conversion);
  return conversion.finish("toHtml", writeHtml(type.schema, content, options, conversion));
}

/** Parses HTML. `assign` writes the resulting document to a rich text. Throws `InvalidArgumentError`. */
export function fromHtml(schema: Schema, html: string | Uint8Array, options: FromHtmlOptions = {}): Node {
  checkSchema(schema);
  const conversion = new Conversion(options);
  const document = readHtml(parserFor(schema, options.rules), textFrom(html, true), conversion);
  return conversion.finish("fromHtml", document);
}
