import { ifAvailable } from "@coterie/service-kit/disk";
import { isDeadLetter } from "../../core/history/life.ts";
import type { QueuesMachine } from "../../core/machine.ts";
import { type Message, placeOf } from "../../core/message.ts";
import type { AttemptEnd, StateObserver } from "../../core/observer.ts";
import type { Queue } from "../../core/queue.ts";
import { type Budget, ReadyTimes } from "./ready-times.ts";
import type { JobListener, JobTiming, QueueLoad } from "./timing.ts";

const outOfOrderMax = 100_000;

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

const readyIn = ({ places }: Queue): number => places.ready.size + places.suspect.size;

/**
 * Measures in log time how long messages wait and are held. Every member applies every command, so it sees the work of all nodes
 * and clients. The state does not say since when a message has been ready or held. So for the messages of a restored state,
 * waiting counts from the time of that state, and running attempts have no duration.
 */
export class JobTimer implements StateObserver, JobTiming {
  readonly #parts: JobTimerParts;
  /** Only for queues with ready messages. */
  readonly #ready: Map<string, ReadyTimes> = new Map();
  readonly #budget: Budget = { left: outOfOrderMax };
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
    this.#ready.clear();
    this.#heldSince.clear();
    this.#budget.left = outOfOrderMax;
    for (const queue of queues.values())
      if (readyIn(queue) > 0 && !hasDeadLetters(queue))
        this.#timesOf(queue.name).add(lastId, time, readyIn(queue));
  }

  onCommand(index: number): void {
    this.#isNew = index > this.#highestIndex && this.isCounting;
    this.#highestIndex = Math.max(index, this.#highestIndex);
  }

  onChange(before: Message | undefined, after: Message | undefined): void {
    const { time } = this.#parts.machine.state;
    const wasReady = isReady(before);
    const isNowReady = isReady(after);
    if (wasReady && isNowReady && before.queue === after.queue) return;
    const since = wasReady ? this.#take(before) : undefined;
    if (isNowReady) this.#timesOf(after.queue).add(after.id, time);
    if (before === undefined || before.turn === (after?.turn ?? 0)) return;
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

  #timesOf(queue: string): ReadyTimes {
    let times = this.#ready.get(queue);
    if (times === undefined) {
      times = new ReadyTimes(this.#budget);
      this.#ready.set(queue, times);
    }
    return times;
  }

  #take({ queue, id }: Message): number | undefined {
    const times = this.#ready.get(queue);
    const since = times?.take(id);
    if (times?.size === 0) this.#ready.delete(queue);
    return since;
  }

  loads(): QueueLoad[] {
    const queues = [...this.#parts.machine.state.queues.values()];
    const forDeadLetters = new Set(queues.map(({ settings }) => settings.deadLetters));
    const now = this.#parts.logTime();
    return queues
      .filter((queue) => !forDeadLetters.has(queue.name) && !hasDeadLetters(queue))
      .map((queue) => {
        const { name, places, consumers, isPaused, settings } = queue;
        const ready = readyIn(queue);
        const since = ready === 0 ? now : (this.#ready.get(name)?.oldest ?? now);
        return {
          name,
          ready,
          delayed: places.delayed.size + places.behind.size + places.parent.size,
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
