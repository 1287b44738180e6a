import { schema } from "prosemirror-schema-basic";
import { fromHtml, toHtml } from "../../src/formats/html.ts";
import { fromMarkdown, toMarkdown } from "../../src/formats/markdown.ts";

/** Converts HTML to Markdown and back. The same code runs in a page and on a server. */
export function convert(html: string): string[] {
  const losses: string[] = [];
  const options = { onLoss: ({ name }: { name: string }) => losses.push(name) };
  const markdown = toMarkdown(schema, fromHtml(schema, html, options), options);
  return [markdown, toHtml(schema, fromMarkdown(schema, markdown, options), options), ...losses];
}
