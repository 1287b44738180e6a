import { contactAt } from "../../simulation/ring-world.ts";
import {
  following,
  isCloser,
  isNearer,
  joined,
  type Pointers,
  withoutSuccessor,
} from "../../src/core/chord/pointers.ts";
import { type Identifier, isBetween } from "../../src/core/identifiers.ts";
import { KnownRing } from "../../src/core/known-ring.ts";

/** Pointers by identifier; undefined for nodes that are not members. `approaching`: between the two steps of a stabilization. */
type Member = Pointers & { readonly approaching?: Identifier };
type State = readonly (Member | undefined)[];

export interface ModelOptions {
  /** The identifiers are 0, 1, ... below this. */
  readonly identifiers: number;
  readonly successors: number;
  /** The condition that no failure may violate. */
  readonly assumes: (state: State, successors: number) => boolean;
  /** The condition that must hold in every state. */
  readonly holds: (state: State, successors: number) => boolean;
}

/**
 * Explores every state that the rules of pointers.ts can reach from an ideal ring of r + 1, step by step in any order, where each
 * step reads one other node. Returns the number of states, and the first that violates the condition.
 */
export function search(options: ModelOptions): { readonly states: number; readonly broken?: string } {
  const { identifiers, successors, assumes, holds } = options;
  const ring = new KnownRing(Array.from({ length: successors + 1 }, (_, id) => contactAt(id)));
  const start: State = Array.from({ length: identifiers }, (_, id) =>
    id > successors
      ? undefined
      : {
          self: contactAt(id),
          predecessor: ring.predecessor(id),
          successors: ring.successors((id + 1) % identifiers, successors),
        },
  );
  const seen = new Set([shapeOf(start)]);
  const waiting = [start];
  for (const state of waiting)
    for (const [id, member, isFailure] of steps(state)) {
      const next = state.with(id, member);
      if (isFailure && !assumes(next, successors)) continue;
      const shape = shapeOf(next);
      if (seen.has(shape)) continue;
      if (!holds(next, successors)) return { states: seen.size, broken: nameOf(next) };
      seen.add(shape);
      waiting.push(next);
    }
  return { states: seen.size };
}

/** The same for all rotations of a state, because the rules do not depend on where the circle begins. */
function shapeOf(state: State): string {
  const parts = state.map((one, id) => {
    if (one === undefined) return ";";
    const from = (other: Identifier): number => (other - id + state.length) % state.length;
    const known = [one.predecessor, ...one.successors].map((contact) => from(contact.id)).join("");
    return one.approaching === undefined ? `${known};` : `${known} ${from(one.approaching)};`;
  });
  let turned = parts.join("");
  let least = turned;
  for (const part of parts) {
    turned = turned.slice(part.length) + part;
    if (turned < least) least = turned;
  }
  return least;
}

function nameOf(state: State): string {
  return state
    .map((one, id) => {
      if (one === undefined) return `${id} -`;
      return `${id} ${one.predecessor.id} < > ${one.successors.map((s) => s.id).join(" ")} ${one.approaching ?? ""}`;
    })
    .join("; ");
}

type Step = readonly [id: Identifier, member: Member | undefined, isFailure?: boolean];

function* steps(state: State): Generator<Step> {
  for (const [id, own] of state.entries()) {
    if (own === undefined) yield* joins(state, id);
    else {
      yield [id, undefined, true];
      yield stabilize(state, own);
      yield* rectify(state, own);
    }
  }
}

function* joins(state: State, id: Identifier): Generator<Step> {
  for (const member of state)
    if (member && isBetween(id, member.self.id, member.successors[0]!.id))
      yield [id, joined(contactAt(id), member.self, member.successors)];
}

function stabilize(state: State, { approaching, ...own }: Member): Step {
  const { id } = own.self;
  if (approaching !== undefined) {
    const nearer = state[approaching];
    return [id, nearer ? following(own, nearer.self, nearer.successors) : own];
  }
  const successor = state[own.successors[0]!.id];
  if (successor === undefined) {
    const next = withoutSuccessor(own, 52);
    return [id, { ...next, successors: next.successors.map((one) => contactAt(one.id % state.length)) }];
  }
  const next = following(own, successor.self, successor.successors);
  const { predecessor } = successor;
  return [id, isNearer(next, predecessor) ? { ...next, approaching: predecessor.id } : next];
}

function* rectify(state: State, { self, successors }: Member): Generator<Step> {
  const told = state[successors[0]!.id];
  if (told && (isCloser(told, self) || !state[told.predecessor.id]))
    yield [told.self.id, { ...told, predecessor: self }];
}

// --- Conditions ------------------------------------------------------------------------------------------------------

/** Every member has a live successor. */
export function hasSuccessors(state: State): boolean {
  return state.every((one) => !one || one.successors.some(({ id }) => state[id]));
}

/** There are r + 1 members that no list skips. */
export function hasBase(state: State, successors: number): boolean {
  const lists = state.flatMap((one) => (one ? [[one.self.id, ...one.successors.map(({ id }) => id)]] : []));
  const isSkipped = (id: Identifier): boolean =>
    lists.some((list) => list.some((entry, i) => i > 0 && isBetween(id, list[i - 1]!, entry)));
  return state.filter((one) => one && !isSkipped(one.self.id)).length > successors;
}

/** The live successors form one ring in order, which every member leads to. */
export function isOneRing(state: State): boolean {
  const next = (id: Identifier): Identifier =>
    state[id]!.successors.find((successor) => state[successor.id])?.id ?? id;
  const rings = state.flatMap((one) => {
    if (one === undefined) return [];
    let id = one.self.id;
    for (let i = 0; i < state.length; i++) id = next(id);
    const ring = [id];
    while (next(ring.at(-1)!) !== id && ring.length <= state.length) ring.push(next(ring.at(-1)!));
    return [ring];
  });
  const turns = (ring: readonly Identifier[]): number => ring.filter((id) => next(id) <= id).length;
  return (
    new Set(rings.map((ring) => Math.min(...ring))).size === 1 && rings.every((ring) => turns(ring) === 1)
  );
}
