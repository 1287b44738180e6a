import { notify } from "@coterie/node-kit/web-client";
import type { Status } from "./interface.ts";

/** Errors are compared by their messages, so that a repeated failure is reported once. */
const comparable = (value: unknown): unknown => (value instanceof Error ? value.message : value);

/** A room's status and its listeners. */
export class StatusCell {
  value: Status = {
    isConnected: false,
    isStored: false,
    isKept: false,
    mayWrite: undefined,
    error: undefined,
  };
  readonly listeners: Set<(status: Status) => void> = new Set();

  /** The status that the listeners know. */
  #reported = this.value;

  /** Changes the status without calling the listeners, which the next `set` does. */
  correct(change: Partial<Status>): void {
    this.value = { ...this.value, ...change };
  }

  set(change: Partial<Status>): void {
    const isSame = Object.entries(change).every(
      ([name, value]) => comparable(this.value[name as keyof Status]) === comparable(value),
    );
    if (!isSame) this.correct(change);
    if (this.#reported === this.value) return;
    this.#reported = this.value;
    // A listener may change the status. The remaining listeners must not get the outdated one after the new one.
    notify(this.listeners, (listener) => listener(this.value));
  }
}
