import type { Conversion } from "./options.ts";

const wordsOf = (text: string): ReadonlySet<string> => new Set(text.split(" "));

/** Elements that run code, change the page around them, or change how their content is parsed. */
const activeElements = wordsOf(
  "script style link meta base object embed applet frame frameset form template noscript noembed noframes plaintext xmp animate set handler",
);
const voidElements = wordsOf("area br col hr img input source track wbr");
const urlAttributes = wordsOf("href xlink:href src poster action formaction data background cite ping");
const validName = /^[a-z][\w:.-]*$/i;
/** Styles that load something, hide what they do, or place an element over the page. */
const activeStyle = /url\s*\(|image(-set)?\s*\(|expression\s*\(|[\\@]|\/\*|^\s*(position|behavior)\s*:/i;

export function escapeHtml(text: string): string {
  return text.replace(/[&<>"\r]/g, (character) => entities[character]!);
}

const entities: Readonly<Record<string, string>> = {
  "&": "&amp;",
  "<": "&lt;",
  ">": "&gt;",
  '"': "&quot;",
  "\r": "&#13;",
};

/** Whether an attribute cannot run code. Records a loss if it can. */
export function isSafeAttribute(element: Element, { name, value }: Attr, conversion: Conversion): boolean {
  const lower = name.toLowerCase();
  if (!validName.test(name) || lower.startsWith("on") || lower === "srcdoc") {
    conversion.lose("unsafe", name, "is an attribute that could run code, so it was removed");
    return false;
  }
  const isImage = element.localName === "img" && lower === "src";
  return !urlAttributes.has(lower) || conversion.allowsUrl(value, isImage);
}

/** Returns a node's children as HTML, without anything that could run code. Collaborators choose the attributes of nodes. */
export function safeHtmlOf(parent: Node, conversion: Conversion): string {
  let html = "";
  for (let child = parent.firstChild; child; child = child.nextSibling)
    if (child.nodeType === child.TEXT_NODE) html += escapeHtml(child.nodeValue!);
    else if (child.nodeType === child.ELEMENT_NODE) html += elementOf(child as Element, conversion);
  return html;
}

function elementOf(element: Element, conversion: Conversion): string {
  const name = element.localName.toLowerCase();
  const content = safeHtmlOf(element, conversion);
  if (activeElements.has(name) || !validName.test(name)) {
    conversion.lose("unsafe", name, "is an element that could run code, so only its text was kept");
    return content;
  }
  const attributes = [...element.attributes]
    .filter((attribute) => isSafeAttribute(element, attribute, conversion))
    .map(({ name, value }) => [name, name.toLowerCase() === "style" ? safeStyle(value, conversion) : value])
    // The order differs between DOMs.
    .sort(([one], [other]) => (one! < other! ? -1 : 1))
    .map(([name, value]) => ` ${name}="${escapeHtml(String(value))}"`)
    .join("");
  if (voidElements.has(name)) return `<${name}${attributes}>${content}`;
  // Parsers drop a line end at the start of this element.
  const start = name === "pre" && content.startsWith("\n") ? "\n" : "";
  return `<${name}${attributes}>${start}${content}</${name}>`;
}

function safeStyle(style: string, conversion: Conversion): string {
  const declarations = style.split(";").flatMap((one) => one.trim() || []);
  const safe = declarations.filter((one) => !activeStyle.test(one));
  if (safe.length < declarations.length)
    conversion.lose(
      "unsafe",
      "style",
      "has a declaration that loads a URL or covers the page, so it was removed",
    );
  return safe.join("; ");
}
