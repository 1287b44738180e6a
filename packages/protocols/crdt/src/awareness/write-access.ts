import { getOrCreate } from "../collections.ts";

/** Tells editors whether a server accepts the user's changes to a text or document. It does not restrict the program. */
export interface WriteAccess {
  /** False if a connection has reported false, and none has reported true. */
  readonly mayWrite: boolean;
  /** Calls `listener` in a microtask after `mayWrite` has changed. Returns a function that removes the listener. */
  onChange(listener: () => void): () => void;
  /** Reports the rights of one connection. Undefined withdraws its report. */
  report(connection: object, mayWrite: boolean | undefined): void;
}

const accesses = new WeakMap<object, WriteAccess>();

/** Returns the write access of a text, a document, or a result of `textIn`, which has that of its document. */
export function writeAccessOf(content: object): WriteAccess {
  return getOrCreate(accesses, content, () => {
    const reports = new Map<object, boolean>();
    const listeners = new Set<() => void>();
    let current = true;
    return {
      get mayWrite() {
        return current;
      },
      onChange(listener) {
        listeners.add(listener);
        return () => void listeners.delete(listener);
      },
      report(connection, mayWrite) {
        if (mayWrite === undefined) reports.delete(connection);
        else reports.set(connection, mayWrite);
        const next = reports.size === 0 || [...reports.values()].includes(true);
        if (next === current) return;
        current = next;
        // An editor cannot be changed while it updates.
        for (const listener of listeners) queueMicrotask(() => listeners.has(listener) && listener());
      },
    };
  });
}

export function withAccessOf<Part extends object>(document: object, part: Part): Part {
  accesses.set(part, writeAccessOf(document));
  return part;
}
