// Rewrites the HTML of Word and Google Docs as plain HTML.

export function unwrap(element: Element): void {
  while (element.firstChild) element.before(element.firstChild);
  element.remove();
}

const all = (root: ParentNode, selector: string): HTMLElement[] => [
  ...root.querySelectorAll<HTMLElement>(selector),
];
const styleOf = (element: Element): string => element.getAttribute("style") ?? "";

export function cleanOfficeHtml(document: Document): void {
  const { body } = document;
  inlineClassStyles(document);
  // Google Docs wraps what it copies in a <b> that is not bold.
  for (const wrapper of all(body, 'b[id^="docs-internal-guid"]')) unwrap(wrapper);
  for (const end of all(body, "br.Apple-interchange-newline")) end.remove();
  for (const link of all(body, "a[href]")) cleanLink(link);
  nestLists(all(body, "p[style]").flatMap(wordItem));
  nestLists(all(body, 'ul[class*="lst-kix_"] > li, ol[class*="lst-kix_"] > li').flatMap(googleItem));
  for (const list of all(body, '[class*="lst-kix_"]')) if (list.children.length === 0) list.remove();
}

const markStyle = /^\s*(font-weight|font-style|text-decoration|vertical-align)\s*:/;

/** Files from Google Docs define bold and italic in rules such as `.c1{font-weight:700}`. */
function inlineClassStyles(document: Document): void {
  const byClass = new Map<string, string[]>();
  for (const rule of all(document, "style").flatMap(({ textContent }) => textContent!.split("}"))) {
    const [selector = "", declarations = ""] = rule.split("{");
    const name = /^\.([\w-]+)$/.exec(selector.trim())?.[1];
    if (name)
      byClass.set(
        name,
        declarations.split(";").filter((one) => markStyle.test(one)),
      );
  }
  for (const span of byClass.size > 0 ? all(document, "span[class]") : []) {
    const declarations = [...span.classList].flatMap((name) => byClass.get(name) ?? []);
    if (declarations.length > 0) span.setAttribute("style", [...declarations, styleOf(span)].join(";"));
  }
}

/** Removes Google's redirection, and the underline that is only the look of a link. */
function cleanLink(link: HTMLElement): void {
  const query = /^https:\/\/www\.google\.com\/url\?(.*)$/.exec(link.getAttribute("href")!)?.[1];
  const target = query && new URLSearchParams(query).get("q");
  if (target) link.setAttribute("href", target);
  const parent = link.parentElement!;
  const around = parent.localName === "span" && parent.firstChild === parent.lastChild ? [parent] : [];
  for (const span of [...around, ...all(link, "span[style]")])
    span.setAttribute("style", styleOf(span).replace(/text-decoration\s*:\s*underline\s*(;|$)/, ""));
}

/** A list item that is not inside its parent item. */
interface FlatItem {
  /** The element before which the item belongs. */
  readonly place: Element;
  readonly item: Element;
  readonly listId: string;
  readonly level: number;
  /** Undefined for a bullet. */
  readonly number: number | undefined;
}

/** Word writes an item as a paragraph that begins with its bullet or number. */
function wordItem(paragraph: HTMLElement): FlatItem[] {
  const [, listId, level] = /mso-list:\s*(l\d+)\s+level(\d)/.exec(styleOf(paragraph)) ?? [];
  if (listId === undefined) return [];
  const marker = all(paragraph, "span[style]").find((span) => /mso-list:\s*Ignore/i.test(styleOf(span)));
  const label = marker?.textContent?.trim() ?? "";
  marker?.remove();
  const number = /^\(?(\d[\d.]*\)?|[a-z]+[.)])$/i.test(label)
    ? Number(/(\d+)\D*$/.exec(label)?.[1] ?? 1)
    : undefined;
  return [{ place: paragraph, item: paragraph, listId, level: Number(level), number }];
}

/** Google Docs writes one list for each run of items of a level. */
function googleItem(item: HTMLElement): FlatItem[] {
  const list = item.parentElement!;
  const [, listId, level] = /lst-kix_(\w+)-(\d)/.exec(list.getAttribute("class")!) ?? [];
  if (listId === undefined) return [];
  const number = list.localName === "ol" ? Number(list.getAttribute("start") ?? 1) : undefined;
  return [{ place: list, item, listId, level: Number(level), number }];
}

function nestLists(items: readonly FlatItem[]): void {
  let open: (FlatItem & { readonly list: Element })[] = [];
  for (const flat of items) {
    const { place, item, level, number, listId } = flat;
    const document = place.ownerDocument;
    let before = place.previousElementSibling;
    // The lists of Google Docs whose items were moved are empty.
    while (before?.matches('[class*="lst-kix_"]') && before.children.length === 0) {
      before.remove();
      before = place.previousElementSibling;
    }
    if (before !== open[0]?.list) open = [];
    open = open.filter((one) => one.level < level || (one.level === level && one.listId === listId));
    if (open.at(-1)?.level !== level) {
      const list = document.createElement(number === undefined ? "ul" : "ol");
      if (number !== undefined) list.setAttribute("start", String(number));
      if (open.length > 0) open.at(-1)!.list.lastElementChild!.append(list);
      else place.before(list);
      open.push({ ...flat, list });
    }
    const entry = item.localName === "li" ? item : document.createElement("li");
    open.at(-1)!.list.append(entry);
    if (entry !== item) entry.append(item);
  }
}
