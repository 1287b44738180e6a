import { limits } from "./limits.ts";
import { type Tree, tree } from "./tree.ts";

type Ids = Tree<string, number>;

/** The size with which a remembered id counts. */
export const idBytes = (id: string): number => id.length + 64;

function ids(): Ids {
  return tree<string, number>((a, b) => (a < b ? -1 : a > b ? 1 : 0));
}

/**
 * The ids of recent puts, in two generations. When the younger generation is old enough, the older generation is discarded as a
 * whole. So no put has to remove single ids.
 */
export class PutIds {
  recent: Ids = ids();
  older: Ids = ids();
  /** The log time at which the younger generation began. */
  since = 0;
  /** The shapes of each generation's flows, by the numbers of their roots. Entries never change, so snapshots need no copy. */
  shapes: Readonly<Record<"recent" | "older", Map<number, string>>> = { recent: new Map(), older: new Map() };
  /** The size of each generation. */
  #bytes = { recent: 0, older: 0 };
  /** Has the sum over all queues. */
  readonly #group: { idBytes: number };

  constructor(group: { idBytes: number }) {
    this.#group = group;
  }

  get bytes(): number {
    return this.#bytes.recent + this.#bytes.older;
  }

  /** The number of the message that was put with this id; undefined if the id is unknown. */
  get(id: string): number | undefined {
    return this.recent.get(id) ?? this.older.get(id);
  }

  shapeOf(root: number): string | undefined {
    return this.shapes.recent.get(root) ?? this.shapes.older.get(root);
  }

  add(id: string, message: number, time: number, forMs: number, shape = ""): void {
    if (time - this.since >= forMs || this.recent.size >= limits.idsMax / 2) this.rotate(time, forMs);
    this.set("recent", id, message, shape);
  }

  set(generation: "recent" | "older", id: string, message: number, shape = ""): void {
    const bytes = this[generation].set(id, message) ? idBytes(id) : 0;
    this.#bytes[generation] += bytes;
    this.#group.idBytes += bytes;
    if (shape !== "") this.shapes[generation].set(message, shape);
  }

  /** Whether there are ids, and all of them are older than `forMs`. */
  areOutdated(time: number, forMs: number): boolean {
    return this.recent.size > 0 && time - this.since >= 2 * forMs;
  }

  /** Begins a new generation. */
  rotate(time: number, forMs: number): void {
    // After a long pause, the younger generation is outdated as well.
    const isKept = !this.areOutdated(time, forMs);
    this.older = isKept ? this.recent : ids();
    this.recent = ids();
    this.shapes = { recent: new Map(), older: isKept ? this.shapes.recent : new Map() };
    this.#group.idBytes -= isKept ? this.#bytes.older : this.bytes;
    this.#bytes = { recent: 0, older: isKept ? this.#bytes.recent : 0 };
    this.since = time;
  }
}
