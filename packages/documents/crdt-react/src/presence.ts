import type { Presences } from "@coterie/crdt-sync/client";

const none: ReadonlyMap<string, object> = new Map();

/** The presences of a document, also while it has no room. This client's state is merged from the states of its components. */
export class MergedPresence implements Presences<object> {
  readonly #parts = new Map<unknown, object>();
  readonly #listeners = new Set<() => void>();
  #channel: Presences<object> | undefined;
  #stop: (() => void) | undefined;

  get states(): ReadonlyMap<string, object> {
    return this.#channel?.states ?? none;
  }

  readonly set = (state: object | undefined): void => this.setPart(this, state);

  readonly onChange = (listener: () => void): (() => void) => {
    const own = (): void => listener();
    this.#listeners.add(own);
    return () => void this.#listeners.delete(own);
  };

  /** Sets the fields that one owner contributes; undefined removes them. */
  setPart(owner: unknown, state: object | undefined): void {
    if (state !== undefined) this.#parts.set(owner, state);
    else if (!this.#parts.delete(owner)) return;
    this.#send();
  }

  attach(channel: Presences<object> | undefined): void {
    this.#stop?.();
    this.#channel = channel;
    this.#stop = channel?.onChange(() => this.#notify());
    if (this.#parts.size > 0) this.#send();
    this.#notify();
  }

  #send(): void {
    this.#channel?.set(Object.assign({}, ...this.#parts.values()));
  }

  #notify(): void {
    for (const listener of [...this.#listeners]) listener();
  }
}
