import { checkFunction } from "../../arguments.ts";
import { InvalidArgumentError } from "../../errors.ts";

/** Maximum number of events caused by listeners in one notification. With more, a listener reacts to its own changes. */
const EVENTS_MAX = 1 << 16;

interface Queued<Event> {
  readonly event: Event;
  /** The listeners at the time of the event. Listeners that are added later do not receive this event. */
  readonly listeners: readonly ((event: Event) => void)[];
}

/**
 * Notifies listeners of events. All listeners receive all events in order: events caused by a listener are delayed until all
 * listeners have received the earlier events. An error in one listener does not affect the others.
 */
export class Listeners<Event> {
  /** Replaced at each change, so that queued events can share it. */
  #listeners: readonly ((event: Event) => void)[] = [];
  #queue: Queued<Event>[] = [];
  #isNotifying = false;

  get size(): number {
    return this.#listeners.length;
  }

  get isNotifying(): boolean {
    return this.#isNotifying;
  }

  /** Returns a function that removes the listener. */
  add(listener: (event: Event) => void): () => void {
    checkFunction("onChange", listener);
    // Wrap the function for each call, so that a function that was added twice can be removed once.
    const own = (event: Event): void => listener(event);
    this.#listeners = this.#listeners.concat(own);
    return () => {
      this.#listeners = this.#listeners.filter((other) => other !== own);
    };
  }

  /** Queues an event for the next `notify`. */
  enqueue(event: Event): void {
    if (this.size > 0) this.#queue.push({ event, listeners: this.#listeners });
  }

  /**
   * Delivers all queued events, including events caused by listeners. If `notify` is already running, does nothing, because the
   * outer call delivers the events. Finally throws the error of a listener; several errors are combined in an AggregateError.
   */
  notify(): void {
    if (this.#isNotifying || this.#queue.length === 0) return;
    this.#isNotifying = true;
    const errors: unknown[] = [];
    const most = this.#queue.length + EVENTS_MAX;
    let delivered = 0;
    // New events are appended to the queue during the loop.
    for (const queued of this.#queue) {
      if (delivered++ === most) {
        errors.push(endlessError());
        break;
      }
      this.#notifyOf(queued, errors);
    }
    this.#queue = [];
    this.#isNotifying = false;
    if (errors.length === 1) throw errors[0];
    if (errors.length > 1)
      throw new AggregateError(
        errors,
        "Several listeners threw. The change was applied, and all listeners were notified.",
      );
  }

  #notifyOf({ event, listeners }: Queued<Event>, errors: unknown[]): void {
    for (const listener of listeners) {
      if (listeners !== this.#listeners && !this.#listeners.includes(listener)) continue;
      try {
        listener(event);
      } catch (error) {
        errors.push(error);
      }
    }
  }
}

/**
 * Runs `act`, then notifies listeners, even if `act` threw. An error thrown by `act` is rethrown, with listener errors in its
 * property `suppressed`. If that property cannot be added, all errors are combined in an AggregateError.
 */
export function runThenNotify<T>(act: () => T, notify: () => void): T {
  let result: T;
  try {
    result = act();
  } catch (error) {
    try {
      notify();
    } catch (suppressed) {
      if (!(error instanceof Error && Object.isExtensible(error)))
        throw new AggregateError([error, suppressed], "A transaction threw, and so did its listeners.");
      Object.defineProperty(error, "suppressed", { value: suppressed, configurable: true, writable: true });
    }
    throw error;
  }
  notify();
  return result;
}

function endlessError(): InvalidArgumentError {
  return new InvalidArgumentError(
    `Listeners made ${EVENTS_MAX} changes during one call; further events were dropped. ` +
      "A listener must not react to its own changes.",
  );
}
