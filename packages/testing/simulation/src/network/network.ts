/**
 * The network of a world.
 *
 * Fault model. A message on a link (one direction between two machines)
 *  - takes a random time, multiplied by the largest factor of the link's disturbances;
 *  - waits in an outbox first if the bandwidth is limited. Each lane of a link has its own bandwidth and outbox. `send` fails if
 *    the outbox would exceed `linkBytesMax`. As in the real transport, an empty outbox has room for any message;
 *  - arrives in the order of its lane, except messages that are chosen to arrive late (`reorder`), and those that are still on a
 *    slow link when it becomes faster;
 *  - may be lost, and may arrive twice, the second time late;
 *  - is lost if the link is cut when it is sent, or when it would arrive. Each direction is cut separately, so one-way partitions,
 *    bridges and flapping links are lists of directed pairs.
 *
 * A crash of the sender does not affect messages that are already sent. They may even reach the sender's next process. A message to
 * a machine that is down is lost. A message to a paused machine waits. Messages are never corrupted, because TCP or CURVE would
 * detect that. Messages from a machine to itself always arrive, at the same instant, in a later event.
 */
import type { NodeId, Random } from "@coterie/host";
import type { Trace } from "../report/trace.ts";
import { type Delay, drawDelay, happens } from "../time/chance.ts";
import { hashBytes } from "../time/digest.ts";
import { orderGapMs, type Timeline } from "../time/timeline.ts";
import { anyIncarnation, type Fate, type Machine } from "../world/machine.ts";

/** How a network treats messages. Probabilities are per message, from 0 to 1. */
export interface NetworkModel {
  /** Latency. Default: 0.2 ms plus 0.3 ms on average. */
  readonly delay: Delay;
  /** Probability that a message is lost. Default 0. */
  readonly loss: number;
  /** Probability that a message arrives twice. Default 0. */
  readonly duplicate: number;
  /** Probability that a message arrives out of order. Default 0. */
  readonly reorder: number;
  /** Bandwidth of each lane of a link, in bytes per ms. 0: no limit. Default 0. */
  readonly bytesPerMs: number;
  /** Bytes that may wait on a link before `send` fails. Default 8 MiB. */
  readonly linkBytesMax: number;
}

export const calmNetwork: NetworkModel = {
  delay: { minMs: 0.2, meanMs: 0.3 },
  loss: 0,
  duplicate: 0,
  reorder: 0,
  bytesPerMs: 0,
  linkBytesMax: 8 << 20,
};

/** A message that is delivered out of order takes this many times the usual latency on average. */
const latecomerFactor = 8;

export type Lane = "control" | "bulk";

const lanes: readonly Lane[] = ["control", "bulk"];

/** A directed pair of machines. */
export type Pair = readonly [from: NodeId, to: NodeId];

/** A fault that affects some links until it is lifted. */
export interface Disturbance {
  readonly pairs: readonly Pair[];
  /** Multiplies the delays. Infinity cuts the links. */
  readonly factor: number;
}

interface Wire {
  /** When the last queued byte will have been sent. */
  free: number;
  /** When the last message that is delivered in order will arrive. */
  lastArrival: number;
}

interface Link {
  readonly random: Random;
  readonly control: Wire;
  readonly bulk: Wire;
  readonly disturbances: Set<Disturbance>;
  model: NetworkModel;
  /** The largest factor of the link's disturbances, or 1 if there are none. */
  factor: number;
}

/** Counts the messages of a world by their fate. */
export interface NetworkCounts {
  sent: number;
  delivered: number;
  lost: number;
  duplicated: number;
  refused: number;
}

/** Returns the model of each link. */
export type LinkModels = (from: NodeId, to: NodeId) => NetworkModel;

export class Network {
  readonly #models: LinkModels;
  readonly counts: NetworkCounts = { sent: 0, delivered: 0, lost: 0, duplicated: 0, refused: 0 };
  readonly #timeline: Timeline;
  readonly #random: Random;
  readonly #trace: Trace | undefined;
  readonly #machines = new Map<NodeId, Machine>();
  /** By the indices of both machines. Created on first use, because most pairs of a large world exchange no messages. */
  readonly #links: (Link | undefined)[][] = [];
  #messages = 0;
  #onArrival: ((message: number) => Fate) | undefined;

  constructor(timeline: Timeline, random: Random, models: LinkModels, trace?: Trace) {
    this.#timeline = timeline;
    this.#random = random;
    this.#models = models;
    this.#trace = trace;
  }

  /** Links these machines with each other. */
  join(machines: readonly Machine[]): void {
    for (const machine of machines) {
      this.#machines.set(machine.id, machine);
      this.#links[machine.index] = [];
    }
  }

  #between(from: Machine, to: Machine): Link {
    const links = this.#links[from.index]!;
    const made = links[to.index];
    if (made !== undefined) return made;
    const link: Link = {
      random: this.#random.fork(`${from.id}>${to.id}`),
      control: { free: 0, lastArrival: 0 },
      bulk: { free: 0, lastArrival: 0 },
      disturbances: new Set(),
      model: this.#models(from.id, to.id),
      factor: 1,
    };
    links[to.index] = link;
    return link;
  }

  #link([from, to]: Pair): Link | undefined {
    const [source, target] = [this.#machines.get(from), this.#machines.get(to)];
    return source && target && this.#between(source, target);
  }

  /** Begins a disturbance; `lift` ends it. */
  disturb(disturbance: Disturbance): void {
    for (const pair of disturbance.pairs) {
      const link = this.#link(pair);
      link?.disturbances.add(disturbance);
      if (link) reckon(link);
    }
  }

  lift(disturbance: Disturbance): void {
    for (const pair of disturbance.pairs) {
      const link = this.#link(pair);
      if (link?.disturbances.delete(disturbance)) reckon(link);
    }
  }

  /** Ends all disturbances of the links between these machines, and gives the links another model. */
  mend(machines: readonly NodeId[], model: NetworkModel): void {
    for (const from of machines) for (const to of machines) this.#link([from, to])?.disturbances.clear();
    this.remodel(machines, model);
  }

  /** Gives the links between these machines another model. Their disturbances stay. */
  remodel(machines: readonly NodeId[], model: NetworkModel): void {
    for (const from of machines)
      for (const to of machines) {
        const link = this.#link([from, to]);
        if (link === undefined) continue;
        link.model = model;
        reckon(link);
      }
  }

  /**
   * Calls `decide` when a message is about to arrive, in place of the previous function. It gets the message's number in the
   * trace. Other messages overtake a delayed message, and `decide` is called again when the delay has ended.
   */
  onArrival(decide: ((message: number) => Fate) | undefined): void {
    this.#onArrival = decide;
  }

  /** Sends a message. Returns `false` if the outbox is full. */
  carry(
    from: Machine,
    to: Machine,
    lane: Lane,
    bytes: Uint8Array,
    text: (() => string) | undefined,
    deliver: () => void,
    fate: Fate = 0,
    channel?: string,
  ): boolean {
    const { now } = this.#timeline;
    this.counts.sent++;
    const id = ++this.#messages;
    this.#trace?.sent(id, from.id, to.id, text, channel);
    if (from === to) {
      this.#arrange(now, id, from, to, undefined, bytes, deliver);
      return true;
    }
    const link = this.#between(from, to);
    const waiting = this.waitingBytes(from, to, lane);
    if (waiting > 0 && waiting + bytes.length > link.model.linkBytesMax) {
      this.counts.refused++;
      this.#trace?.lost(id, from.id, to.id, "refused");
      return false;
    }
    if (
      fate === "fails" ||
      link.factor === Number.POSITIVE_INFINITY ||
      happens(link.random, link.model.loss)
    ) {
      this.#lose(id, from, to);
      return true;
    }
    const arrival = arrivalOf(link, link[lane], now, bytes.length, fate);
    this.#arrange(arrival, id, from, to, link, bytes, deliver);
    if (happens(link.random, link.model.duplicate)) {
      this.counts.duplicated++;
      const late = drawDelay(link.random, link.model.delay) * latecomerFactor;
      this.#arrange(arrival + late, id, from, to, link, bytes, deliver);
    }
    return true;
  }

  #arrange(
    at: number,
    id: number,
    from: Machine,
    to: Machine,
    link: Link | undefined,
    bytes: Uint8Array,
    deliver: () => void,
  ): void {
    const salt = (hashBytes(bytes) ^ (from.index << 16)) | 1;
    this.#timeline.schedule(at, "message", to, anyIncarnation, salt, () => {
      if (link?.factor === Number.POSITIVE_INFINITY) return this.#lose(id, from, to);
      const fate = this.#onArrival?.(id) ?? 0;
      if (fate === "fails") return this.#lose(id, from, to);
      if (fate > 0) return this.#arrange(this.#timeline.now + fate, id, from, to, link, bytes, deliver);
      this.counts.delivered++;
      this.#trace?.delivered(id, from.id, to.id);
      deliver();
    });
  }

  #lose(id: number, from: Machine, to: Machine): void {
    this.counts.lost++;
    this.#trace?.lost(id, from.id, to.id, "lost");
  }

  /** Draws the time for a packet and its answer. Infinity if the link is cut in either direction. */
  roundTripMs(from: Machine, to: Machine, random: Random): number {
    const links = [this.#between(from, to), this.#between(to, from)];
    return links.reduce((sum, { model, factor }) => sum + drawDelay(random, model.delay) * factor, 0);
  }

  /** Number of bytes that are waiting in the outbox. */
  waitingBytes(from: Machine, to: Machine, lane: Lane): number {
    const link = this.#between(from, to);
    const waitMs = link[lane].free - this.#timeline.now;
    return waitMs > 0 ? waitMs * link.model.bytesPerMs : 0;
  }

  /** When a full outbox will be half empty. Returns the current time if it is at most half full. */
  roomAt(from: Machine, to: Machine, lane: Lane): number {
    const { model } = this.#between(from, to);
    const surplus = this.waitingBytes(from, to, lane) - model.linkBytesMax / 2;
    return this.#timeline.now + (surplus > 0 ? surplus / model.bytesPerMs : 0);
  }
}

/** Applies the largest factor of the link's disturbances. When one ends, new messages may overtake delayed ones. */
function reckon(link: Link): void {
  const before = link.factor;
  link.factor = 1;
  for (const { factor } of link.disturbances) link.factor = Math.max(link.factor, factor);
  if (link.factor < before) for (const lane of lanes) link[lane].lastArrival = 0;
}

/** Queues a message and returns when it will arrive. */
function arrivalOf(link: Link, wire: Wire, now: number, length: number, lateMs: number): number {
  const { model, random } = link;
  const leaves = model.bytesPerMs > 0 ? Math.max(now, wire.free) + length / model.bytesPerMs : now;
  wire.free = leaves;
  const arrival = leaves + lateMs + drawDelay(random, model.delay) * link.factor;
  if (happens(random, model.reorder))
    return arrival + drawDelay(random, model.delay) * latecomerFactor * link.factor;
  wire.lastArrival = Math.max(arrival, wire.lastArrival + orderGapMs);
  return wire.lastArrival;
}
