import type { Random } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import { State } from "../../gen/membership.ts";
import type { Member } from "./member-list.ts";
import type { MemberStates } from "./member-states.ts";

export interface HealingParts {
  readonly states: MemberStates;
  readonly intervalMs: number;
  /** How many seeds are contacted at the start. */
  readonly seedsAtOnce?: number;
  readonly random: Random;
  readonly syncWith: (id: NodeId) => void;
  /** Finds out which node listens at this address, then syncs with it. */
  readonly contact: (address: string) => void;
}

/** A node that knows no other member contacts its seeds this many times as often. */
const lonelyFactor = 10;
/** How many seeds such a node contacts at once. */
const lonelySeedsMax = 8;
/** Each attempt costs several dials. So a node pauses for this share of the time since the failure, up to some intervals. */
const pauseShare = 0.2;
const pauseIntervalsMax = 6;
/** Among more dead members than this, half of the attempts prefer recent failures, because most old ones are final. */
const evenlyMax = 16;

/**
 * Heals partitions. Dead members are not probed, so the two halves of a split cluster would never find each other again.
 * Therefore dead members and seeds are contacted occasionally. Each member does so with a probability that depends on the
 * cluster's size, so that the whole cluster makes at most about two attempts per dead member and interval.
 */
export class Healing {
  readonly #parts: HealingParts;
  readonly #seeds: string[] = [];
  #nextAt: number;
  #hasTried = false;
  #triedDeadAt = Number.NEGATIVE_INFINITY;

  constructor(parts: HealingParts, seeds: readonly string[], now: number) {
    this.#parts = parts;
    this.addSeeds(seeds);
    this.#nextAt = now;
  }

  addSeeds(addresses: readonly string[]): void {
    const { own } = this.#parts.states;
    for (const address of addresses)
      if (address !== own.address && !this.#seeds.includes(address)) this.#seeds.push(address);
  }

  get deadline(): number {
    const { members } = this.#parts.states;
    return this.#seeds.length === 0 && members.gone.size === 0 ? Number.POSITIVE_INFINITY : this.#nextAt;
  }

  advance(now: number): void {
    if (now < this.deadline) return;
    const { states, intervalMs, random } = this.#parts;
    const lonely = states.members.inService === 0;
    const interval = lonely ? intervalMs / lonelyFactor : intervalMs;
    this.#nextAt = now + interval * (0.75 + 0.5 * random.float());
    states.removeExpired(now);
    this.#tryTheDead(now);
    this.#tryASeed(lonely);
  }

  #tryTheDead(now: number): void {
    const { states, random, syncWith, intervalMs } = this.#parts;
    const dead = [...states.members.gone].filter(({ record }) => record.state === State.DEAD);
    if (random.float() * (dead.length + states.size) >= dead.length * 2) return;
    const one = this.#draw(dead);
    if (one === undefined) return;
    const pauseMs = Math.min(pauseIntervalsMax * intervalMs, pauseShare * (now - one.since));
    if (now - this.#triedDeadAt < pauseMs) return;
    this.#triedDeadAt = now;
    syncWith(one.record.id);
  }

  #draw(dead: Member[]): Member | undefined {
    const { random } = this.#parts;
    if (dead.length <= evenlyMax || random.float() < 0.5) return dead[random.between(0, dead.length - 1)];
    // The chance of the k-th latest failure is 1 / (k * (k + 1)).
    const rank = Math.min(dead.length, Math.floor(1 / random.float()));
    return dead.sort((a, b) => b.since - a.since)[rank - 1];
  }

  /** Contacts a random seed unless it is in service. If a node is still alone after that, some seeds are down, so it contacts several. */
  #tryASeed(lonely: boolean): void {
    const { states, random, contact, seedsAtOnce = 1 } = this.#parts;
    if (this.#seeds.length === 0 || (!lonely && random.float() * states.size >= 2)) return;
    const first = random.between(0, this.#seeds.length - 1);
    const members = [...states.members.values()];
    const wanted = this.#hasTried ? lonelySeedsMax : seedsAtOnce;
    const count = lonely ? Math.min(wanted, this.#seeds.length) : 1;
    this.#hasTried = true;
    for (let i = 0; i < count; i++) {
      const address = this.#seeds[(first + i) % this.#seeds.length]!;
      if (!members.some(({ record, place }) => place >= 0 && record.address === address)) contact(address);
    }
  }
}
