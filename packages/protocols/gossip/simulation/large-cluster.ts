import type { NodeId } from "@coterie/host";
import { suspicionTerms } from "../src/core/membership/suspicion.ts";
import { ringNeighbours } from "../src/index.ts";
import { addressOf, Members, type Told } from "./members.ts";

export interface LargeClusterOptions {
  readonly seed: string;
  readonly size: number;
  /** The share of members that probe at random, as release 0.7 does. */
  readonly earlierShare: number;
}

/** A link stays open for this long after its last message. */
const openMs = 30_000;
const heartbeatMs = 1_000;
/** The name of the second process with the subject's id. */
export const second = "second";

/** Membership cores with the preset `lan`, and a model of which links are open. One member is the subject of a fault. */
export class LargeCluster {
  readonly members: Members;
  readonly ids: readonly NodeId[];
  readonly subject: NodeId;
  /** The subject's neighbors before any fault. */
  readonly neighbors: readonly NodeId[];
  /** The processes that have reported a conflict, or that a peer has refused. */
  readonly warned: Set<NodeId> = new Set();
  /** Each delivery of an event, as `member name`. */
  readonly delivered: Set<string> = new Set();
  /** When each link, as `a>b`, last carried a message. */
  readonly #usedAt = new Map<string, number>();
  /** Links whose connections a firewall has forgotten. Each has the time of its first lost message or heartbeat. */
  readonly #forgotten = new Map<string, number>();
  /** The members that probe at random. */
  readonly earlier: ReadonlySet<NodeId>;
  #reconnectMs = 0;

  constructor({ seed, size, earlierShare }: LargeClusterOptions) {
    this.members = new Members({
      seed,
      route: (from, to) => this.#route(from, to),
      perform: (by, effect) => {
        if (effect.type === "conflict") this.warned.add(by);
        if (effect.type === "event") this.delivered.add(`${by} ${effect.event.name}`);
      },
    });
    const { random } = this.members.cores;
    // Other ids give other circles.
    const prefix = `n${random.between(0, 9_999)}-`;
    this.ids = Array.from({ length: size }, (_, i) => prefix + i);
    this.subject = this.ids.at(-1)!;
    this.neighbors = ringNeighbours(this.ids, this.subject);
    this.earlier = new Set(this.ids.filter(() => random.float() < earlierShare));
    for (const id of this.ids)
      this.members.start(id, [this.ids[0]!], { mayUseNeighbors: !this.earlier.has(id) });
  }

  get now(): number {
    return this.members.cores.now;
  }

  get told(): readonly Told[] {
    return this.members.told;
  }

  /** The shortest time from a suspicion to its verdict. */
  get suspicionMs(): number {
    const { probeIntervalMs, suspicionMult } = this.members.settings;
    return suspicionTerms(this.ids.length, probeIntervalMs, suspicionMult, 1).minMs;
  }

  except(...ids: readonly NodeId[]): NodeId[] {
    return this.ids.filter((id) => !ids.includes(id));
  }

  runFor(ms: number): void {
    this.members.cores.run(this.now + ms);
  }

  /** Returns whether the condition came true in time. */
  until(holds: () => boolean, withinMs: number): boolean {
    for (const end = this.now + withinMs; !holds(); this.runFor(250)) if (this.now >= end) return false;
    return true;
  }

  /** Forgets the start: its reports, and the links that it has opened. They would close within a minute. */
  settle(): void {
    this.runFor(5_000);
    this.#usedAt.clear();
    this.runFor(this.members.cores.random.between(7_000, 13_000));
    this.members.told.length = 0;
  }

  /** Each open link loses its messages, until it reconnects this long after the first message or heartbeat. New links work. */
  forgetConnections(reconnectMs: number): void {
    this.#reconnectMs = reconnectMs;
    for (const link of this.#usedAt.keys())
      if (this.#isOpen(link)) this.#forgotten.set(link, this.now + heartbeatMs);
  }

  #isOpen(link: string): boolean {
    return this.now - (this.#usedAt.get(link) ?? Number.NEGATIVE_INFINITY) < openMs;
  }

  #route(from: NodeId, id: NodeId): { from: NodeId; to: NodeId } | undefined {
    const address = this.members.core(from).states.members.get(id)?.record.address;
    // If an address fails, a transport tries the one that the peer has announced on its own link.
    const fallsBack = !this.members.cores.isUp(second) && this.#usedAt.has(`${id}>${from}`);
    const to = address === addressOf(second) && !fallsBack ? second : id;
    const link = `${from}>${to}`;
    if (this.#forgotten.has(link)) {
      const since = Math.min(this.#forgotten.get(link)!, this.now);
      this.#forgotten.set(link, since);
      if (this.now < since + this.#reconnectMs) return undefined;
    }
    // A transport refuses a process while another one with the same id has a link to it.
    const rival = from === second ? this.subject : from === this.subject ? second : undefined;
    if (rival !== undefined && this.members.cores.isUp(rival) && this.#isOpen(`${rival}>${to}`)) {
      this.warned.add(from).add(rival);
      return undefined;
    }
    this.#usedAt.set(link, this.now);
    return { from: from === second ? this.subject : from, to };
  }
}
