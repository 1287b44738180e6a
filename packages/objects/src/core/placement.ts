import { Rendezvous } from "@coterie/hashing";

/** A node that runs objects, as it has registered itself in the store. */
export interface Member {
  readonly id: string;
  /** Differs after each start of the node. */
  readonly session: string;
  readonly versions: ReadonlyMap<string, number>;
}

export function encodeMember({ session, versions }: Member): string {
  return JSON.stringify({ session, versions: [...versions] });
}

/** Returns undefined for a value that no node has written. */
export function decodeMember(id: string, text: string): Member | undefined {
  try {
    const { session, versions } = JSON.parse(text);
    return typeof session === "string" ? { id, session, versions: new Map(versions) } : undefined;
  } catch {
    return undefined;
  }
}

/** Selects the node of each object. Nodes may disagree for a moment, which costs time but never safety. */
export class Placement {
  readonly members: ReadonlyMap<string, Member>;
  readonly #hashings: Map<string, Rendezvous> = new Map();

  constructor(members: ReadonlyMap<string, Member>) {
    this.members = members;
  }

  /** The node for an object, among the nodes that have at least this version of its type. */
  owner(type: string, name: string, version: number): Member | undefined {
    const key = `${type}/${version}`;
    let hashing = this.#hashings.get(key);
    if (hashing === undefined) {
      const able = [...this.members.values()].filter(({ versions }) => (versions.get(type) ?? -1) >= version);
      if (able.length === 0) return undefined;
      hashing = new Rendezvous(able.map(({ id }) => id));
      this.#hashings.set(key, hashing);
    }
    return this.members.get(hashing.owner(`${type}/${name}`));
  }
}
