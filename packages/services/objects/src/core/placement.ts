import { Rendezvous } from "@coterie/hashing";
import { isClient } from "./addresses.ts";
import { fingerprint } from "./fingerprint.ts";

/** A node or a client that runs objects, as it has registered itself in the store. */
export interface Member {
  readonly id: string;
  /** Differs after each start of the node. */
  readonly session: string;
  readonly versions: ReadonlyMap<string, number>;
  /** The types that are workflows. */
  readonly workflows: ReadonlySet<string>;
  /** The methods of the types that are no workflows. */
  readonly methods?: ReadonlyMap<string, readonly string[]>;
  /** The types that this node leaves to others, because it lacks a method that is being called. */
  readonly yielded?: ReadonlySet<string>;
  /** A node that is closing gets objects only if no other node can run them. */
  readonly isLeaving: boolean;
  /** The objects that stay on this node until their work is done, as `holdOf` names them. */
  readonly held: ReadonlySet<string>;
  /** `held` accounts for all nodes that have registered up to this revision. Infinite for a stored entry without it. */
  readonly seen: number;
  /** Set by another node that cannot connect to this one. */
  readonly isDoubted?: true;
}

export const holdOf = (type: string, name: string): string => fingerprint(`${type}/${name}`);

/** A node that leaves has its types in `leaving`, and a client has its session in `client`. A yielded type is offered as version 0. */
export function encodeMember(member: Member): string {
  const { id, session, versions, workflows, isLeaving, held, seen } = member;
  const yielded = [...versions].filter(([type]) => member.yielded?.has(type));
  const offered = [...versions].map(([type, version]) => [type, member.yielded?.has(type) ? 0 : version]);
  const types = isLeaving ? { versions: [], leaving: offered } : { versions: offered };
  const own = isClient(id) ? { client: session } : { session };
  return JSON.stringify({
    ...own,
    ...types,
    workflows: [...workflows],
    methods: member.methods && [...member.methods],
    yielded: yielded.length > 0 ? yielded : undefined,
    held: [...held],
    seen,
    isDoubted: member.isDoubted,
  });
}

/** Returns undefined for a value that no node has written. */
export function decodeMember(id: string, text: string): Member | undefined {
  try {
    const { client, session = client, ...rest } = JSON.parse(text);
    const { versions, leaving, workflows, held, seen = Number.POSITIVE_INFINITY } = rest;
    if (typeof session !== "string") return undefined;
    return {
      id,
      session,
      versions: new Map([...(leaving ?? versions ?? []), ...(rest.yielded ?? [])]),
      ...(rest.methods && { methods: new Map(rest.methods) }),
      ...(rest.yielded && { yielded: new Set(new Map<string, number>(rest.yielded).keys()) }),
      workflows: new Set(workflows),
      isLeaving: leaving !== undefined,
      held: new Set(held),
      seen,
      ...(rest.isDoubted && { isDoubted: true }),
    };
  } catch {
    return undefined;
  }
}

/** What the registered nodes have of one type. */
interface Offer {
  readonly members: readonly Member[];
  /** The highest version; 0 if no node has the type. */
  readonly newest: number;
  readonly isWorkflow: boolean;
  /** By the lowest version that may run the object. */
  readonly hashings: Map<number, Rendezvous | undefined>;
}

const hashingsMax = 64;

/** Selects the node of each object. Nodes may disagree for a moment, which costs time but never safety. */
export class Placement {
  readonly members: ReadonlyMap<string, Member>;
  readonly #holders: readonly Member[];
  readonly #offers: Map<string, Offer> = new Map();

  constructor(members: ReadonlyMap<string, Member>) {
    this.members = members;
    this.#holders = [...members.values()]
      .filter(({ held }) => held.size > 0)
      .sort((a, b) => (a.id < b.id ? -1 : 1));
  }

  /** The highest version of a type; 0 if no node has the type. */
  newest(type: string): number {
    return this.#offerOf(type).newest;
  }

  /**
   * Whether all nodes with this type treat it as a workflow. A run then goes to a node with the newest version, whatever version
   * its caller has. If no node has the run's own version, a node with a lower version takes the run, and blocks it.
   */
  isWorkflow(type: string): boolean {
    return this.#offerOf(type).isWorkflow;
  }

  /** Whether nodes have this type, and all of them say that it is no workflow. A stored entry without `seen` does not say. */
  isPlainObject(type: string): boolean {
    const { members } = this.#offerOf(type);
    return (
      members.length > 0 &&
      members.every(({ workflows, seen }) => Number.isFinite(seen) && !workflows.has(type))
    );
  }

  /** Whether a node that takes objects of this type and version has the method. */
  serves(type: string, version: number, method: string): boolean {
    return this.#offerOf(type).members.some(
      ({ versions, methods, yielded, isLeaving }) =>
        !isLeaving &&
        !yielded?.has(type) &&
        versions.get(type) === version &&
        methods?.get(type)?.includes(method),
    );
  }

  /** The node that runs an object now, among the nodes that have at least this version of its type. */
  owner(type: string, name: string, version: number): Member | undefined {
    if (this.#holders.length === 0) return this.home(type, name, version);
    const hold = holdOf(type, name);
    const lowest = lowestOf(this.#offerOf(type), version);
    const holder = this.#holders.find(
      ({ held, versions }) => held.has(hold) && versions.get(type)! >= lowest,
    );
    return holder ?? this.home(type, name, version);
  }

  /** The node that runs an object once no node holds it. */
  home(type: string, name: string, version: number): Member | undefined {
    const offer = this.#offerOf(type);
    // A client chooses the version of its calls.
    if (offer.hashings.size > hashingsMax) offer.hashings.clear();
    if (!offer.hashings.has(version)) offer.hashings.set(version, hashingOf(offer, type, version));
    const hashing = offer.hashings.get(version);
    return hashing && this.members.get(hashing.owner(`${type}/${name}`));
  }

  #offerOf(type: string): Offer {
    let offer = this.#offers.get(type);
    if (offer === undefined) {
      const members = [...this.members.values()].filter(({ versions }) => versions.has(type));
      const isWorkflow = members.length > 0 && members.every(({ workflows }) => workflows.has(type));
      offer = { members, newest: newestOf(members, type), isWorkflow, hashings: new Map() };
      if (members.length > 0) this.#offers.set(type, offer);
    }
    return offer;
  }
}

const newestOf = (members: readonly Member[], type: string): number =>
  Math.max(0, ...members.map(({ versions }) => versions.get(type)!));

const lowestOf = ({ isWorkflow, newest }: Offer, version: number): number =>
  isWorkflow ? Math.min(version, newest) : version;

function hashingOf(offer: Offer, type: string, version: number): Rendezvous | undefined {
  const from = (members: readonly Member[], lowest: number): readonly Member[] =>
    members.filter(({ versions }) => versions.get(type)! >= lowest);
  let able = from(offer.members, lowestOf(offer, version));
  if (able.some(({ isLeaving }) => !isLeaving)) able = able.filter(({ isLeaving }) => !isLeaving);
  const willing = able.filter(({ yielded }) => !yielded?.has(type));
  if (willing.length > 0) able = willing;
  if (offer.isWorkflow) able = from(able, newestOf(able, type));
  return able.length === 0 ? undefined : new Rendezvous(able.map(({ id }) => id));
}
