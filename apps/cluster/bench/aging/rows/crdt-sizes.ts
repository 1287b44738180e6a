// Each small operation and read of the plain CRDT types, locally and through each way of syncing.
import {
  boundedCounter,
  type Causal,
  type CausalLattice,
  causalCounter,
  copy,
  createDeltaSync,
  decode,
  decodeCausalContext,
  enableWinsFlag,
  encode,
  encodeCausalContext,
  gCounter,
  gSet,
  integer,
  type Lattice,
  lwwMap,
  mergeEncoded,
  movableTree,
  mvRegister,
  orMap,
  orSet,
  pnCounter,
  removeWinsSet,
  text,
  treeRoot,
  twoPhaseSet,
} from "@coterie/crdt";
import type { Call } from "../measure.ts";
import { type Operation, type SizeRow, scanning, small } from "../sizes.ts";

/** Changes the entry with this number, and returns the delta. */
type Change<State> = (state: State, entry: number, replica: string) => State;
type Read<State> = (state: State, entry: number) => unknown;

interface Collection<State> {
  readonly type: Lattice<State>;
  readonly insert: Change<State>;
  /** Each of these changes an existing entry. Several steps, such as a removal and an insertion, travel one by one. */
  readonly changes: Readonly<Record<string, readonly Change<State>[]>>;
  readonly reads?: Readonly<Record<string, Read<State>>>;
  readonly scans?: Readonly<Record<string, readonly [why: string, call: Read<State>]>>;
}

type Step<State> = (state: State, replica?: string) => State;

/** Makes replicas with the filled state, and returns a function that makes a step on the first one and brings it to the others. */
type Way = <State>(type: Lattice<State>, filled: State) => (step: Step<State>) => unknown;

const ways: Readonly<Record<string, Way>> = {
  local(type, filled) {
    const state = copy(type, filled);
    return (step) => step(state);
  },
  merge: paired((type, a, b, step) => type.merge(b, step(a))),
  mergeEncoded: paired((type, a, b, step) => mergeEncoded(type, b, encode(type, step(a)))),
  "merged twice": paired((type, a, b, step) => {
    const bytes = encode(type, step(a));
    type.merge(b, decode(type, bytes));
    mergeEncoded(type, b, bytes);
  }),
  concurrent: paired((type, a, b, step) => {
    const [ours, theirs] = [step(a), step(b, "b")];
    type.merge(a, theirs);
    type.merge(b, ours);
  }),
  deltaSync: synced(2, (send) => send(0, 1)),
  batched: synced(2, (send, steps) => steps % 8 === 0 && send(0, 1)),
  resent: synced(2, (send, steps) => send(0, 1, steps % 4 !== 0)),
  relayed: synced(3, (send, steps) => steps % 2 === 0 && [send(0, 1), send(1, 2), send(2, 1), send(1, 0)]),
  "on two paths": synced(3, (send) => [
    send(0, 1),
    send(0, 2),
    send(1, 2),
    send(2, 1),
    send(1, 0),
    send(2, 0),
  ]),
};

function paired(run: <State>(type: Lattice<State>, a: State, b: State, step: Step<State>) => void): Way {
  return (type, filled) => {
    const [a, b] = [copy(type, filled), copy(type, filled)];
    return (step) => run(type, a, b, step);
  };
}

/** Connects replicas with `createDeltaSync`. `exchange` runs before the first step and after each. */
function synced(
  replicas: number,
  exchange: (send: (from: number, to: number, losesReply?: boolean) => void, steps: number) => unknown,
): Way {
  return (type, filled) => {
    const nodes = Array.from({ length: replicas }, () => createDeltaSync(type));
    const send = (from: number, to: number, losesReply = false): void => {
      const message = nodes[from]!.messageFor(`${to}`);
      const reply = message && nodes[to]!.receive(`${from}`, message);
      if (reply && !losesReply) nodes[from]!.receive(`${to}`, reply);
    };
    // The replicas meet while they are empty, because sending the whole states would take most of the suite's time.
    exchange(send, 0);
    for (const { state } of nodes) type.merge(state, filled);
    let steps = 0;
    return (step) => {
      nodes[0]!.change(step);
      exchange(send, ++steps);
    };
  };
}

function rowOf<State>({ type, insert, changes, reads = {}, scans = {} }: Collection<State>): SizeRow {
  const filled = new Map<number, State>();
  const stateOf = (size: number): State => {
    if (!filled.has(size)) {
      const state = type.bottom();
      for (let entry = 0; entry < size; entry++) insert(state, entry, "a");
      filled.set(size, state);
    }
    return filled.get(size)!;
  };
  const reading =
    (read: Read<State>) =>
    (size: number): Call => {
      const state = stateOf(size);
      return (at) => read(state, at % size);
    };
  const operations: Record<string, Operation> = {};
  for (const [name, steps] of Object.entries(changes))
    for (const [how, way] of Object.entries(ways))
      operations[`${name}, ${how}`] = small((size) => {
        const send = way(type, stateOf(size));
        return (at) => {
          for (const step of steps) send((state, replica = "a") => step(state, at % size, replica));
        };
      });
  for (const [name, read] of Object.entries(reads)) operations[name] = small(reading(read));
  for (const [name, [why, read]] of Object.entries(scans)) operations[name] = scanning(why, reading(read));
  operations.encode = scanning(
    "it sends the whole state",
    reading((state) => encode(type, state)),
  );
  if ("since" in type)
    operations.since = scanning(
      "a context does not say which removals are known",
      reading((state) => since(type as CausalLattice<unknown>, state as Causal<unknown>)),
    );
  return { operations };
}

/** Answers the request of a replica that lacks nothing. */
function since(type: CausalLattice<unknown>, state: Causal<unknown>): unknown {
  return type.since(state, decodeCausalContext(encodeCausalContext(state.context)));
}

const LISTS = "it lists all entries";
const SUMS = "it visits all writers";
const key = (entry: number): string => `key ${entry}`;

const set = orSet(text);
const strict = removeWinsSet(text);
const grown = gSet(text);
const phased = twoPhaseSet(text);
const table = lwwMap(text, integer);
const counts = orMap(text, causalCounter);
const register = mvRegister(integer);
const registers = orMap(text, register);
const flags = orMap(text, enableWinsFlag);
const sets = orMap(text, set);
const nested = orMap(text, counts);
const trees = orMap(text, movableTree);

type ChangeOf<Type extends Lattice<unknown>> = Change<ReturnType<Type["bottom"]>>;

const add: ChangeOf<typeof set> = (state, entry, id) => set.add(state, id, key(entry));
const remove: ChangeOf<typeof set> = (state, entry) => set.remove(state, key(entry));
/** Takes out one of an entry's two elements, and adds the other. */
const replace: ChangeOf<typeof set> = (state, entry, id) => {
  const [old, fresh] = set.has(state, key(entry)) ? [key(entry), `${entry}`] : [`${entry}`, key(entry)];
  set.remove(state, old);
  return set.add(state, id, fresh);
};
const allow: ChangeOf<typeof strict> = (state, entry, id) => strict.add(state, id, key(entry));
const write: ChangeOf<typeof table> = (state, entry, id) => table.set(state, id, key(entry), entry, 0);
const count: ChangeOf<typeof counts> = (state, entry, id) =>
  counts.update(state, key(entry), (hits) => causalCounter.add(hits, id, 1));
const uncount: ChangeOf<typeof counts> = (state, entry) => counts.remove(state, key(entry));
const assign: ChangeOf<typeof registers> = (state, entry, id) =>
  registers.update(state, key(entry), (value) => register.set(value, id, entry));
const enable: ChangeOf<typeof flags> = (state, entry, id) =>
  flags.update(state, key(entry), (flag) => enableWinsFlag.enable(flag, id));
const move: ChangeOf<typeof movableTree> = (state, entry, id) =>
  movableTree.move(state, id, key(entry), entry < 20 ? treeRoot : key(entry % 20));

/** Changes one of two large values of a map. */
const inSet =
  (change: ChangeOf<typeof set>): ChangeOf<typeof sets> =>
  (state, entry, id) =>
    sets.update(state, key(entry % 2), (value) => change(value, entry, id));
const inMap =
  (change: ChangeOf<typeof counts>): ChangeOf<typeof nested> =>
  (state, entry, id) =>
    nested.update(state, key(entry % 2), (value) => change(value, entry, id));
const moveInTree: ChangeOf<typeof trees> = (state, entry, id) =>
  trees.update(state, key(entry % 2), (value) => move(value, entry, id));

export const rows: Readonly<Record<string, SizeRow>> = {
  "sizes.orSet": rowOf({
    type: set,
    insert: add,
    changes: { "add again": [add], "remove and add": [remove, add] },
    reads: { has: (state, entry) => set.has(state, key(entry)) },
    scans: { values: [LISTS, set.values] },
  }),
  "sizes.removeWinsSet": rowOf({
    type: strict,
    insert: allow,
    changes: { "remove and add": [(state, entry, id) => strict.remove(state, id, key(entry)), allow] },
    reads: { has: (state, entry) => strict.has(state, key(entry)) },
    scans: { values: [LISTS, strict.values] },
  }),
  "sizes.gSet": rowOf({
    type: grown,
    insert: (state, entry) => grown.add(state, key(entry)),
    changes: { add: [(state, entry) => grown.add(state, `${entry % 400}`)] },
  }),
  "sizes.twoPhaseSet": rowOf({
    type: phased,
    insert: (state, entry) => phased.add(state, key(entry)),
    changes: {
      "add and remove": [
        (state, entry) => phased.add(state, `${entry % 400}`),
        (state, entry) => phased.remove(state, `${entry % 400}`),
      ],
    },
    reads: { has: (state, entry) => phased.has(state, key(entry)) },
    scans: { values: [LISTS, phased.values] },
  }),
  "sizes.lwwMap": rowOf({
    type: table,
    insert: write,
    changes: { "remove and set": [(state, entry, id) => table.remove(state, id, key(entry), 0), write] },
    reads: { get: (state, entry) => table.get(state, key(entry)) },
    scans: { keys: [LISTS, table.keys] },
  }),
  "sizes.orMap.counters": rowOf({
    type: counts,
    insert: count,
    changes: { increment: [count], "remove and add": [uncount, count] },
    reads: {
      has: (state, entry) => counts.has(state, key(entry)),
      get: (state, entry) => causalCounter.value(counts.get(state, key(entry))),
    },
    scans: { keys: [LISTS, counts.keys] },
  }),
  "sizes.orMap.registers": rowOf({ type: registers, insert: assign, changes: { set: [assign] } }),
  "sizes.orMap.flags": rowOf({
    type: flags,
    insert: enable,
    changes: {
      "disable and enable": [
        (state, entry, id) => flags.update(state, key(entry), (flag) => enableWinsFlag.disable(flag, id)),
        enable,
      ],
    },
  }),
  "sizes.orMap.sets": rowOf({
    type: sets,
    insert: inSet(add),
    changes: { "remove and add": [inSet(remove), inSet(add)], "replace in one update": [inSet(replace)] },
    reads: {
      has: (state, entry) =>
        sets.has(state, key(entry % 2)) && set.has(sets.get(state, key(entry % 2)), key(entry)),
      keys: sets.keys,
    },
  }),
  "sizes.orMap.maps": rowOf({
    type: nested,
    insert: inMap(count),
    changes: { "increment, remove and add": [inMap(count), inMap(uncount), inMap(count)] },
  }),
  "sizes.orMap.trees": rowOf({ type: trees, insert: moveInTree, changes: { move: [moveInTree] } }),
  "sizes.movableTree": rowOf({
    type: movableTree,
    insert: move,
    changes: { "remove and move": [(state, entry, id) => movableTree.remove(state, id, key(entry)), move] },
    reads: {
      has: (state, entry) => movableTree.has(state, key(entry)),
      parentOf: (state, entry) => movableTree.parentOf(state, key(entry)),
    },
    scans: { moves: [LISTS, movableTree.moves] },
  }),

  // The entries of a counter are its writers.
  "sizes.gCounter": rowOf({
    type: gCounter,
    insert: (state, entry) => gCounter.increment(state, key(entry)),
    changes: { increment: [(state, _, id) => gCounter.increment(state, id)] },
    scans: { value: [SUMS, gCounter.value] },
  }),
  "sizes.pnCounter": rowOf({
    type: pnCounter,
    insert: (state, entry) => pnCounter.decrement(state, key(entry)),
    changes: { decrement: [(state, _, id) => pnCounter.decrement(state, id)] },
    scans: { value: [SUMS, pnCounter.value] },
  }),
  "sizes.boundedCounter": rowOf({
    type: boundedCounter,
    insert: (state, entry) => boundedCounter.increment(state, key(entry), 1e9),
    changes: { increment: [(state, _, id) => boundedCounter.increment(state, id)] },
    scans: {
      value: [SUMS, boundedCounter.value],
      decrement: [SUMS, (state, entry) => boundedCounter.decrement(state, key(entry))],
    },
  }),
};
