/** Finds an element that the server always renders. */
export const find = <Found extends Element = HTMLElement>(parent: ParentNode, selector: string): Found =>
  parent.querySelector<Found>(selector)!;

export function create<Tag extends keyof HTMLElementTagNameMap>(
  tag: Tag,
  properties: Partial<HTMLElementTagNameMap[Tag]> = {},
): HTMLElementTagNameMap[Tag] {
  return Object.assign(document.createElement(tag), properties);
}

export const parse = (html: string): Document => new DOMParser().parseFromString(html, "text/html");

export function setChecked(parent: ParentNode, selector: string, isChecked: boolean): void {
  for (const box of parent.querySelectorAll<HTMLInputElement>(selector)) box.checked = isChecked;
}

export const main: HTMLElement = find(document, "main");
export const notices: HTMLElement = find(document, "#notices");
export const isLive = (): boolean => main.querySelector("[data-live]") !== null;
