import type { View } from "../../view/view.ts";
import { act, changed } from "../actions.ts";
import type { Place } from "../drawing/circle.ts";
import { apart, isFar } from "./places.ts";

let dragged: { readonly id: string; readonly at: Place } | undefined;

/** The position of a node while it is dragged. */
export function draggedTo(id: string): Place | undefined {
  return dragged?.id === id ? dragged.at : undefined;
}

function placeOf(event: PointerEvent): Place {
  const { ownerSVGElement: svg } = event.currentTarget as SVGGElement;
  return new DOMPoint(event.clientX, event.clientY).matrixTransform(svg!.getScreenCTM()!.inverse());
}

/** Lets the user disconnect a node by dragging it out of the ring, and reconnect it by dragging it back. */
export function dragging(view: View, id: string) {
  const move = (event: PointerEvent): void => {
    dragged = { id, at: placeOf(event) };
    changed();
  };
  return {
    down(event: PointerEvent): void {
      (event.currentTarget as SVGGElement).setPointerCapture(event.pointerId);
      move(event);
    },
    move(event: PointerEvent): void {
      if (dragged?.id === id) move(event);
    },
    up(): void {
      if (dragged?.id !== id) return;
      const goesFar = isFar(dragged.at);
      dragged = undefined;
      const before = apart(view);
      if (before.includes(id) !== goesFar) {
        const now = goesFar ? [...before, id] : before.filter((one) => one !== id);
        void act(["part", now.join(",")].filter((word) => word !== "").join("/"));
      }
      changed();
    },
  };
}
