import { Deadline } from "@coterie/node-kit";
import type { Wait } from "@coterie/ports";
import { AccessDeniedError } from "@coterie/service-kit/internal/remote";
import type { Command } from "../../core/commands.ts";
import { limits } from "../../core/limits.ts";
import type { QueueSettings } from "../../core/settings/settings.ts";
import { valuesOf } from "../../errors.ts";
import { nameIn } from "../../node/forwarding/cluster-names.ts";
import type { Catalog } from "../../node/views.ts";
import type { QueueOptions } from "../../options.ts";
import type { GatewayLog, LookedUp } from "../protocol.ts";

/** How long a client assumes that a queue still exists. Tasks open their queue for each call. */
const trustMs = 1_000;

interface Known {
  readonly settings: QueueSettings;
  readonly mayConsume: boolean;
  readonly at: number;
}

/** The queues that a client has heard of. */
export class RemoteCatalog implements Catalog {
  readonly #log: GatewayLog;
  readonly #cluster: string | null;
  readonly #timeoutMs: number;
  /** The queue that was heard of longest ago comes first. */
  readonly #known: Map<string, Known> = new Map();
  #closed: (() => Error) | undefined;

  constructor(log: GatewayLog, cluster: string | null, timeoutMs: number) {
    this.#log = log;
    this.#cluster = cluster;
    this.#timeoutMs = timeoutMs;
  }

  nameHere(queue: string): string {
    return nameIn(this.#cluster, queue);
  }

  /** Only the gateway knows the other clusters. */
  isElsewhere(): boolean {
    return false;
  }

  has(queue: string, settings: QueueOptions): boolean {
    const known = this.#known.get(queue);
    const isRecent = known !== undefined && this.#log.link.clock.now() < known.at + trustMs;
    return isRecent && Object.keys(settings).length === 0;
  }

  async change(queue: string, settings: QueueOptions, wait: Wait): Promise<void> {
    if (this.#closed) throw this.#closed();
    const log = this.#log;
    const deadline = new Deadline(log.link.clock, wait, this.#timeoutMs);
    // A caller that only reads uses `existing`.
    log.prepare();
    const found = await log.call<LookedUp>("lookUp", { queue, settings, seen: log.seen }, wait);
    // The gateway adds the defaults.
    const command = { type: "open-queue", queue, settings } as Command;
    if (!found.isOpen) valuesOf(await log.propose(command, deadline.left), queue);
    this.learn(queue, { ...found.settings, ...settings } as QueueSettings, found.mayConsume);
  }

  /** The gateway checks this too, but only after `notify` has returned. */
  demandConsumer(queue: string): void {
    if (this.#known.get(queue)?.mayConsume === false)
      throw new AccessDeniedError(
        `The client's token does not allow consuming. It needs a scope such as jobs:write:${queue} or queues:write:${queue}.`,
      );
  }

  settingsOf(queue: string): QueueSettings | undefined {
    return this.#known.get(queue)?.settings;
  }

  learn(queue: string, settings: QueueSettings, mayConsume = true): void {
    this.forget(queue);
    this.#known.set(queue, { settings, mayConsume, at: this.#log.link.clock.now() });
    if (this.#known.size > limits.queuesMax) this.forget(this.#known.keys().next().value!);
  }

  forget(queue: string): void {
    this.#known.delete(queue);
  }

  close(error: () => Error): void {
    this.#closed = error;
    this.#known.clear();
  }
}
