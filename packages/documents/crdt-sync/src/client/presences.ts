import { addListener, notify } from "@coterie/node-kit/web-client";

/** State that clients share apart from the document, such as names and carets. A client's state disappears when it disconnects. */
export interface Presences<State> {
  /** States of the other clients by replica id. `user` is the name given by the server. */
  readonly states: ReadonlyMap<string, State & { readonly user?: string }>;
  /** Sends this client's state to the other clients. `null` or `undefined` withdraws it. */
  set(state: State): void;
  /** Calls `listener` whenever `states` changes; returns a function that removes the listener. */
  onChange(listener: () => void): () => void;
}

/** The presences of one document, as received from the server. `set` and `onChange` also work when detached from the object. */
export class RemotePresences implements Presences<object> {
  readonly states: Map<string, object> = new Map();
  readonly #send: () => void;
  readonly #listeners = new Set<() => void>();
  /** This client's state as JSON; empty if it has none. */
  own = "";

  /** Keeps Vue's proxies away from the private fields. */
  get [Symbol.toStringTag](): string {
    return "Presences";
  }

  /** Calls `send` when `own` has changed. */
  constructor(send: () => void) {
    this.#send = send;
  }

  readonly set = (state: object): void => {
    const json = JSON.stringify(state) ?? "";
    // The other clients ignore a state that is not an object, and would keep the previous one.
    this.own = json.startsWith("{") ? json : "";
    this.#send();
  };

  readonly onChange = (listener: () => void): (() => void) => addListener(this.#listeners, listener);

  update(replica: string, state: string, user: string): void {
    if (state === "") this.states.delete(replica);
    else {
      const parsed = parseState(state);
      if (parsed === undefined) return;
      this.states.set(replica, user === "" ? parsed : { ...parsed, user });
    }
    this.#notify();
  }

  clear(): void {
    if (this.states.size === 0) return;
    this.states.clear();
    this.#notify();
  }

  #notify(): void {
    notify(this.#listeners, (listener) => listener());
  }
}

/** Parses a state; undefined if it is not an object. */
function parseState(json: string): object | undefined {
  try {
    const state: unknown = JSON.parse(json);
    return typeof state === "object" && state !== null && !Array.isArray(state) ? state : undefined;
  } catch {
    return undefined;
  }
}
