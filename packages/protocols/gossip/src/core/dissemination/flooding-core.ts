import type { Effect, Random } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import type { FloodingOptions, ProtocolSettings } from "../../options.ts";
import { listOf } from "../peers.ts";
import type { DisseminationCore, Heard } from "./dissemination-core.ts";
import { ForgottenIds } from "./forgotten-ids.ts";
import { RecentIds } from "./recent-ids.ts";

/** An item in transit, with the number of nodes that have forwarded it. */
export interface Flooded<Item> {
  readonly item: Item;
  readonly hops: number;
  /** Number of the sender's neighbours; 0 or absent if unknown. */
  readonly degree?: number;
}

export interface FloodingCoreOptions<Item> extends ProtocolSettings<FloodingOptions<never>> {
  readonly id: NodeId;
  readonly random: Random;
  readonly idOf: (item: Item) => string;
}

/** Maximum number of neighbours whose degrees are kept. */
const degreesMax = 10_000;

/**
 * Flooding over an overlay's links. A node that receives an item for the first time forwards it to each neighbour with a
 * configured probability (Haas, Halpern and Li, "Gossip-based ad hoc routing", 2002). A fixed probability is the paper's
 * GOSSIP1. A probability that depends on the number of neighbours follows GOSSIP2. Lost items are not sent again.
 */
export class FloodingCore<Item> implements DisseminationCore<Item, Flooded<Item>> {
  readonly #options: FloodingCoreOptions<Item>;
  readonly #seen: RecentIds;
  readonly #forgotten: ForgottenIds = new ForgottenIds();
  /** The degree of each neighbour, as reported in its messages. */
  readonly #degrees: Map<NodeId, number> = new Map();
  readonly #effects: Effect<Flooded<Item>, never, Heard<Item>>[] = [];
  readonly #counts = { heard_total: 0, known_total: 0, forwarded_total: 0, spared_total: 0 };

  constructor(options: FloodingCoreOptions<Item>) {
    this.#options = options;
    this.#seen = new RecentIds(options.rememberMax);
  }

  /** Flooding has no timers: items are forwarded as they arrive. */
  get deadline(): number {
    return Number.POSITIVE_INFINITY;
  }

  advance(): void {}

  tell(item: Item): void {
    this.#remember(this.#options.idOf(item));
    this.#forward({ item, hops: 0 }, undefined);
  }

  receive(from: NodeId, { item, hops, degree = 0 }: Flooded<Item>): void {
    if (this.#degrees.size >= degreesMax) this.#degrees.clear();
    this.#degrees.set(from, degree);
    const id = this.#options.idOf(item);
    const age = this.#seen.has(id) ? "seen" : this.#forgotten.judge(id);
    if (age === "seen") {
      this.#counts.known_total++;
      return;
    }
    this.#remember(id);
    this.#counts.heard_total++;
    this.#effects.push({ type: "heard", item, from });
    // If it is a duplicate, each node would flood it again, and so make others forget further ids.
    if (age === "new" && hops + 1 < this.#options.hopsMax) this.#forward({ item, hops: hops + 1 }, from);
  }

  #remember(id: string): void {
    const forgotten = this.#seen.add(id);
    if (forgotten !== undefined) this.#forgotten.add(forgotten);
  }

  drain(): readonly Effect<Flooded<Item>, never, Heard<Item>>[] {
    return this.#effects.splice(0);
  }

  metrics(): Readonly<Record<string, number>> {
    return { ...this.#counts, remembered: this.#seen.size };
  }

  #forward(flooded: Flooded<Item>, from: NodeId | undefined): void {
    const { id, neighbours, random, certainHops } = this.#options;
    const all = listOf(neighbours).filter((to) => to !== id);
    const others = all.filter((to) => to !== from);
    const isCertain = flooded.hops < certainHops;
    const message = { ...flooded, degree: all.length };
    for (const to of others) {
      if (random.float() >= (isCertain ? 1 : this.#probability(to, others.length))) {
        this.#counts.spared_total++;
        continue;
      }
      this.#counts.forwarded_total++;
      this.#effects.push({ type: "send", to, message });
    }
  }

  #probability(to: NodeId, degree: number): number {
    const { forwarding } = this.#options;
    if ("probability" in forwarding) return forwarding.probability;
    if ("byTheirDegree" in forwarding)
      return Math.min(1, forwarding.byTheirDegree / (this.#degrees.get(to) || 1));
    return degree === 0 ? 0 : Math.min(1, forwarding.byDegree / degree);
  }
}
