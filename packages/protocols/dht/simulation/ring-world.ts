import { type NodeId, type Random, seededRandom } from "@coterie/host";
import { ChordCore, type ChordOwn } from "../src/core/chord/chord-core.ts";
import type { Pointers } from "../src/core/chord/pointers.ts";
import { type Identifier, isBetween } from "../src/core/identifiers.ts";
import { KnownRing } from "../src/core/known-ring.ts";
import type { ChordMessage, Contact } from "../src/gen/dht.ts";

export interface RingWorldOptions {
  readonly seed: number | string;
  readonly bits: number;
  /** The ring starts with r + 1 members, at these places or at random ones. */
  readonly successors: number;
  readonly places?: readonly Identifier[];
}

export const stabilizeIntervalMs = 1_000;

/** Longer than any reply takes here: a silent node is dead, as the proof assumes. */
const requestTimeoutMs = 100;
const delayMs = { min: 1, max: 40 };

interface Arrival {
  readonly at: number;
  readonly from: Identifier;
  readonly to: Identifier;
  readonly message: ChordMessage;
}

/**
 * Chord cores in virtual time, with delays and without loss. Nodes join, stop without notice and return. After every event both
 * parts of Zave's invariant must hold. Failures respect the assumptions of the proof: none leaves a member without a live
 * successor, or fewer than r + 1 principals.
 */
export class RingWorld {
  readonly random: Random;
  readonly cores: Map<Identifier, ChordCore> = new Map();
  readonly told: { readonly by: Identifier; readonly effect: ChordOwn }[] = [];
  readonly #options: RingWorldOptions;
  /** Earliest event first. */
  readonly #arrivals: Arrival[] = [];
  /** The pointers of the last changed core, before the change. */
  #before: Pointers | undefined;
  #lives = 0;
  now = 0;
  events = 0;

  constructor(options: RingWorldOptions) {
    this.#options = options;
    this.random = seededRandom(options.seed);
    const { places = this.#drawPlaces(options.successors + 1) } = options;
    const ring = new KnownRing(places.map(contactAt));
    for (const self of ring.members) {
      const predecessor = ring.predecessor(self.id);
      const successors = ring.successors(self.id + 1, options.successors);
      this.#start(self.id, { pointers: { self, predecessor, successors } });
    }
  }

  get members(): Identifier[] {
    return [...this.cores].filter(([, core]) => core.pointers).map(([id]) => id);
  }

  /** Starts a node that knows some members; by default all present ones. */
  join(id: Identifier, through: readonly Identifier[] = this.members): void {
    this.#start(id, { seeds: through.map(contactAt) });
  }

  /** Stops a node without notice. Returns whether the assumptions allow it; if not, nothing happens. */
  fail(id: Identifier): boolean {
    const core = this.cores.get(id)!;
    this.cores.delete(id);
    // Messages in transit count as delivered, because the steps of the proof are atomic.
    if (this.#wrong([...this.#lists(), ...this.#listsOnTheWay()]) === undefined) return true;
    this.cores.set(id, core);
    return false;
  }

  /** Starts a lookup at a member. `told` receives the result. */
  find(id: Identifier, from: Identifier): void {
    this.cores.get(from)!.find(id, this.now);
    this.#drain(from);
  }

  /** Runs until a time. Throws as soon as the invariant is broken. */
  run(until: number): void {
    for (;;) {
      let next = this.#arrivals[0]?.at ?? Number.POSITIVE_INFINITY;
      for (const core of this.cores.values()) next = Math.min(next, core.deadline);
      if (next > until) break;
      this.now = Math.max(this.now, next);
      const core = this.cores.get(this.#step());
      this.events++;
      const wrong = core?.pointers !== this.#before && this.#wrong(this.#lists());
      if (wrong) throw new Error(`seed ${this.#options.seed}, ${this.now} ms: ${wrong}\n${this}`);
    }
    this.now = until;
  }

  /** Whether every pointer is what a node with complete knowledge would compute. */
  get isIdeal(): boolean {
    const ring = new KnownRing([...this.cores.keys()].map(contactAt));
    return [...this.cores].every(([id, { pointers }]) => {
      const successors = ring.successors(id + 1, this.#options.successors);
      return (
        pointers?.predecessor.id === ring.predecessor(id).id &&
        successors.every((successor, i) => pointers.successors[i]!.id === successor.id)
      );
    });
  }

  /** One line per member: `3: after 1, before 5 8`. */
  toString(): string {
    return [...this.cores]
      .sort(([one], [other]) => one - other)
      .map(([id, { pointers }]) => {
        if (pointers === undefined) return `${id}: outside`;
        const { predecessor, successors } = pointers;
        return `${id}: after ${predecessor.id}, before ${successors.map((one) => one.id).join(" ")}`;
      })
      .join("\n");
  }

  #drawPlaces(count: number): Identifier[] {
    const places = new Set<Identifier>();
    while (places.size < count) places.add(this.random.between(0, 2 ** this.#options.bits - 1));
    return [...places];
  }

  #start(id: Identifier, how: Partial<ConstructorParameters<typeof ChordCore>[0]>): void {
    const { bits, successors } = this.#options;
    this.cores.set(
      id,
      new ChordCore({
        self: contactAt(id),
        bits,
        successors,
        stabilizeIntervalMs,
        requestTimeoutMs,
        after: ++this.#lives * 1_000_000,
        seeds: [],
        ...how,
      }),
    );
  }

  /** Processes the next message or timer. Returns the node concerned. */
  #step(): Identifier {
    const isArrival = this.#arrivals.length > 0 && this.#arrivals[0]!.at <= this.now;
    const arrival = isArrival ? this.#arrivals.shift() : undefined;
    const id = arrival?.to ?? [...this.cores].find(([, { deadline }]) => deadline <= this.now)![0];
    const core = this.cores.get(id);
    this.#before = core?.pointers;
    if (arrival) core?.receive(String(arrival.from), arrival.message, this.now);
    else core!.advance(this.now);
    this.#drain(id);
    return id;
  }

  #drain(id: Identifier): void {
    for (const effect of this.cores.get(id)?.drain() ?? []) {
      if (effect.type === "send") this.#send(id, effect.to, effect.message);
      else if (effect.type !== "persist") this.told.push({ by: id, effect });
    }
  }

  #send(from: Identifier, to: NodeId, message: ChordMessage): void {
    const at = this.now + this.random.between(delayMs.min, delayMs.max);
    if (to === "") return;
    const later = this.#arrivals.findIndex((one) => one.at > at);
    this.#arrivals.splice(later < 0 ? this.#arrivals.length : later, 0, {
      at,
      from,
      to: Number(to),
      message,
    });
  }

  // --- The invariant -------------------------------------------------------------------------------------------------

  #lists(): List[] {
    return [...this.cores.values()].flatMap(({ pointers }) =>
      pointers ? [[pointers.self, ...pointers.successors]] : [],
    );
  }

  /** The successor lists after all messages in transit have arrived. */
  #listsOnTheWay(): List[] {
    return this.#arrivals.flatMap(({ from, to, message: { kind } }) => {
      if (!this.cores.has(to)) return [];
      if (kind?.$case === "pointers" && kind.value.member)
        return [[contactAt(to), contactAt(from), ...kind.value.successors.slice(0, -1)]];
      if (kind?.$case === "hop" && kind.value.found && !this.cores.get(to)!.pointers)
        return [[contactAt(to), ...kind.value.contacts]];
      return [];
    });
  }

  #wrong(lists: readonly List[]): string | undefined {
    const members = this.members;
    // An unused entry may have the identifier of a member, but leads to no node.
    const isLive = ({ id, node }: Contact): boolean =>
      node !== "" && this.cores.get(id)?.pointers !== undefined;
    const alone = lists.find(([, ...successors]) => !successors.some(isLive));
    if (alone) return `${alone[0]!.id} has no live successor`;
    const principals = members.filter((id) => !lists.some((list) => isSkippedBy(id, list)));
    const needed = this.#options.successors + 1;
    return principals.length < needed ? `${principals.length} principals, not ${needed}` : undefined;
  }
}

/** A member and its successors. */
type List = readonly Contact[];

/** Whether the identifier lies between two neighbours of the list. */
function isSkippedBy(id: Identifier, list: List): boolean {
  return list.some((entry, i) => i > 0 && isBetween(id, list[i - 1]!.id, entry.id));
}

export function contactAt(id: Identifier): Contact {
  return { id, node: String(id), address: "" };
}

/** A world in which nodes join and fail at random, and which must heal after that. Returns its events. */
export function churn(seed: number): { readonly world: RingWorld; readonly failures: number } {
  const random = seededRandom(`churn ${seed}`);
  const successors = random.between(1, 4);
  const bits = random.between(4, 8);
  const world = new RingWorld({ seed, bits, successors });
  let failures = 0;
  for (let i = 0; i < 30; i++) {
    const id = random.between(0, 2 ** bits - 1);
    const { members } = world;
    if (!world.cores.has(id)) world.join(id);
    if (random.float() < 0.6 && world.fail(members[random.between(0, members.length - 1)]!)) failures++;
    world.run(world.now + random.between(1, 2 * stabilizeIntervalMs));
  }
  const { now } = world;
  for (let period = 1; !world.isIdeal; period++) {
    if (period > 100) throw new Error(`seed ${seed}: not healed 100 periods after ${now} ms:\n${world}`);
    world.run(now + period * stabilizeIntervalMs);
  }
  return { world, failures };
}
