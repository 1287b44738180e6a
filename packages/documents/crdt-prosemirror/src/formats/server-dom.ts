import { parseHTML } from "linkedom";
import { type DefaultTreeAdapterTypes, defaultTreeAdapter, parse } from "parse5";
import { depthMax, tooDeep } from "./sources.ts";

/** Replace those of linkedom on each parsed element. */
const methods = {
  /** linkedom returns "" for a missing class, which schemas would store as an attribute. */
  getAttribute(this: Element, name: string): string | null {
    return this.getAttributeNode(name)?.value ?? null;
  },
  /** linkedom compiles the selector in each call. The name of the tag decides most rules of a schema. */
  matches(this: Element, selector: string): boolean {
    const [, tag, conditions] = /^([a-z][a-z\d]*)([[.:][^\s,>+~]*)?$/.exec(selector) ?? [];
    if (tag !== undefined && (tag !== this.localName || conditions === undefined))
      return tag === this.localName;
    return Object.getPrototypeOf(this).matches.call(this, selector);
  },
};

/** Parses HTML without a global DOM. parse5 repairs markup as browsers do, and linkedom has the methods that schemas call. */
export function parseHtml(html: string): Document {
  const document = parseHTML("<!doctype html><html></html>").document as unknown as Document;
  const copy = (from: DefaultTreeAdapterTypes.Element, to: Element): void => {
    for (const child of from.childNodes)
      if (defaultTreeAdapter.isTextNode(child)) to.appendChild(document.createTextNode(child.value));
      else if (defaultTreeAdapter.isElementNode(child)) {
        const element = Object.assign(document.createElement(child.tagName), methods);
        for (const { name, value } of child.attrs) element.setAttribute(name, value);
        copy(child, to.appendChild(element));
      }
  };
  // The parser's time grows with the square of the depth, so it must stop early.
  let depth = 0;
  const treeAdapter = {
    ...defaultTreeAdapter,
    onItemPush(): void {
      if (++depth > 2 * depthMax) throw tooDeep();
    },
    onItemPop: (): void => void depth--,
  };
  const { childNodes } = parse(html, { scriptingEnabled: false, treeAdapter });
  copy(childNodes.find(defaultTreeAdapter.isElementNode)!, document.documentElement);
  return document;
}
