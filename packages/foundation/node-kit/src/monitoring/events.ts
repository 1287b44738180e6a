import { emitWarning, OptionError, shareClass } from "@coterie/options";
import { withoutContext } from "#context";
import { errorText } from "../errors.ts";

/**
 * One of your event listeners threw an error. This is reported as a process warning, and the node keeps running.
 * - May have happened: not applicable
 * - What to do: Fix the event listener. `cause` contains the original error.
 */
export class ListenerError extends Error {
  readonly code = "COTERIE_LISTENER";
  override readonly name = "ListenerError";
  static readonly shared?: unknown = /* @__PURE__ */ shareClass(ListenerError, "node-kit.ListenerError");
}

/**
 * Calls an application's function in the empty context. If it throws or rejects, the other listeners and the node continue.
 * Node.js then emits a process warning, a `ListenerError` with the error as its cause. A browser reports an uncaught error.
 */
export function guarded(about: string, act: () => void): void {
  try {
    const result: unknown = withoutContext(act);
    if (result instanceof Promise) result.catch((cause: unknown) => report(about, cause));
  } catch (cause) {
    report(about, cause);
  }
}

function report(about: string, cause: unknown): void {
  const error = new ListenerError(`${about} threw: ${errorText(cause, "stack")}`, { cause });
  const { process, reportError } = globalThis as Partial<typeof globalThis> & {
    reportError?: (error: unknown) => void;
  };
  if (typeof process?.emitWarning === "function") emitWarning(error);
  else reportError?.(error);
}

/** Typed events: a map from event names to event types. Listeners are called in the order in which they were added. */
export class Events<Map extends object> {
  readonly #listeners: { [Name in keyof Map]?: Set<(event: Map[Name]) => void> } = {};
  readonly #names: readonly PropertyKey[] | undefined;

  /** With `names`, a listener of any other event causes a warning. */
  constructor(names?: Readonly<Record<keyof Map, true>>) {
    this.#names = names && Object.keys(names);
  }

  /** Returns a function that removes the listener. Throws `OptionError` for an unknown event. */
  on<Name extends keyof Map>(name: Name, listener: (event: Map[Name]) => void): () => void {
    if (this.#names?.includes(name) === false)
      throw new OptionError(`There is no event "${String(name)}". The events are ${this.#names.join(", ")}.`);
    const listeners = this.#listeners[name] ?? new Set();
    this.#listeners[name] = listeners;
    listeners.add(listener);
    return () => void listeners.delete(listener);
  }

  /** The number of listeners. If there are none, the event need not be created. */
  count(name: keyof Map): number {
    return this.#listeners[name]?.size ?? 0;
  }

  emit<Name extends keyof Map>(name: Name, event: Map[Name]): void {
    // In the live set, a listener that removes and adds itself would be called without end.
    for (const listener of [...(this.#listeners[name] ?? [])])
      if (this.#listeners[name]!.has(listener))
        guarded(`A listener of "${String(name)}"`, () => listener(event));
  }
}
