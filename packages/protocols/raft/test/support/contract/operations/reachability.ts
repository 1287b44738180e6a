import type { NodeId } from "@coterie/host";
import type { Pair } from "@coterie/simulation";
import { type Site, timing } from "./site.ts";

const sampleEveryMs = 10;
/** On a worse link, all messages of one election timeout may be lost or late. */
const goodLink = { lossMax: 0.05, meanDelayMsMax: 25 } as const;

/** Watches whether restored nodes can reach the healthy voters, from each of their starts until an election timeout has passed. */
export class Reachability {
  /** False once a restored node may have reached none of the healthy voters in time. */
  hasHeld = true;
  readonly #site: Site;
  readonly #restored: readonly NodeId[];
  readonly #healthy: readonly NodeId[];
  /** For each restored node, the last process that has opened its member or has ended. */
  readonly #opened: Map<NodeId, number>;
  #watchesUntil = 0;
  #waiting: (() => void)[] = [];
  #isClosed = false;

  /** The restored nodes must be down. */
  constructor(site: Site, restored: readonly NodeId[], healthy: readonly NodeId[]) {
    this.#site = site;
    this.#restored = restored;
    this.#healthy = healthy;
    this.#opened = new Map(restored.map((id) => [id, site.world.incarnationOf(id)]));
    const repeat = (): void => {
      if (this.#isClosed || !this.hasHeld) return;
      this.#sample();
      site.world.at(site.world.now + sampleEveryMs, repeat);
    };
    repeat();
  }

  /** Runs a check as soon as it is certain that the healthy voters were reachable. Otherwise the check never runs. */
  ifHeld(check: () => void): void {
    if (this.hasHeld) this.#waiting.push(check);
  }

  /** Whether some checks still wait for the end of an election timeout. */
  get isUndecided(): boolean {
    return this.hasHeld && this.#waiting.length > 0;
  }

  close(): void {
    this.#isClosed = true;
  }

  #sample(): void {
    const site = this.#site;
    const { world } = site;
    for (const id of this.#restored) {
      if (this.#opened.get(id) === world.incarnationOf(id)) continue;
      this.#watchesUntil = world.now + timing.electionTimeoutMs;
      if (site.member(id) !== undefined || !world.isUp(id)) this.#opened.set(id, world.incarnationOf(id));
    }
    if (world.now < this.#watchesUntil) this.hasHeld = this.#isReachable();
    else for (const check of this.#waiting.splice(0)) check();
  }

  #isReachable(): boolean {
    const site = this.#site;
    const { world } = site;
    const isGood = (pair: Pair): boolean => {
      const { model, factor } = world.network.conditionOf(pair)!;
      return model.loss <= goodLink.lossMax && model.delay.meanMs * factor <= goodLink.meanDelayMsMax;
    };
    const answers = (voter: NodeId, id: NodeId): boolean =>
      site.member(voter) !== undefined &&
      !world.isPaused(voter) &&
      isGood([id, voter]) &&
      isGood([voter, id]);
    return this.#restored.every(
      (id) => !world.isPaused(id) && this.#healthy.every((voter) => answers(voter, id)),
    );
  }
}
