import { DOMParser, type Node, type ParseRule, type Schema, type TagParseRule } from "prosemirror-model";
import { parseHtml } from "#dom";
import { defaultParseRules } from "./html-rules.ts";
import { tags } from "./names.ts";
import { cleanOfficeHtml, unwrap } from "./office-html.ts";
import type { Conversion } from "./options.ts";
import { isSafeAttribute } from "./safe-html.ts";
import { depthMax, tooDeep } from "./sources.ts";

/** Elements whose content is not text for readers. */
const embedded = ["script", "iframe", "object", "embed", "video", "audio", "svg", "canvas"];
/** Elements that mean more than their text. */
export const meaningful: ReadonlySet<string> = new Set([...Object.values(tags).flat(), ...embedded, "math"]);
/** Blocks that ProseMirror takes for inline elements if no rule matches. Their words would run together. */
const unknownBlocks = ["td", "th", "tr", "dt", "summary", "details", "main", "nav", "center"];

export function parserFor(schema: Schema, own: readonly ParseRule[] = []): DOMParser {
  const rules = [...own, ...DOMParser.fromSchema(schema).rules, ...defaultParseRules(schema)];
  return new DOMParser(
    schema,
    rules.flatMap((rule) => [...keepingSpace(schema, rule), rule]),
  );
}

/** A copy of a text block's rule for elements that show all their spaces. */
function keepingSpace(schema: Schema, rule: ParseRule): TagParseRule[] {
  if (rule.tag === undefined || !schema.nodes[rule.node ?? ""]?.isTextblock) return [];
  const { attrs = null } = rule;
  const getAttrs: TagParseRule["getAttrs"] = (element) =>
    element.style.whiteSpace === "pre-wrap" && (rule.getAttrs ? rule.getAttrs(element) : attrs);
  return [{ ...rule, getAttrs, preserveWhitespace: "full" }];
}

export function readHtml(parser: DOMParser, html: string, conversion: Conversion): Node {
  const document = parseHtml(html);
  checkDepth(document.body, 0);
  cleanOfficeHtml(document);
  const rules = parser.rules.filter((rule) => rule.tag !== undefined);
  const ruleOf = (element: HTMLElement): TagParseRule | undefined =>
    rules.find((rule) => element.matches(rule.tag) && rule.getAttrs?.(element) !== false);
  const prepare = (element: HTMLElement): void => {
    const name = element.localName;
    for (const attribute of [...element.attributes])
      if (!isSafeAttribute(element, attribute, conversion)) element.removeAttribute(attribute.name);
    const needsRule = meaningful.has(name) || unknownBlocks.includes(name);
    const rule = needsRule ? ruleOf(element) : undefined;
    if (needsRule && !rule && isLoss(element))
      conversion.lose("element", name, "has no node or mark in the schema");
    if (!rule && embedded.includes(name)) return element.remove();
    if (!rule && name === "img") return element.replaceWith(element.getAttribute("alt") ?? "");
    for (const child of [...element.children]) prepare(child as HTMLElement);
    if (name === "p") tidyParagraph(element);
    // A table has no place for its caption, and the parser would end the table there.
    if (name === "caption") element.parentElement!.before(blockOf(element));
    if (!rule && unknownBlocks.includes(name)) element.replaceWith(blockOf(element));
  };
  const isBlock = (element: Element): boolean =>
    parser.schema.nodes[ruleOf(element as HTMLElement)?.node ?? ""]?.isBlock === true;
  const tidyParagraph = (paragraph: HTMLElement): void => {
    const text = paragraph.textContent!;
    const images = [...paragraph.querySelectorAll("img")];
    // If images are blocks, their paragraph would remain as an empty one.
    if (text.trim() === "" && images.length > 0 && images.every(isBlock)) unwrap(paragraph);
    // Word and Markdown write an empty paragraph with a no-break space.
    else if (
      text === "\u00a0" &&
      ![...paragraph.querySelectorAll("*")].some(({ localName }) => meaningful.has(localName))
    )
      paragraph.replaceChildren();
  };
  for (const child of [...document.body.children]) prepare(child as HTMLElement);
  return parser.parse(document.body);
}

/** Anchors without a target, and elements that their own style has switched off, mean nothing. */
function isLoss(element: HTMLElement): boolean {
  const name = element.localName;
  if (name === "a") return element.hasAttribute("href");
  if (["tr", "td", "th", "li"].includes(name) || element.matches("pre > code")) return false;
  return (
    meaningful.has(name) && element.style.fontWeight !== "normal" && element.style.fontStyle !== "normal"
  );
}

/** Moves an element's content into a new <div>. */
function blockOf(element: Element): Element {
  const block = element.ownerDocument.createElement("div");
  while (element.firstChild) block.append(element.firstChild);
  return block;
}

function checkDepth(element: Element, depth: number): void {
  if (depth > depthMax) throw tooDeep();
  for (const child of element.children) checkDepth(child, depth + 1);
}
