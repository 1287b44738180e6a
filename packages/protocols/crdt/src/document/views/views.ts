import { getOrCreate } from "../../collections.ts";
import { kindOf } from "../contents/sequences.ts";
import { latticeAccess, type Writing } from "../contents/writing.ts";
import type { Entry } from "../entries/entry.ts";
import type { Shape } from "../schema/shape.ts";
import { PartCell } from "./cells.ts";

/** Creates the view of an entry. Views have no state; they look up the current entry on each access. */
export function viewOf(writing: Writing, entry: Entry): unknown {
  const { shape } = entry;
  if (shape.leaf !== undefined) return shape.leaf.view(latticeAccess.required.cell(writing, entry));
  if (shape.sequence !== undefined) {
    const { View } = kindOf(shape.sequence);
    return new View(new PartCell(writing, entry));
  }
  const isMap = !shape.isList && shape.values === undefined;
  return isMap ? mapView(writing, entry) : latticeAccess.required.recordView(writing, entry);
}

export function mapView(writing: Writing, entry: Entry): object {
  const View = getOrCreate(mapViews, entry.shape, () => mapViewOf(entry.shape));
  return new View(writing, entry);
}

type MapView = new (writing: Writing, entry: Entry) => object;

/** There is one class per shape, so that reading ten thousand entries creates only one object per entry. */
const mapViews = new WeakMap<Shape, MapView>();

/** Creates a class with a getter for each field, which creates the field's view on first access. */
function mapViewOf({ names }: Shape): MapView {
  class View {
    readonly #writing: Writing;
    readonly #entry: Entry;
    readonly #made: unknown[] = new Array(names.length);

    constructor(writing: Writing, entry: Entry) {
      this.#writing = writing;
      this.#entry = entry;
    }

    static field(view: View, at: number): unknown {
      view.#made[at] ??= viewOf(view.#writing, view.#entry.field(at));
      return view.#made[at];
    }

    /** Keeps Vue from wrapping this object in a proxy, which cannot reach private fields. */
    get [Symbol.toStringTag](): string {
      return "View";
    }
  }
  for (const [at, name] of names.entries())
    Object.defineProperty(View.prototype, name, {
      enumerable: true,
      get(this: View) {
        return View.field(this, at);
      },
    });
  return View;
}
