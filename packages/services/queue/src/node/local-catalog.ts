import type { Wait } from "@coterie/ports";
import type { Command } from "../core/commands.ts";
import { limits } from "../core/limits.ts";
import type { QueuesMachine } from "../core/machine.ts";
import { changedValues, isSame, resolve } from "../core/settings/origins.ts";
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

  constructor(log: QueuesLog, machine: QueuesMachine, clusters: Clusters) {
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
    if ("declared" in settings || (current.declared && Object.keys(settings).length > 0)) {
      const queue = state.queues.get(name)!;
      const resolved = resolve(state, queue, settings);
      if (!isSame(changedValues(queue, resolved), {})) return false;
      if (!isSame(resolved.overrides, queue.overrides)) return false;
    }
    return Object.entries(settings).every(
      ([option, value]) =>
        JSON.stringify({ ...unlimited, ...current }[option as keyof QueueOptions]) === JSON.stringify(value),
    );
  }

  async change(queue: string, settings: QueueOptions, wait: Wait): Promise<void> {
    valuesOf(await this.#log.propose(this.commandOf(queue, settings), wait), queue);
  }

  /** Throws `OptionError` and `QueueElsewhereError`. */
  commandOf(queue: string, options: QueueOptions): Command {
    const { settings, defaults } = chooseQueueOptions(queue, options);
    const complete = { ...defaults, ...this.#clusters.forwardingOf(queue) };
    if (this.#clusters.isElsewhere(queue) && needsLocalQueue(settings)) throw new QueueElsewhereError(queue);
    const chosen = {
      ...settings,
      ...(settings.bytesMax === limits.queueBytesMax && { isBytesMaxChosen: true as const }),
    };
    return { type: "open-queue", queue, defaults: complete, settings: chosen };
  }
}

/** Whether some settings mean nothing for a queue that forwards its messages to another cluster. */
function needsLocalQueue(settings: QueueOptions): boolean {
  if (settings.jitter !== undefined || settings.rememberMs === 0) return true;
  return Object.entries(settings).some(
    ([option, value]) =>
      option in version7Settings ||
      (option in unlimited && value !== unlimited[option as keyof typeof unlimited]),
  );
}
