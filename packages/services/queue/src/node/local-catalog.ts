import type { Clock, Wait } from "@coterie/host";
import { Deadline } from "@coterie/node-kit";
import type { Command } from "../core/commands.ts";
import { limits } from "../core/limits.ts";
import type { QueuesMachine } from "../core/machine.ts";
import { type Change, changedValues, isSame, resolve } from "../core/settings/origins.ts";
import { unlimited, version7Settings } from "../core/settings/settings.ts";
import { QueueElsewhereError, valuesOf } from "../errors.ts";
import { chooseQueueOptions, type QueueOptions, type QueuesLog } from "../options.ts";
import type { Clusters } from "./forwarding/clusters.ts";
import type { Catalog } from "./views.ts";

/** The queues in this node's copy of the state. */
export class LocalCatalog implements Catalog {
  readonly #log: QueuesLog;
  readonly #machine: QueuesMachine;
  readonly #clusters: Clusters;
  readonly #clock: Clock;

  constructor(log: QueuesLog, machine: QueuesMachine, clusters: Clusters, clock: Clock) {
    this.#clock = clock;
    this.#log = log;
    this.#machine = machine;
    this.#clusters = clusters;
  }

  nameHere(queue: string): string {
    return this.#clusters.nameHere(queue);
  }

  isElsewhere(queue: string): boolean {
    return this.#clusters.isElsewhere(queue);
  }

  has(name: string, settings: QueueOptions): boolean {
    const current = this.#machine.state.queues.get(name)?.settings;
    if (current === undefined || (current.forwards === undefined && this.#clusters.isElsewhere(name)))
      return false;
    if (settings.bytesMax === limits.queueBytesMax && !current.isBytesMaxChosen) return false;
    const { state } = this.#machine;
    if ("reset" in settings) return false;
    if (
      "declared" in settings ||
      (state.isVersion11 && current.declared && Object.keys(settings).length > 0)
    ) {
      const queue = state.queues.get(name)!;
      const resolved = resolve(state, queue, settings);
      if (!isSame(changedValues(queue, resolved), {})) return false;
      if (state.isVersion11 && !isSame(resolved.overrides, queue.overrides)) return false;
    }
    return Object.entries(settings).every(
      ([option, value]) =>
        JSON.stringify({ ...unlimited, ...current }[option as keyof QueueOptions]) === JSON.stringify(value),
    );
  }

  async change(queue: string, settings: QueueOptions, wait: Wait): Promise<void> {
    const time = new Deadline(this.#clock, wait);
    if (this.resolvesHere(settings)) await this.#log.barrier(wait);
    valuesOf(
      await this.#log.propose(
        this.commandOf(queue, settings),
        this.resolvesHere(settings) ? time.left : wait,
      ),
      queue,
    );
  }

  /** Before version 11, this node works out what returns to its default. Its state must then be current. */
  resolvesHere({ declared, reset }: Change): boolean {
    return !this.#machine.state.isVersion11 && (declared ?? reset) !== undefined;
  }

  #resolved(name: string, change: Change): Change {
    const { state } = this.#machine;
    const { reset: _, ...plain } = change;
    const queue = state.queues.get(name);
    if (queue === undefined) return plain;
    const resolved = resolve(state, queue, change);
    return {
      ...plain,
      ...changedValues(queue, resolved),
      ...(change.declared && { declared: resolved.declared }),
    };
  }

  /** Throws `OptionError` and `QueueElsewhereError`. */
  commandOf(queue: string, options: QueueOptions): Command {
    const { settings, defaults } = chooseQueueOptions(queue, options);
    const complete = { ...defaults, ...this.#clusters.forwardingOf(queue) };
    const chosen = {
      ...(this.resolvesHere(settings) ? (this.#resolved(queue, settings) as QueueOptions) : settings),
      ...(settings.bytesMax === limits.queueBytesMax && { isBytesMaxChosen: true }),
    };
    return { type: "open-queue", queue, defaults: complete, ...this.#versioned(queue, chosen) };
  }

  /** Settings of versions 3, 7 and 10 need all members. So the command has them only if it changes them. */
  #versioned(
    name: string,
    settings: QueueOptions,
  ): { readonly settings: QueueOptions; readonly version?: 3 | 7 | 10 } {
    if (settings.jitter !== undefined || settings.rememberMs === 0) {
      if (this.#clusters.isElsewhere(name)) throw new QueueElsewhereError(name);
      return { settings, version: 10 };
    }
    if (Object.keys(settings).some((option) => option in version7Settings)) {
      if (this.#clusters.isElsewhere(name)) throw new QueueElsewhereError(name);
      return { settings, version: 7 };
    }
    const { isUpgraded } = this.#machine.state;
    const added = Object.entries(settings).filter(([option]) => option in unlimited);
    const isUsed = added.some(([option, value]) => value !== unlimited[option as keyof typeof unlimited]);
    if (isUsed && this.#clusters.isElsewhere(name)) throw new QueueElsewhereError(name);
    if (added.length > 0 && (isUsed || isUpgraded)) return { settings, version: 3 };
    return {
      settings: Object.fromEntries(Object.entries(settings).filter(([option]) => !(option in unlimited))),
    };
  }
}
