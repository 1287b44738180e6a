// Tells which parts of the page the user points at, has selected or has opened.
import { main } from "./dom.ts";

const touchMs = 3_000;
let touchedAt = -touchMs;
let pointer: [x: number, y: number] | undefined;

function onPointer({ type, pointerType, clientX, clientY }: PointerEvent): void {
  const isTouch = pointerType === "touch";
  if (isTouch && type !== "pointerleave") touchedAt = performance.now();
  pointer = isTouch || type === "pointerleave" ? undefined : [clientX, clientY];
}
for (const name of ["pointermove", "pointerdown", "pointerleave"] as const)
  document.documentElement.addEventListener(name, onPointer, { passive: true });

export const pointed = (): Element | null => (pointer ? document.elementFromPoint(...pointer) : null);

export function isInUse(part: Element): boolean {
  const selection = getSelection()!;
  return (
    part.contains(pointed()) ||
    part.querySelector(":checked, details[open], :focus-visible") !== null ||
    (!selection.isCollapsed && selection.containsNode(part, true))
  );
}

/** Whether the rows must stay in their places. */
export const isHeld = (): boolean =>
  performance.now() - touchedAt < touchMs || [...main.querySelectorAll("[data-hold]")].some(isInUse);
