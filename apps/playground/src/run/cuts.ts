import type { World } from "@coterie/simulation";
import { linkOf } from "../recording.ts";

/** The links that the reader and the random faults have cut. Several cuts of one link may overlap. */
export class Cuts {
  readonly #world: World<unknown>;
  /** The link of each cut, by the function that ends the cut. */
  readonly #links = new Map<() => void, string>();

  constructor(world: World<unknown>) {
    this.#world = world;
  }

  get links(): string[] {
    return [...new Set(this.#links.values())];
  }

  /** Returns a function that ends this cut only. */
  cut(one: string, other: string): () => void {
    const lift = this.#world.partition([one], [other]);
    const end = (): void => {
      if (this.#links.delete(end)) lift();
    };
    this.#links.set(end, linkOf(one, other));
    return end;
  }

  /** Ends all cuts of a link. */
  heal(one: string, other: string): void {
    for (const [end, link] of this.#links) if (link === linkOf(one, other)) end();
  }
}
