import { createHybridClock, hybridStamp } from "@coterie/clocks";
import { DhtCore } from "../../src/core/dht-core.ts";
import { identifierOf } from "../../src/core/identifiers.ts";
import { KademliaCore } from "../../src/core/kademlia/kademlia-core.ts";
import { placementByMembers } from "../../src/core/placement/member-placement.ts";
import { placementByNeighbours } from "../../src/core/placement/ring-placement.ts";

const text = new TextEncoder();
const stepsMax = 100_000;

/**
 * A table of pure cores in virtual time, without hosts, disks or encoding: a thousand times faster than a world. Messages take
 * one millisecond, and records are on disk at once. `kind` is `members`, `ring` or `kademlia`.
 */
export class Table {
  now = 0;
  /** Messages on their way, in order of arrival. */
  #messages = [];
  #cores = new Map();
  #disks = new Map();
  #epochs = new Map();
  #ended = new Map();
  /** Pairs of nodes whose messages are lost, as `a>b`. */
  cut = new Set();
  settled = new Set();
  /** A Kademlia node does not store that it has stopped. */
  #awayTooLong = new Set();
  /** How far each node's wall clock is ahead. */
  skews = new Map();
  /** The members that a node sees, if they differ from `members`. */
  views = new Map();

  constructor(count, { kind = "members", origin = 0, ...options } = {}) {
    this.now = origin;
    this.kind = kind;
    this.options = options;
    this.members = Array.from({ length: count }, (_, i) => `n${i + 1}`);
    for (const id of this.members) this.start(id);
    this.run(5_000);
  }

  core(id) {
    return this.#cores.get(id);
  }

  /** Starts a node with the records on its disk. `join` also makes it a member. */
  start(id, records = this.#disks.get(id) ?? []) {
    const epoch = (this.#epochs.get(id) ?? 0) + 1;
    this.#epochs.set(id, epoch);
    this.#awayTooLong.delete(id);
    this.#disks.set(id, [...records]);
    const wall = () => 1_000_000 + this.now + (this.skews.get(id) ?? 0);
    const stamps = records.flatMap(({ kind }) => (kind.$case === "entry" ? [kind.value.stamp] : []));
    const wallMs = Math.max(0, ...stamps.map((stamp) => stamp.wallMs + 1));
    const common = {
      self: id,
      copies: 3,
      writer: `${id}#${epoch}`,
      after: epoch * 2 ** 31,
      found: records,
      wall,
      clock: createHybridClock({ wall }, { last: hybridStamp(wallMs), driftMaxMs: Number.POSITIVE_INFINITY }),
      batchBytesMax: 4_000,
      bytesMax: 2 ** 20,
      keepDeletedMs: 100_000,
      whenAwayTooLong: "discard",
      requestTimeoutMs: 50,
      repairIntervalMs: 4_000,
      retryIntervalMs: 250,
      membersIntervalMs: 200,
      handoffBytesPerSecond: 2 ** 20,
      zoneOf: (node) => node,
      ...this.options,
    };
    const create = {
      members: () =>
        new DhtCore({
          ...common,
          currentPlacement: placementByMembers(common, () => this.views.get(id) ?? this.members),
        }),
      ring: () =>
        new DhtCore({
          ...common,
          currentPlacement: placementByNeighbours(common, () => this.#neighbours(id)),
        }),
      kademlia: () =>
        new KademliaCore({
          contacts: 8,
          parallel: 3,
          paths: 1,
          isFirst: id === this.members[0] && records.length === 0,
          ...common,
          address: id,
        }),
    };
    const core = create[this.kind]();
    this.#cores.set(id, core);
    // The numbers of its calls start again.
    this.#ended.set(id, new Map());
    const [seed] = this.members.filter((node) => node !== id && this.#cores.has(node));
    if (this.kind === "kademlia" && seed) core.addContact(seed, seed, this.now);
    this.#pump(id);
  }

  stop(id) {
    this.#cores.delete(id);
  }

  /** Stops a node, and the others notice it. */
  fail(id) {
    this.stop(id);
    this.members = this.members.filter((node) => node !== id);
  }

  join(id, records) {
    this.members = [...this.members, id];
    this.start(id, records);
  }

  /** The records on a node's disk: as they were written, or compacted. */
  disk(id, isCompacted = false) {
    return isCompacted ? [...this.core(id).replica.journalParts()].flat() : this.#disks.get(id);
  }

  get #ring() {
    return this.members.toSorted((one, other) => identifierOf(one) - identifierOf(other));
  }

  #neighbours(id) {
    const ring = this.#ring;
    const at = ring.indexOf(id);
    if (at < 0 || ring.length <= 4) return { before: [], after: [] };
    const next = (by) => ring.at((at + by + ring.length) % ring.length);
    return { before: [-1, -2, -3, -4].map(next), after: [1, 2, 3, 4].map(next) };
  }

  /** The result of a lookup on the ring. */
  #route(id) {
    const ring = this.#ring;
    const first = Math.max(
      0,
      ring.findIndex((node) => identifierOf(node) >= id),
    );
    return {
      owners: [0, 1, 2, 3].map((i) => ring[(first + i) % ring.length]),
      path: [ring.at(first - 1)],
    };
  }

  #pump(id) {
    const core = this.core(id);
    const perform = (effect) => {
      if (effect.type === "send") this.#messages.push({ at: this.now + 1, from: id, ...effect });
      else if (effect.type === "persist") {
        this.#disks.get(id).push(...effect.records);
        for (const one of effect.whenDurable) perform(one);
      } else if (effect.type === "seek") {
        core.routeFound(effect.number, this.#route(effect.id), this.now);
        this.#pump(id);
      } else if (effect.type === "settled") this.settled.add(id);
      else if (effect.type === "awayTooLong" && this.kind === "kademlia") {
        this.#awayTooLong.add(id);
        this.stop(id);
      } else if (effect.type === "found") this.#ended.get(id).set(effect.number, effect);
      else if (effect.call) this.#ended.get(id).set(effect.call.number, effect);
    };
    for (const effect of core.drain()) perform(effect);
  }

  /** Lets time pass. Ends early once `isDone` returns true. */
  run(forMs, isDone = () => false) {
    const end = this.now + forMs;
    for (let steps = 0; !isDone(); steps++) {
      if (steps > stepsMax) throw new Error("the cores do not come to rest");
      const deadlines = [...this.#cores].map(([id, { deadline }]) => ({
        id,
        at: Math.max(deadline, this.now),
      }));
      const next = deadlines.reduce((one, other) => (other.at < one.at ? other : one), { at: end + 1 });
      const message = this.#messages[0];
      if (Math.min(next.at, message?.at ?? next.at) > end) break;
      if (message && message.at <= next.at) {
        this.#messages.shift();
        this.now = message.at;
        const { from, to } = message;
        if (this.cut.has(`${from}>${to}`) || !this.#cores.has(to)) continue;
        this.core(to).receive(from, message.message, this.now);
        this.#pump(to);
      } else {
        this.now = next.at;
        this.core(next.id).advance(this.now);
        this.#pump(next.id);
      }
    }
    if (!isDone()) this.now = end;
  }

  /** Starts a call. Returns a function that returns its result, once there is one. */
  begin(id, key, content) {
    const core = this.core(id);
    const call = core.call(key, content, this.now);
    this.#pump(id);
    return { call, ending: () => this.#ended.get(id).get(call.number) };
  }

  #finish(id, key, content, withinMs = 5_000) {
    const { call, ending } = this.begin(id, key, content);
    this.run(withinMs, () => ending() !== undefined);
    if (ending() === undefined) this.core(id).abandon(call.number);
    return { ending: ending()?.type ?? "timeout", call };
  }

  put(id, key, value, more = {}) {
    return this.#finish(id, key, { value: text.encode(value), deleted: false, ...more }).ending;
  }

  delete(id, key) {
    return this.#finish(id, key, { value: new Uint8Array(0), deleted: true }).ending;
  }

  /** The value, `undefined` if there is none, or "timeout". */
  get(id, key, withinMs) {
    const { ending, call } = this.#finish(id, key, undefined, withinMs);
    if (ending !== "done") return ending;
    const { found } = call;
    return found === undefined || found.deleted ? undefined : new TextDecoder().decode(found.value);
  }

  lookup(id, key) {
    const number = this.core(id).lookup(key, this.now);
    this.#pump(id);
    const ending = () => this.#ended.get(id).get(number);
    this.run(5_000, () => ending() !== undefined);
    return ending()?.owners;
  }

  leave(id) {
    this.settled.delete(id);
    this.core(id).leave(this.now);
    this.#pump(id);
    this.run(20_000, () => this.settled.has(id));
    return this.settled.has(id);
  }

  /** The nodes that store a value of the key. */
  holders(key) {
    return [...this.#cores].flatMap(([id, { replica }]) =>
      replica.store.get(key)?.deleted === false ? [id] : [],
    );
  }

  /** The nodes that have stopped with `AwayTooLongError`. */
  get stopped() {
    if (this.kind === "kademlia") return [...this.#awayTooLong];
    return [...this.#cores].flatMap(([id, { replica }]) =>
      replica.state.refusedKey === undefined ? [] : id,
    );
  }

  metrics(id) {
    return this.core(id).metrics();
  }
}
