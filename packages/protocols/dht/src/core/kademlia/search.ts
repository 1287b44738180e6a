import type { NodeId } from "@coterie/ports";
import type { Contact, Nearby } from "../../gen/dht.ts";
import type { Identifier } from "../identifiers.ts";
import { nearestFirst } from "./routing-table.ts";

export interface SearchOptions {
  readonly self: NodeId;
  readonly id: Identifier;
  /** Ends when this many of the nearest nodes have replied. */
  readonly width: number;
  /** Maximum number of concurrent requests. */
  readonly parallel: number;
  /** Number of disjoint paths (S/Kademlia): a malicious node can only mislead its own path. */
  readonly paths: number;
  readonly from: readonly Contact[];
}

type State = "new" | "asked" | "answered";

/** One of several disjoint paths. */
interface Path {
  readonly seen: Map<NodeId, { readonly contact: Contact; state: State }>;
}

/** An iterative lookup of the nodes nearest to an identifier. */
export class Search {
  readonly id: Identifier;
  readonly #options: SearchOptions;
  readonly #paths: readonly Path[];
  /** The path that each node was asked on; undefined if it did not reply. */
  readonly #pathOf: Map<NodeId, Path | undefined> = new Map();
  /** The nodes that replied, in order, with their replies. */
  readonly answers: Map<NodeId, { readonly contact: Contact; readonly said: Nearby }> = new Map();

  constructor(options: SearchOptions) {
    const { id, self, from, paths } = options;
    this.id = id;
    this.#options = options;
    this.#pathOf.set(self, undefined);
    this.#paths = Array.from({ length: Math.max(1, Math.min(paths, from.length)) }, () => ({
      seen: new Map(),
    }));
    for (const [i, contact] of from.entries()) this.#see(this.#paths[i % this.#paths.length]!, [contact]);
  }

  #see(path: Path, contacts: readonly Contact[]): void {
    for (const contact of contacts)
      if (!path.seen.has(contact.node) && !this.#pathOf.has(contact.node))
        path.seen.set(contact.node, { contact, state: "new" });
  }

  /** The nearest nodes of a path, without those asked on other paths. */
  #window(path: Path): readonly { readonly contact: Contact; state: State }[] {
    const contacts = [...path.seen.values()]
      .filter(({ contact, state }) => state !== "new" || !this.#pathOf.has(contact.node))
      .map(({ contact }) => contact);
    const nearest = nearestFirst(contacts, this.id).slice(0, this.#options.width);
    return nearest.map(({ node }) => path.seen.get(node)!);
  }

  next(): readonly Contact[] {
    const chosen: Contact[] = [];
    for (const path of this.#paths) {
      const window = this.#window(path);
      let free =
        Math.ceil(this.#options.parallel / this.#paths.length) -
        [...path.seen.values()].filter(({ state }) => state === "asked").length;
      for (const one of window) {
        if (free <= 0) break;
        if (one.state !== "new") continue;
        one.state = "asked";
        this.#pathOf.set(one.contact.node, path);
        chosen.push(one.contact);
        free--;
      }
    }
    return chosen;
  }

  answered(contact: Contact, said: Nearby): void {
    const path = this.#pathOf.get(contact.node)!;
    path.seen.get(contact.node)!.state = "answered";
    this.answers.set(contact.node, { contact, said });
    this.#see(path, said.contacts);
  }

  silent({ node }: Contact): void {
    this.#pathOf.get(node)!.seen.delete(node);
    this.#pathOf.set(node, undefined);
  }

  get isOver(): boolean {
    return this.#paths.every((path) => this.#window(path).every(({ state }) => state === "answered"));
  }

  /** The nodes that replied, nearest first. */
  get nearest(): readonly Contact[] {
    const contacts = [...this.answers.values()].map(({ contact }) => contact);
    return nearestFirst(contacts, this.id);
  }
}
