import { Events, type Host } from "@coterie/node-kit";
import type { Cancel } from "@coterie/ports";
import { ifAvailable } from "@coterie/service-kit/internal/disk";
import type { Command } from "../core/commands.ts";
import type { QueuesMachine } from "../core/machine.ts";
import type { Message } from "../core/message.ts";
import type { Addition } from "../core/operations.ts";
import type { Queue } from "../core/queue.ts";
import { originsOf } from "../core/settings/origins.ts";
import type { QueuesLog } from "../options.ts";
import type { Inbox } from "./delivery/inbox.ts";
import type { Inspector } from "./inspector.ts";
import { capitalized, nounOfStored } from "./nouns.ts";
import { shownReason } from "./retries/lost-attempts.ts";

const checkMs = 5_000;
/** Failures within this time share a warning. */
const collectMs = 50;
const warnEveryMs = 60_000;

/** The failures of one queue since its last warning. */
interface Failures {
  count: number;
  latest: { readonly id: number; readonly reason: string } & Pick<Message, "body">;
  /** Whether a failure is known to be new. A node that starts applies old commands again. */
  isNew: boolean;
  wasReported?: true;
  cancel: Cancel;
}

/** Looks after what no caller waits for: messages that have failed, queues without consumers, and outdated ids. */
export class Watchdog {
  readonly events: Events<{ unserved: ReadonlyMap<string, number> }> = new Events();
  readonly #host: Host;
  readonly #machine: QueuesMachine;
  readonly #log: QueuesLog;
  readonly #inbox: Inbox;
  readonly #inspector: Inspector;
  readonly #failures: Map<string, Failures> = new Map();
  /** The queues without consumers at the last check, each with its number of ended deliveries. */
  #idle: Map<string, number> = new Map();
  /** The planned warnings about overrides. */
  readonly #returned: Map<string, Cancel> = new Map();
  #cancel: Cancel;
  #isClosed = false;
  #hasWarnedOfHistory = false;

  constructor(host: Host, machine: QueuesMachine, log: QueuesLog, inbox: Inbox, inspector: Inspector) {
    this.#host = host;
    this.#machine = machine;
    this.#log = log;
    this.#inbox = inbox;
    this.#inspector = inspector;
    this.#cancel = this.#after(checkMs, () => this.#check());
  }

  #after(ms: number, act: () => void): Cancel {
    const { clock } = this.#host;
    return clock.wake(clock.now() + ms, act);
  }

  /** Must be called when a message has failed permanently. */
  onDied({ id, queue, body }: Message, reason: string): void {
    if (this.#isClosed) return;
    const latest = { id, reason, body };
    const failures = this.#failures.get(queue) ?? {
      count: 0,
      latest,
      isNew: false,
      cancel: this.#after(collectMs, () => this.#warn(queue)),
    };
    this.#failures.set(queue, failures);
    failures.count++;
    failures.latest = latest;
    failures.isNew ||= this.#inbox.isAlive;
  }

  /** Waits a moment, because a node that replays its log also meets overrides that have ended since. */
  onOverrideReturned(name: string, option: string): void {
    const key = `${option} ${name}`;
    if (this.#isClosed || this.#returned.has(key)) return;
    const warn = (): void => {
      this.#returned.delete(key);
      const { state } = this.#machine;
      const queue = state.queues.get(name);
      const override = queue?.overrides[option];
      if (!override || originsOf(state, queue)[option] !== "configure") return;
      this.#host.warn(
        `An earlier override of ${name} applies again, because the definition has changed: ${option} is now ${String(override.value)}. To end the override, call tasks.configure("${name}", { reset: ["${option}"] }).`,
        { queue: name },
      );
    };
    this.#returned.set(key, this.#after(collectMs, warn));
  }

  #warn(queue: string): void {
    const failures = this.#failures.get(queue)!;
    const { count, latest, isNew } = failures;
    const dead = this.#isClosed ? undefined : ifAvailable(() => this.#machine.state.messages.get(latest.id));
    if (count === 0 || !(isNew || dead?.death)) return void this.#failures.delete(queue);
    const noun = nounOfStored(latest.body);
    const others = count > 1 ? ` So have ${count - 1} earlier ${noun}s.` : "";
    const where = dead?.death ? ` It is now in ${dead.queue}, from where you can retry it.` : "";
    this.#host.warn(
      `${capitalized(noun)} ${latest.id} of ${queue} has failed permanently.${where}${others} The reason: ${shownReason(latest.reason)}`,
      { queue, id: latest.id },
    );
    Object.assign(failures, {
      count: 0,
      wasReported: true,
      cancel: this.#after(warnEveryMs, () => this.#warn(queue)),
    });
  }

  #check(): void {
    this.#cancel = this.#after(checkMs, () => this.#check());
    const time = this.#inspector.logTime;
    const queues = [...this.#machine.state.queues.values()];
    this.#findUnserved(queues.filter((queue) => isIdle(queue, time)));
    const isOutdated = ({ memories, ownIds }: Queue): boolean =>
      Object.values(memories).some(([ids, forMs]) => ids.areOutdated(time, forMs)) ||
      ifAvailable(() => ownIds?.areOutdated(time)) === true;
    if (queues.some(isOutdated)) this.#forgetIds();
    this.#checkHistory();
  }

  /** The history shrinks by whole blocks, so a full one is somewhat below its limit. */
  #checkHistory(): void {
    const { blobs, bytesMax } = this.#machine.state.history.archive;
    if (blobs.bytes < 0.5 * bytesMax) this.#hasWarnedOfHistory = false;
    if (blobs.bytes <= 0.8 * bytesMax || this.#hasWarnedOfHistory) return;
    if (this.#log.status().leader !== this.#host.id) return;
    this.#hasWarnedOfHistory = true;
    this.#host.warn(
      `Finished jobs have almost filled their ${bytesMax} bytes. Beyond that size, the oldest are deleted before their keepMs ends. To choose which jobs stay, lower keepMs or keepMax of the others.`,
    );
  }

  /** Consumers that poll are not always registered, so a queue counts only if no delivery has ended between two checks. */
  #findUnserved(idle: readonly Queue[]): void {
    const before = this.#idle;
    this.#idle = new Map(idle.map(({ name, totals }) => [name, totals.acknowledged + totals.refused]));
    const unserved = idle.filter(({ name }) => before.get(name) === this.#idle.get(name));
    this.events.emit(
      "unserved",
      new Map(unserved.map(({ name, places }) => [name, places.ready.size + places.suspect.size])),
    );
  }

  #forgetIds(): void {
    const { id } = this.#host;
    // In a protocol without a leader, each member proposes the command.
    if ((this.#log.status().leader ?? id) !== id) return;
    const command: Addition = { type: "forget-ids", version: 4 };
    // After an error, the next check tries again.
    this.#log.propose(command as unknown as Command, { timeoutMs: checkMs }).catch(() => {});
  }

  close(): void {
    this.#isClosed = true;
    this.#cancel();
    for (const cancel of this.#returned.values()) cancel();
    for (const [queue, failures] of this.#failures) {
      failures.cancel();
      // A program that ends right after its first failure must still report it.
      if (failures.isNew && !failures.wasReported) this.#warn(queue);
      failures.cancel();
    }
  }
}

/** Whether messages could be delivered, but no consumer asks for them. Dead letters are expected to wait. */
function isIdle(queue: Queue, time: number): boolean {
  const { consumers, places, isPaused, settings } = queue;
  if (consumers > 0 || places.held.size > 0 || isPaused || settings.forwards !== undefined) return false;
  return ifAvailable(() => queue.next ?? places.suspect.minKey())?.death === null && queue.opensAt <= time;
}
