import { ifAvailable } from "@coterie/service-kit/internal/disk";
import { isDeadLetter } from "../../core/history/life.ts";
import type { QueuesMachine } from "../../core/machine.ts";
import { isExpired, type Message, placeOf } from "../../core/message.ts";
import type { AttemptEnd, StateObserver } from "../../core/observer.ts";
import type { Queue } from "../../core/queue.ts";
import { keyBacklogOf } from "./key-backlog.ts";
import { LongWaits } from "./long-waits.ts";
import { TimesByQueue } from "./ready-times.ts";
import { Standstills } from "./standstills.ts";
import type { JobListener, JobWatch, LongWait, QueueLoad } from "./timing.ts";

/** The queues share this many keys for one measurement. */
const keysMax = 100;

export interface JobTimerParts {
  readonly machine: QueuesMachine;
  readonly listener: JobListener;
  /** An estimate of the present log time. */
  readonly logTime: () => number;
  /** Whether this member has applied all that happened before its start. */
  readonly hasCaughtUp: () => boolean;
}

function isReady(message: Message | undefined): message is Message {
  if (message === undefined || isDeadLetter(message)) return false;
  const place = placeOf(message);
  return place === "ready" || place === "suspect";
}

function isBehind(message: Message | undefined): message is Message {
  return message?.isBehind === true && !isDeadLetter(message) && placeOf(message) === "behind";
}

function keysForEach(queues: readonly Queue[]): number {
  return Math.ceil(keysMax / Math.max(1, queues.filter(({ places }) => places.behind.size > 0).length));
}

const readyIn = ({ places }: Queue): number => places.ready.size + places.suspect.size;

/**
 * Measures in log time how long messages wait and are held. Every member applies every command, so it sees the work of all nodes
 * and clients. The state does not say since when a message has been ready or held. So for the messages of a restored state,
 * waiting counts from the time of that state, and running attempts have no duration.
 */
export class JobTimer implements StateObserver, JobWatch {
  readonly #parts: JobTimerParts;
  #ready: TimesByQueue = new TimesByQueue();
  /** Since when messages have been behind others of their key. */
  #behind: TimesByQueue = new TimesByQueue();
  readonly #waits: WeakMap<Queue, LongWaits> = new WeakMap();
  #standstills: WeakMap<Queue, Standstills> = new WeakMap();
  #restoredAt = 0;
  readonly #heldSince: Map<number, number> = new Map();
  #highestIndex = 0;
  /** Whether the current command is news. A member that starts or repairs its state applies old commands again. */
  #isNew = false;

  constructor(parts: JobTimerParts) {
    this.#parts = parts;
    this.onRestored();
  }

  get isCounting(): boolean {
    return this.#parts.hasCaughtUp();
  }

  onRestored(): void {
    const { queues, lastId, time } = this.#parts.machine.state;
    [this.#ready, this.#behind, this.#restoredAt] = [new TimesByQueue(), new TimesByQueue(), time];
    this.#heldSince.clear();
    this.#standstills = new WeakMap();
    for (const queue of queues.values()) {
      if (hasDeadLetters(queue)) continue;
      this.#ready.add(queue.name, lastId, time, readyIn(queue));
      this.#behind.add(queue.name, lastId, time, queue.places.behind.size);
    }
  }

  onCommand(index: number): void {
    this.#isNew = index > this.#highestIndex && this.isCounting;
    this.#highestIndex = Math.max(index, this.#highestIndex);
    const { time, nextExpiry, sessions } = this.#parts.machine.state;
    if (!this.#isNew || time < nextExpiry) return;
    // The command begins by ending these sessions.
    for (const { client, expiresAt, consumers, held } of sessions.values()) {
      if (expiresAt > time) continue;
      const queues = Array.from(consumers.values(), ({ queue }) => queue);
      this.#parts.listener.onConsumerLost?.(client, queues, held.size);
    }
  }

  onChange(before: Message | undefined, after: Message | undefined): void {
    const { time, queues } = this.#parts.machine.state;
    const home = before && queues.get(before.queue);
    if (home) this.#standstillsOf(home).onChange(home, before, after, time);
    if (!(isBehind(before) && isBehind(after) && before.queue === after.queue)) {
      if (isBehind(before)) this.#behind.take(before.queue, before.id);
      if (isBehind(after)) this.#behind.add(after.queue, after.id, time);
    }
    if (after === undefined && before?.session === 0 && this.#isNew && isExpired(before, time))
      this.#parts.listener.onExpired?.(before.queue);
    const wasReady = isReady(before);
    const isNowReady = isReady(after);
    if (wasReady && isNowReady && before.queue === after.queue) return;
    const since = wasReady ? this.#ready.take(before.queue, before.id) : undefined;
    if (isNowReady) this.#ready.add(after.queue, after.id, time);
    if (before === undefined || before.turn === (after?.turn ?? 0)) return;
    const queue = queues.get(before.queue)!;
    this.#waitsOf(queue).onMoved(queue, time);
    if (!after?.turn) return void this.#heldSince.delete(before.id);
    this.#heldSince.set(after.id, time);
    if (since !== undefined && this.#isNew) this.#parts.listener.onStarted(after.queue, time - since);
  }

  onAttemptEnded(message: Message, end: AttemptEnd): void {
    if (!this.#isNew || isDeadLetter(message)) return;
    const since = end === "lost" ? undefined : this.#heldSince.get(message.id);
    const runMs = since === undefined ? undefined : this.#parts.machine.state.time - since;
    this.#parts.listener.onEnded(message.queue, end === "completed", runMs);
  }

  onDied(message: Message): void {
    if (this.#isNew && !isDeadLetter(message)) this.#parts.listener.onDied(message.queue);
  }

  #waitsOf(queue: Queue): LongWaits {
    if (!this.#waits.has(queue)) this.#waits.set(queue, new LongWaits());
    return this.#waits.get(queue)!;
  }

  #standstillsOf(queue: Queue): Standstills {
    if (!this.#standstills.has(queue)) this.#standstills.set(queue, new Standstills());
    return this.#standstills.get(queue)!;
  }

  /** All queues, except those for dead letters. */
  #workQueues(): Queue[] {
    const queues = [...this.#parts.machine.state.queues.values()];
    const forDeadLetters = new Set(queues.map(({ settings }) => settings.deadLetters));
    return queues.filter((queue) => !forDeadLetters.has(queue.name) && !hasDeadLetters(queue));
  }

  hasSession(client: string): boolean {
    return this.#parts.machine.state.sessionsOf(client).length > 0;
  }

  failureQueueOf(queue: string): string | null | undefined {
    return this.#parts.machine.state.queues.get(queue)?.settings.failureQueue;
  }

  longWaits(): LongWait[] {
    const { state } = this.#parts.machine;
    const [queues, now] = [this.#workQueues(), this.#parts.logTime()];
    const heldSince = (id: number): number => this.#heldSince.get(id) ?? this.#restoredAt;
    const shared = { state, now, heldSince, keysMax: keysForEach(queues) };
    return queues.flatMap((queue) => {
      const [ready, behind] = [this.#ready.get(queue.name), this.#behind.get(queue.name)];
      const standstills = this.#standstillsOf(queue);
      const look = { ...shared, queue, ready, behind, standstills };
      const inLine = (ready ?? behind) && ifAvailable(() => this.#waitsOf(queue).find(look));
      return [...(inLine ?? []), ...(ifAvailable(() => standstills.find(look)) ?? [])];
    });
  }

  loads(): QueueLoad[] {
    const { state } = this.#parts.machine;
    const [queues, now] = [this.#workQueues(), this.#parts.logTime()];
    const keys = keysForEach(queues);
    return queues.map((queue) => {
      const { name, places, consumers, isPaused, settings } = queue;
      const { count = 0, firstId } = ifAvailable(() => keyBacklogOf(state, queue, now, keys)) ?? {};
      const ready = readyIn(queue) + count;
      const behindSince = firstId === undefined ? now : (this.#behind.get(name)?.timeOf(firstId) ?? now);
      const since = ready === 0 ? now : Math.min(behindSince, this.#ready.get(name)?.oldest ?? now);
      return {
        name,
        ready,
        delayed: places.delayed.size + places.behind.size - count + places.parent.size,
        held: places.held.size,
        // The nodes themselves forward the messages for another cluster.
        consumers: settings.forwards === undefined ? consumers : 1,
        isPaused,
        oldestWaitMs: Math.max(0, now - since),
      };
    });
  }
}

/** Dead letters stay when their own queue is removed. */
function hasDeadLetters({ settings, places }: Queue): boolean {
  const first = settings.deadLetters === null ? ifAvailable(() => places.ready.minKey()) : undefined;
  return first !== undefined && isDeadLetter(first);
}
