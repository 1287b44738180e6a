import {
  type DOMOutputSpec,
  DOMSerializer,
  type Fragment,
  type Mark,
  type Node,
  type Schema,
} from "prosemirror-model";
import { parseHtml } from "#dom";
import { defaultOutput } from "./html-rules.ts";
import type { Conversion } from "./options.ts";
import { safeHtmlOf } from "./safe-html.ts";

/** Rules by the name of a node or mark. They have the form of `toDOM`, and replace those of the schema. */
export interface HtmlRules {
  readonly nodes?: Readonly<Record<string, (node: Node) => DOMOutputSpec>> | undefined;
  readonly marks?: Readonly<Record<string, (mark: Mark, inline: boolean) => DOMOutputSpec>> | undefined;
}

/** The text that stands for a leaf without a rule, such as a mention. */
export function labelOf({ textContent, attrs }: Node): string {
  return textContent || String(attrs.label ?? attrs.alt ?? "");
}

export function writeHtml(
  schema: Schema,
  content: Fragment,
  rules: HtmlRules,
  conversion: Conversion,
): string {
  const output = (kind: "node" | "mark", of: Node | Mark, toDom: () => DOMOutputSpec | undefined) => {
    try {
      const spec = toDom() ?? defaultOutput(of);
      if (spec === undefined) conversion.lose(kind, of.type.name, "has no rule for HTML");
      else if (hasValidTag(spec)) return spec;
      else conversion.lose("attribute", of.type.name, "has attributes that result in an invalid tag");
    } catch (error) {
      // One node with unexpected attributes must not prevent the export of a whole document.
      conversion.lose(kind, of.type.name, `has a toDOM that failed: ${String(error)}`);
    }
    return defaultOutput(of);
  };
  const nodeOutput = (node: Node): DOMOutputSpec => {
    const spec = rules.nodes?.[node.type.name]?.(node) ??
      output("node", node, () => node.type.spec.toDOM?.(node)) ?? [
        node.isInline ? "span" : "div",
        node.isLeaf ? labelOf(node) : 0,
      ];
    return node.isTextblock && !node.type.spec.code && hasCollapsingSpace(node) ? keepingSpace(spec) : spec;
  };
  const markOutput = (mark: Mark, inline: boolean): DOMOutputSpec =>
    rules.marks?.[mark.type.name]?.(mark, inline) ??
    output("mark", mark, () => mark.type.spec.toDOM?.(mark, inline)) ?? [inline ? "span" : "div", 0];
  const serializer = new DOMSerializer(
    Object.fromEntries(
      Object.keys(schema.nodes).flatMap((name) => (name === "text" ? [] : [[name, nodeOutput]])),
    ),
    Object.fromEntries(Object.keys(schema.marks).map((name) => [name, markOutput])),
  );
  serializer.nodes.text = (node) => node.text as unknown as DOMOutputSpec;
  const document = parseHtml("");
  return safeHtmlOf(
    serializer.serializeFragment(content, { document }, document.createElement("div")),
    conversion,
  );
}

function hasValidTag(spec: DOMOutputSpec): boolean {
  return !Array.isArray(spec) || /^(https?:\S+ )?[a-z][\w:-]*$/i.test(spec[0]);
}

function hasCollapsingSpace(block: Node): boolean {
  const text = block.textBetween(0, block.content.size, "", (leaf) =>
    leaf.type.spec.selectable === false ? "\0" : "x",
  );
  return /(^|[ \0]) | $|[\t\n]/.test(text);
}

/** Adds the style with which browsers show all spaces, as the editor does. */
function keepingSpace(spec: DOMOutputSpec): DOMOutputSpec {
  if (!Array.isArray(spec)) return spec;
  const [tag, first, ...rest] = spec;
  const hasAttributes =
    typeof first === "object" && first !== null && !Array.isArray(first) && !first.nodeType;
  const attributes = hasAttributes ? first : {};
  const style = `${attributes.style ?? ""};white-space: pre-wrap`;
  return [tag, { ...attributes, style }, ...(hasAttributes ? rest : spec.slice(1))];
}
