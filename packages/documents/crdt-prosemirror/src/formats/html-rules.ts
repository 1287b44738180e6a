import type { Attrs, DOMOutputSpec, Mark, Node, ParseRule, Schema } from "prosemirror-model";
import { type Kind, kindOf, tags } from "./names.ts";

// HTML for well-known nodes and marks whose schema has no `toDOM` or `parseDOM`, as schemas on servers often do.

export function headingLevel({ level }: Attrs): number {
  return Math.min(6, Math.max(1, Math.trunc(Number(level)) || 1));
}

export function listStart({ start, order }: Attrs): number {
  const first = Number(start ?? order ?? 1);
  return Number.isInteger(first) && first >= 0 && first < 1e8 ? first : 1;
}

export function languageOf({ language, params }: Attrs): string {
  return String(language ?? params ?? "");
}

export function defaultOutput({ type, attrs }: Node | Mark): DOMOutputSpec | undefined {
  const kind = kindOf(type);
  const { href, src, alt, title, colspan, rowspan } = attrs;
  switch (kind) {
    case undefined:
      return undefined;
    case "heading":
      return [`h${headingLevel(attrs)}`, 0];
    case "codeBlock":
      return ["pre", ["code", { class: languageOf(attrs) ? `language-${languageOf(attrs)}` : null }, 0]];
    case "orderedList":
      return ["ol", { start: listStart(attrs) === 1 ? null : listStart(attrs) }, 0];
    case "taskList":
      return ["ul", { "data-type": kind }, 0];
    case "taskItem":
      return ["li", { "data-type": kind, "data-checked": String(attrs.checked === true) }, 0];
    case "table":
      return ["table", ["tbody", 0]];
    case "cell":
    case "header":
      return [
        tags[kind][0]!,
        { colspan: colspan > 1 ? colspan : null, rowspan: rowspan > 1 ? rowspan : null },
        0,
      ];
    case "image":
      return ["img", { src, alt, title }];
    case "link":
      return ["a", { href, title }, 0];
    case "rule":
    case "break":
      return [tags[kind][0]!];
    default:
      return [tags[kind][0]!, 0];
  }
}

/** Returns the attributes under all their well-known names. A node takes those that its type has. */
function attributesOf(kind: Kind, element: HTMLElement): Attrs {
  const get = (name: string): string | undefined => element.getAttribute(name) ?? undefined;
  const start = Number(get("start") ?? 1);
  const code = kind === "codeBlock" ? element.querySelector("code") : null;
  const language = /\blanguage-(\S+)/.exec(code?.getAttribute("class") ?? "")?.[1];
  return {
    ...{ href: get("href"), src: get("src"), alt: get("alt"), title: get("title") },
    ...{ colspan: Number(get("colspan") ?? 1), rowspan: Number(get("rowspan") ?? 1) },
    ...{ start, order: start, language, params: language },
    level: kind === "heading" ? Number(element.localName[1]) : undefined,
    checked: get("data-checked") === "true",
    tight: element.hasAttribute("data-tight"),
  };
}

const conditions: Partial<Record<Kind, string>> = {
  link: "[href]",
  image: "[src]",
  taskList: '[data-type="taskList"]',
  taskItem: '[data-type="taskItem"]',
};

const styles: Partial<Record<Kind, readonly string[]>> = {
  strong: ["font-weight=bold", "font-weight=700"],
  emphasis: ["font-style=italic"],
  strike: ["text-decoration=line-through"],
  underline: ["text-decoration=underline"],
};

export function defaultParseRules(schema: Schema): ParseRule[] {
  const rules = [...Object.values(schema.nodes), ...Object.values(schema.marks)].flatMap(
    (type): ParseRule[] => {
      const kind = kindOf(type);
      if (kind === undefined || type.spec.parseDOM) return [];
      const target = schema.nodes[type.name] === type ? { node: type.name } : { mark: type.name };
      const byTag = tags[kind].map((tag) => ({
        ...target,
        tag: tag + (conditions[kind] ?? ""),
        priority: conditions[kind] ? 1 : 0,
        getAttrs: (element: HTMLElement) => attributesOf(kind, element),
        ...(kind === "codeBlock" && { preserveWhitespace: "full" as const }),
      }));
      return [...byTag, ...(styles[kind] ?? []).map((style) => ({ style, mark: type.name }))];
    },
  );
  return rules.sort((one, other) => (other.priority ?? 0) - (one.priority ?? 0));
}
