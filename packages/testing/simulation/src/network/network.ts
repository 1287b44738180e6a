/**
 * The network of a world.
 *
 * Fault model. A message on a link (one direction between two machines)
 *  - takes a random time, multiplied by the largest factor of the link's disturbances;
 *  - waits in the outbox of its lane while the connection opens, or if the bandwidth is limited. `send` fails if the outbox would
 *    exceed `linkBytesMax`. As in the real transport, an empty outbox has room for any message;
 *  - arrives in the order of its channel, except urgent messages, messages that are chosen to arrive late (`reorder`), and those
 *    that are still on a slow link when it becomes faster;
 *  - may be lost, and may arrive twice, the second time late;
 *  - is lost if the link is cut when it is sent, or when it would arrive. Each direction is cut separately, so one-way partitions,
 *    bridges and flapping links are lists of directed pairs.
 *
 * A crash of the sender empties its outboxes. Messages that have left them may even reach the receiver's next process. A message to
 * a machine that is down is lost. A message to a paused machine waits. Messages are never corrupted, because TCP or CURVE would
 * detect that. Messages from a machine to itself always arrive, at the same instant, in a later event.
 */
import type { Random } from "@coterie/node-kit";
import type { LinkStatus, NodeId, SendOptions } from "@coterie/ports";
import { anyIncarnation, type Fate, type Machine } from "../machine.ts";
import { drawDelay, happens } from "../time/chance.ts";
import { hashBytes } from "../time/digest.ts";
import type { Timeline } from "../time/timeline.ts";
import type { Trace } from "../world/trace.ts";
import { Link } from "./link.ts";
import { calmNetwork, type NetworkModel } from "./model.ts";
import { latecomerFactor, type Uplink, Wire } from "./wire.ts";

export { calmNetwork, type NetworkModel } from "./model.ts";

export type Lane = "control" | "bulk";

/** A directed pair of machines. */
export type Pair = readonly [from: NodeId, to: NodeId];

/** A fault that affects some links until it is lifted. */
export interface Disturbance {
  readonly pairs: readonly Pair[];
  /** Multiplies the delays. Infinity cuts the links. */
  readonly factor: number;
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
  readonly #uplinks: Uplink[] = [];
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
      this.#uplinks[machine.index] = { freeAt: 0, connections: 0, siblings: {} };
    }
  }

  #between(from: Machine, to: Machine): Link {
    const made = this.#links[from.index]![to.index];
    if (made !== undefined) return made;
    const [there, back] = [this.#wire(from, to), this.#wire(to, from)];
    const link = new Link(this.#timeline, there, back);
    this.#links[to.index]![from.index] = link.reverse;
    this.#links[from.index]![to.index] = link;
    return link;
  }

  #wire(from: Machine, to: Machine): Wire {
    return new Wire(
      from,
      this.#models(from.id, to.id),
      this.#uplinks[from.index]!,
      this.#random.fork(`${from.id}>${to.id}`),
    );
  }

  #link([from, to]: Pair): Link | undefined {
    const [source, target] = [this.#machines.get(from), this.#machines.get(to)];
    return source && target && this.#between(source, target);
  }

  /** A link's model, the factor of its disturbances, and whether its handshake is running. Undefined for unknown machines. */
  conditionOf(pair: Pair): { model: NetworkModel; factor: number; isOpening: boolean } | undefined {
    const link = this.#link(pair);
    if (link === undefined) return undefined;
    const { model, factor } = link.wire;
    return { model, factor, isOpening: link.lanes.control?.isOpening ?? false };
  }

  /** Begins a disturbance; `lift` ends it. */
  disturb(disturbance: Disturbance): void {
    for (const pair of disturbance.pairs)
      this.#link(pair)?.change((wire) => wire.disturbances.add(disturbance));
  }

  lift(disturbance: Disturbance): void {
    for (const pair of disturbance.pairs)
      this.#link(pair)?.change((wire) => wire.disturbances.delete(disturbance));
  }

  /** Ends all disturbances of the links between these machines, and gives the links another model. */
  mend(machines: readonly NodeId[], model: NetworkModel): void {
    for (const from of machines) for (const to of machines) this.#link([from, to])?.wire.disturbances.clear();
    this.remodel(machines, model);
  }

  /** Gives the links between these machines another model. Missing fields get their defaults. Disturbances stay. */
  remodel(machines: readonly NodeId[], fields: Partial<NetworkModel>): void {
    const model = { ...calmNetwork, ...fields };
    for (const from of machines)
      for (const to of machines) this.#link([from, to])?.change((wire) => Object.assign(wire, { model }));
  }

  /** Call this before a machine pauses or resumes. */
  catchUp(machine: Machine): void {
    for (const link of Object.values(this.#links[machine.index]!)) link?.catchUp();
  }

  /** Empties a machine's outboxes, and forgets what it has measured: for one peer, or for all. */
  disconnect(machine: Machine, peer?: Machine): void {
    const links = this.#links[machine.index]!;
    for (const link of peer ? [links[peer.index]] : Object.values(links)) link?.reset();
  }

  isTransferring(from: Machine, to: Machine, channel: string): boolean {
    return this.#links[from.index]![to.index]?.isTransferring(channel) ?? false;
  }

  /** What the transport of `from` has measured. */
  status(from: Machine, to: Machine): LinkStatus {
    return this.#between(from, to).status();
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
    options?: SendOptions,
    onLeaving?: () => void,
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
    const { wire } = link;
    const connection = link.use(lane);
    const queue = options?.urgent ? undefined : `${channel} ${options?.stream ?? ""}`;
    if (!connection.hasRoom(bytes.length, queue)) {
      this.counts.refused++;
      this.#trace?.lost(id, from.id, to.id, "refused");
      return false;
    }
    if (fate === "fails" || wire.isCut || happens(wire.random, wire.model.loss)) {
      this.#lose(id, from, to);
      return true;
    }
    const depart = (arrival: number | undefined): void => {
      if (arrival === undefined) return this.#lose(id, from, to);
      this.#arrange(arrival, id, from, to, link, bytes, deliver);
      if (!happens(wire.random, wire.model.duplicate)) return;
      this.counts.duplicated++;
      const late = drawDelay(wire.random, wire.model.delay) * latecomerFactor;
      this.#arrange(arrival + late, id, from, to, link, bytes, deliver);
    };
    let hasLeft = false;
    const leave = (): void => {
      if (!hasLeft) onLeaving?.();
      hasLeft = true;
    };
    const parcel = { bytes: bytes.length, channel: channel ?? "", queue, lateMs: fate, leave, depart };
    options?.watcher?.queued?.({
      withdraw() {
        if (!hasLeft) connection.withdraw(parcel);
        return !hasLeft;
      },
    });
    connection.send(parcel);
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
      if (link?.wire.isCut) return this.#lose(id, from, to);
      const fate = this.#onArrival?.(id) ?? 0;
      if (fate === "fails") return this.#lose(id, from, to);
      if (fate > 0) return this.#arrange(this.#timeline.now + fate, id, from, to, link, bytes, deliver);
      this.counts.delivered++;
      this.#trace?.delivered(id, from.id, to.id);
      link?.wire.arrived(this.#timeline.now, 0);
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
    return links.reduce(
      (sum, { wire: { model, factor } }) => sum + drawDelay(random, model.delay) * factor,
      0,
    );
  }

  /** Number of bytes that are waiting in the outbox. */
  waitingBytes(from: Machine, to: Machine, lane: Lane): number {
    return this.#between(from, to).lanes[lane]?.waitingBytes ?? 0;
  }

  /** The earliest time at which a full outbox can be half empty. Returns the current time if it is at most half full. */
  roomAt(from: Machine, to: Machine, lane: Lane): number {
    return this.#between(from, to).lanes[lane]?.roomAt ?? this.#timeline.now;
  }
}
