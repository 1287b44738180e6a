import type { Membership } from "@coterie/gossip";
import { errorText, type Host } from "@coterie/node-kit";
import type { Cancel } from "@coterie/ports";
import {
  floorOf,
  type LogBounds,
  logBoundsOf,
  type Pressure,
  pressureOf,
  roomOf,
} from "../../core/disk-budget.ts";
import { type Capacity, limitedServices, type Sizes, shortageOf } from "../../core/quota.ts";
import { ClusterOptionError } from "../../errors.ts";
import { offerFields, offerOf, publish } from "../../peers/metadata.ts";
import type { DecisionLog } from "../members/decision-log.ts";
import { pressureText, sizeText } from "./quota-texts.ts";

const measureEveryMs = 10_000;
/** The node measures again before writes at this speed could have filled its disk. */
const bytesPerMs = 2 ** 20;

export interface DiskWatchParts {
  readonly host: Host;
  readonly membership: Membership;
  readonly log: DecisionLog;
  /** Without this function, the node publishes no capacity, and the cluster keeps its limits. */
  readonly measure: (() => Promise<Capacity>) | undefined;
  readonly quotaBytes: number | undefined;
}

/** Measures this node's disk, applies the budget to it, and tells the other nodes how much data this node can take. */
export class DiskWatch implements Disposable {
  readonly #parts: DiskWatchParts;
  #capacity: Capacity | undefined;
  #pressure: Pressure = "none";
  #measureAt = 0;
  #hasFailed = false;
  #reported: Pressure | "problem" = "none";
  #endProblem: Cancel | undefined;

  constructor(parts: DiskWatchParts) {
    this.#parts = parts;
  }

  get isDue(): boolean {
    return this.#parts.host.clock.now() >= this.#measureAt;
  }

  get isFull(): boolean {
    return this.#pressure === "full";
  }

  /** Undefined if the node has not measured a disk. The defaults then apply. */
  logBounds(shards = 1): LogBounds | undefined {
    const use = this.#capacity?.use;
    return use && logBoundsOf(roomOf(use), Math.max(1, shards));
  }

  /** A dropped backlog costs restore points, so this bound ignores the free space. */
  backlogBytesMax(shards: number): number | undefined {
    const volume = this.#capacity?.volume;
    return volume && logBoundsOf(volume.totalBytes, Math.max(1, shards)).backlogBytesMax;
  }

  /** Reports the first failure, and keeps the last result. */
  async measure(): Promise<void> {
    const { host, log, measure } = this.#parts;
    // A disk that hangs gets no further call.
    this.#measureAt = Number.POSITIVE_INFINITY;
    try {
      this.#capacity = await measure?.();
    } catch (error) {
      if (!this.#hasFailed)
        log.write(
          `${host.id} cannot measure its disk, so the quota does not follow it: ${errorText(error)}`,
          true,
        );
      this.#hasFailed = true;
    }
    const volume = this.#capacity?.volume;
    if (volume) this.#pressure = pressureOf(volume, this.#pressure);
    this.#measureAt =
      host.clock.now() + Math.min(measureEveryMs, volume ? volume.freeBytes / bytesPerMs : measureEveryMs);
  }

  /** Publishes the last measurement. A size only rises, because a volume in a pool shrinks when its neighbors grow. */
  publish(): void {
    const { membership, quotaBytes } = this.#parts;
    if (this.#capacity === undefined) return;
    const [offer, published] = [{ ...this.#capacity, quotaBytes }, offerOf(membership.self)];
    for (const name of limitedServices)
      if (published && offer[name].bytes < 1.02 * published[name].bytes) offer[name] = published[name];
    if (
      published?.pressure !== this.#pressure ||
      limitedServices.some((name) => offer[name] !== published[name])
    )
      publish(membership, { ...membership.self.metadata, ...offerFields(offer, this.#pressure) });
  }

  /** Reports a filling disk. If the whole cluster has stopped growing, the node stays ready, because deletes must reach it. */
  report(doOthersGoOn: boolean): void {
    const { host, log } = this.#parts;
    const wanted = this.isFull && doOthersGoOn && host.health ? "problem" : this.#pressure;
    if (wanted === this.#reported) return;
    this.#reported = wanted;
    this.#endProblem?.();
    const text = pressureText(host.id, this.#pressure, this.#capacity!.volume);
    if (wanted === "problem") this.#endProblem = host.health!.impair(`${text} The other nodes go on.`);
    else if (wanted !== "none") log.write(text, true);
    else log.write(`The disk of node ${host.id} has room again.`);
  }

  /** Throws `ClusterOptionError` if this node cannot hold data of these sizes. */
  async demandRoom(sizes: Sizes): Promise<void> {
    await this.measure();
    const shortage = this.#capacity && shortageOf(this.#capacity, sizes);
    if (shortage === undefined) return;
    const advice =
      shortage.kind === "disk"
        ? "Free some space, or give it a larger disk."
        : "Let it keep the data on a disk, or raise --max-old-space-size.";
    throw new ClusterOptionError(
      `Node ${this.#parts.host.id} is too small for the cluster's data. It needs ${sizeText(shortage.neededBytes)} of ${shortage.kind} space, and has ${sizeText(shortage.bytes)}. ${advice}`,
    );
  }

  metrics(): Record<string, number> {
    const { use, volume } = this.#capacity ?? {};
    if (!use || !volume) return {};
    return {
      disk_free_bytes: volume.freeBytes,
      disk_free_bytes_min: floorOf(volume.totalBytes),
      disk_state_bytes: use.stateBytes,
      disk_write_ahead_bytes: use.writeAheadBytes,
      disk_journal_bytes: use.journalBytes,
      disk_copy_bytes: use.copyBytes,
    };
  }

  [Symbol.dispose](): void {
    this.#endProblem?.();
  }
}
