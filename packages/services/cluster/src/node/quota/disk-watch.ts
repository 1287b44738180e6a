import type { Membership } from "@coterie/gossip";
import { type Cancel, errorText, type Host } from "@coterie/host";
import {
  fittingBytesOf,
  type Held,
  heldAfter,
  type LogBounds,
  logBoundsOf,
  type Pressure,
  pressureOf,
  roomOf,
  sharesOf,
} from "../../core/disk-budget.ts";
import { type Capacity, limitedServices, type Sizes, shortageOf } from "../../core/quota.ts";
import { ClusterOptionError } from "../../errors.ts";
import type { DecisionLog } from "../decision-log.ts";
import { publish } from "../metadata.ts";
import { offerFields, offerOf } from "./capacity.ts";
import { sizeText } from "./quota-texts.ts";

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
  #held: Held = { stateBytes: 0, dataBytes: 0 };
  #measureAt = 0;
  #hasFailed = false;
  #reported: "nothing" | "line" | "problem" = "nothing";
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

  /** Reports the first failure, and keeps the last result. */
  async measure(): Promise<void> {
    const { host, log, measure, quotaBytes } = this.#parts;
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
    const use = this.#capacity?.use;
    if (use) this.#pressure = pressureOf(use, this.#pressure, quotaBytes);
    this.#measureAt =
      host.clock.now() + Math.min(measureEveryMs, use ? use.freeBytes / bytesPerMs : measureEveryMs);
  }

  /** Publishes the last measurement, unless little has changed. `sizes` is undefined while the node does not know its data. */
  publish(sizes: Sizes | undefined): void {
    const { membership, quotaBytes } = this.#parts;
    const [capacity, pressure, published] = [this.#capacity, this.#pressure, offerOf(membership.self)];
    if (capacity === undefined) return;
    const onDisk = limitedServices.filter((name) => capacity[name].kind === "disk");
    const dataBytes = onDisk.reduce((sum, name) => sum + (sizes?.[name] ?? 0), 0);
    if (capacity.use) this.#held = heldAfter(this.#held, { stateBytes: capacity.use.stateBytes, dataBytes });
    const fittingBytes =
      sizes && capacity.use && !capacity.hasOtherFolders
        ? fittingBytesOf(capacity.use, this.#held.dataBytes, quotaBytes)
        : published?.fittingBytes;
    const differs = (bytes = -1, before = -1): boolean => Math.abs(bytes - before) > Math.abs(before) / 50;
    if (
      published?.pressure !== pressure ||
      differs(fittingBytes, published.fittingBytes) ||
      limitedServices.some((name) => differs(capacity[name].bytes, published[name].bytes))
    ) {
      const { room: _, ...others } = membership.self.metadata;
      publish(membership, { ...others, ...offerFields({ ...capacity, quotaBytes, pressure, fittingBytes }) });
    }
  }

  /** Reports a full disk. If the whole cluster has stopped growing, the node stays ready, because deletes must reach it. */
  report(doOthersGoOn: boolean): void {
    const { host, log } = this.#parts;
    const wanted = !this.isFull ? "nothing" : doOthersGoOn && host.health ? "problem" : "line";
    if (wanted === this.#reported) return;
    this.#reported = wanted;
    this.#endProblem?.();
    const use = this.#capacity!.use!;
    const text = `The disk of node ${host.id} is almost full: ${sizeText(use.freeBytes)} are free. Free some space on it, or enlarge it.`;
    if (wanted === "problem") this.#endProblem = host.health!.impair(`${text} The other nodes go on.`);
    else if (wanted === "line") log.write(text, true);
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
    const use = this.#capacity?.use;
    if (use === undefined) return {};
    return {
      disk_free_bytes: use.freeBytes,
      disk_free_bytes_min: sharesOf(roomOf(use)).freeBytes,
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
