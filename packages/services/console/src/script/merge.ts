// Changes the page to match a new one. Elements that stay are not replaced, so they keep their focus, selection and text.
import { setChecked } from "./dom.ts";
import { isInUse } from "./in-use.ts";

/** Keeps the rows in their places. `actedOn` is the row on which the user has just run an action. */
type Hold = { readonly actedOn: Element | undefined };

const keyOf = (node: Node): string | undefined => (node as Partial<HTMLOrSVGElement>).dataset?.key;
const rowsIn = (node: Node): Element | null =>
  node instanceof Element ? node.querySelector("[data-rows]") : null;
const controlsOf = (row: Element): string =>
  [...row.querySelectorAll<HTMLInputElement>("button, [name=row]")].map(({ value }) => value).join();

function merge(old: Node, next: Node, hold?: Hold): void {
  if (!(old instanceof Element && next instanceof Element)) {
    if (old.nodeValue !== next.nodeValue) old.nodeValue = next.nodeValue;
    return;
  }
  if (old.hasAttribute("data-still") || old.isEqualNode(next)) return;
  // The user decides what is open.
  for (const name of old.getAttributeNames())
    if (!next.hasAttribute(name) && name !== "open") old.removeAttribute(name);
  for (const { name, value } of next.attributes)
    if (old.getAttribute(name) !== value && name !== "open") old.setAttribute(name, value);
  if (hold && old.hasAttribute("data-rows")) holdRows(old, [...next.children], hold);
  else mergeChildren(old, next, hold);
}

export function mergeChildren(old: Node, next: Node, hold?: Hold): void {
  const rest = new Set<ChildNode | undefined>(old.childNodes);
  const keyed = new Map([...old.childNodes].map((node) => [keyOf(node), node]));
  const unkeyed = [...old.childNodes].filter((node) => keyOf(node) === undefined);
  const pairs = [...next.childNodes].map((node) => {
    const key = keyOf(node);
    const candidates = key === undefined ? unkeyed : [keyed.get(key)];
    const match = candidates.find((one) => rest.has(one) && one?.nodeName === node.nodeName);
    rest.delete(match);
    return [match, node] as const;
  });
  const removed = [...old.childNodes].filter((node) => rest.has(node));
  // The list has become empty. Its rows stay while the user is at them.
  const emptied = hold && removed.map(rowsIn).find(Boolean);
  if (emptied) {
    holdRows(emptied, [], hold);
    for (const [match, node] of pairs) if (match) merge(match, node, hold);
    return;
  }
  for (const node of removed) node.remove();
  let place = old.firstChild;
  for (const [match, node] of pairs) {
    if (match === place) place = match.nextSibling;
    else old.insertBefore(match ?? node.cloneNode(true), place);
    if (match) merge(match, node, hold);
  }
}

/** Updates the rows in their places. No row is added, removed or moved. */
function holdRows(list: Element, nextRows: readonly Element[], { actedOn }: Hold): void {
  const byKey = new Map(nextRows.map((row) => [keyOf(row), row]));
  for (const row of list.children) {
    const fresh = byKey.get(keyOf(row));
    if (fresh === undefined) {
      row.classList.add("gone");
      setChecked(row, ":checked", false);
    }
    // A button must not get another meaning while the user aims at it, unless the user has just asked for that.
    else if (row === actedOn || controlsOf(row) === controlsOf(fresh) || !isInUse(row)) merge(row, fresh);
  }
}
