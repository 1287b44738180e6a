import { type Host, StoppedError } from "@coterie/node-kit";
import { CallTimeoutError, RemoteError, UnreachableError } from "@coterie/node-kit/rpc";
import { LeaderDuty, type Task } from "@coterie/service-kit/internal";
import { ifAvailable } from "@coterie/service-kit/internal/disk";
import { bytesOf } from "../../core/body.ts";
import type { Passed } from "../../core/commands.ts";
import { limits } from "../../core/limits.ts";
import type { QueuesMachine } from "../../core/machine.ts";
import type { Message } from "../../core/message.ts";
import type { Queue } from "../../core/queue.ts";
import type { QueuesLog } from "../../options.ts";
import { clusterOf } from "./cluster-names.ts";
import type { Clusters } from "./clusters.ts";

const batchBytes = 262_144;
/** Normally only the leader forwards messages. Other nodes do so if no message has been forwarded for this long. */
const patienceMs = 3_000;
const retryMs = 100;
const retryMsMax = 5_000;

/**
 * Forwards messages to other clusters. Each batch starts with the queue's first message, so the receiver has everything up to
 * the batch's last number, whichever nodes send it. Messages leave the queue once the next cluster has them on disk.
 */
export class Forwarder {
  readonly #host: Host;
  readonly #machine: QueuesMachine;
  readonly #log: QueuesLog;
  readonly #clusters: Clusters;
  /** The duty to forward each queue's messages, by queue name. */
  readonly #duties: Map<string, LeaderDuty> = new Map();
  readonly #warnings: Map<string, string> = new Map();
  /** The latest log time, and the time of this node's clock when the node applied it. */
  #applied = { time: 0, at: 0 };

  constructor(host: Host, machine: QueuesMachine, log: QueuesLog, clusters: Clusters) {
    this.#host = host;
    this.#machine = machine;
    this.#log = log;
    this.#clusters = clusters;
    this.onChange(machine.state.outgoing);
  }

  /** Must be called whenever the state has changed. A restored state counts all its queues as changed. */
  onChange(changed: Iterable<Queue> = this.#machine.state.changedOutgoing): void {
    this.#applied = { time: this.#machine.state.time, at: this.#host.clock.now() };
    for (const { name } of changed) {
      if (!this.#clusters.isKnown(clusterOf(name)!)) continue;
      const duty = this.#duties.get(name) ?? this.#dutyFor(name);
      this.#duties.set(name, duty);
      duty.onChange();
    }
  }

  #dutyFor(name: string): LeaderDuty {
    let countMax: number = limits.stepMax;
    let delayMs = retryMs;
    const perform = async (): Promise<number | undefined> => {
      const queue = this.#machine.state.queues.get(name);
      if (queue === undefined || queue.places.ready.size === 0) return undefined;
      try {
        await this.#forward(queue, countMax);
        countMax = Math.min(limits.stepMax, 2 * countMax);
        delayMs = retryMs;
        return undefined;
      } catch (error) {
        if (error instanceof StoppedError) return undefined;
        this.#warn(name, error);
        // A slow connection may need smaller batches.
        countMax = Math.max(1, Math.floor(countMax / 4));
        const againInMs = delayMs;
        delayMs = Math.min(retryMsMax, 2 * delayMs);
        return againInMs;
      }
    };
    const task = (): Task | undefined => {
      const first = ifAvailable(() => this.#machine.state.queues.get(name)?.places.ready.minKey());
      return first && { id: first.id, inMs: 0 };
    };
    return new LeaderDuty(this.#host, this.#log, { task, perform, patienceMs, retryMs });
  }

  async #forward(queue: Queue, countMax: number): Promise<void> {
    const { name, settings } = queue;
    const messages = this.#beginningOf(queue, countMax);
    const forwarded = { queue: name, origin: settings.forwards!, messages };
    const upTo = await this.#clusters.forward(clusterOf(name)!, forwarded);
    if (upTo < messages[0]!.number) throw new Error("the next cluster has no room for it");
    await this.#log.propose({ type: "forwarded", queue: name, upTo });
  }

  #beginningOf(queue: Queue, countMax: number): Passed[] {
    // Log time stands still while there are no commands, but delays also count while the other cluster is down.
    const time = this.#applied.time + Math.floor(this.#host.clock.now() - this.#applied.at);
    const passed: Passed[] = [];
    let bytes = 0;
    for (const message of queue.places.ready.keys()) {
      bytes += message.body.length + limits.messageBytes;
      if (passed.length === countMax || (passed.length > 0 && bytes > batchBytes)) break;
      passed.push(passedOf(message, time));
    }
    return passed;
  }

  /** Warns operators if messages cannot be forwarded, unless the other cluster is unreachable. */
  #warn(name: string, error: unknown): void {
    if (error instanceof UnreachableError || error instanceof CallTimeoutError) return;
    const why = error instanceof RemoteError ? error.remoteMessage : (error as Error).message;
    if (this.#warnings.get(name) === why) return;
    this.#warnings.set(name, why);
    this.#host.warn(`Messages for ${name} cannot be forwarded: ${why}`);
  }

  close(): void {
    for (const duty of this.#duties.values()) duty.close();
  }
}

/** Delays and expiries become durations from now, because the clusters have different clocks. */
function passedOf({ id: number, body, subject, onward, expiresAt, death }: Message, time: number): Passed {
  const { priority, key, availableAt, hops } = onward!;
  const put = {
    body: bytesOf(body),
    ...(priority !== 0 && { priority }),
    ...(key !== "" && { key }),
    ...(subject !== "" && { subject }),
    ...(availableAt > time && { delayMs: availableAt - time }),
    ...(expiresAt !== 0 && { ttlMs: Math.max(1, expiresAt - time) }),
  };
  return { number, put, hops, ...(death !== null && { death }) };
}
