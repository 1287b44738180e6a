import { errorText, type Host, withoutContext } from "@coterie/node-kit";
import { runHandler } from "@coterie/node-kit/internal";
import type { Content } from "../../content.ts";
import { DocumentDeletedError } from "../../errors.ts";
import type { DocumentChange } from "../../options.ts";
import { Turns } from "../turns.ts";

export interface ReportSettings {
  readonly onChange: (change: DocumentChange) => unknown;
  readonly debounceMs: number;
  readonly debounceMsMax: number;
}

/** Opens a document and passes its content to `act`. */
type Visit = (name: string, act: (content: Content) => Promise<void>) => Promise<void>;

const CALLS_MAX = 8;
const CALL_MS = 60_000;
const RETRY_MS = 1_000;
/** With doubling delays, the tries take about 17 minutes. */
const TRIES_MAX = 11;

/** The changes to a document that no call has begun to report. */
interface Changes {
  readonly users: Set<string>;
  isLocal: boolean;
  readonly firstMs: number;
  lastMs: number;
}

/** Calls `onChange` when a document's changes have paused. Calls for one document never overlap. */
export class ChangeReports {
  readonly #host: Host;
  readonly #settings: ReportSettings;
  readonly #visit: Visit;
  /** The documents whose report waits or runs, with their later changes. */
  readonly #changes = new Map<string, Changes | undefined>();
  readonly #turns = new Turns(CALLS_MAX);
  /** Functions that end the running waits and calls. */
  readonly #stops = new Set<() => void>();
  #isClosed = false;

  constructor(host: Host, settings: ReportSettings, visit: Visit) {
    this.#host = host;
    this.#settings = settings;
    this.#visit = visit;
  }

  /** Whether the document has changes for which no call has succeeded yet. */
  isDue(name: string): boolean {
    return this.#changes.has(name);
  }

  changed(name: string, isLocal: boolean, user = ""): void {
    const now = this.#host.clock.now();
    const wasDue = this.isDue(name);
    const changes = this.#changes.get(name) ?? { users: new Set(), isLocal, firstMs: now, lastMs: now };
    changes.lastMs = now;
    changes.isLocal ||= isLocal;
    if (user !== "") changes.users.add(user);
    this.#changes.set(name, changes);
    if (!wasDue) void withoutContext(() => this.#reportAll(name));
  }

  close(): void {
    this.#isClosed = true;
    for (const stop of this.#stops) stop();
  }

  async #reportAll(name: string): Promise<void> {
    const { debounceMs, debounceMsMax } = this.#settings;
    // Without a pause before each call, an `onChange` that writes would never let the event loop turn.
    let hasPaused = false;
    for (let changes = this.#changes.get(name); changes !== undefined; changes = this.#changes.get(name)) {
      const now = this.#host.clock.now();
      const dueMs = Math.min(changes.lastMs + debounceMs, changes.firstMs + debounceMsMax);
      hasPaused = !hasPaused || dueMs > now;
      if (hasPaused) await this.#sleepUntil(Math.max(dueMs, now + 1));
      else await this.#report(name, changes);
      // The document stays due, so the next start reports it.
      if (this.#isClosed) return;
    }
    this.#changes.delete(name);
  }

  async #report(document: string, changes: Changes): Promise<void> {
    const call = (content: Content): Promise<void> => {
      // This call sees all changes so far.
      const later = this.#changes.get(document);
      for (const user of later?.users ?? []) changes.users.add(user);
      changes.isLocal ||= later?.isLocal === true;
      this.#changes.set(document, undefined);
      return this.#call({ document, content, users: [...changes.users], isLocal: changes.isLocal });
    };
    for (let tries = 1; !this.#isClosed; tries++)
      try {
        return await this.#turns.run(() => this.#visit(document, call));
      } catch (error) {
        if (this.#isClosed) return;
        const isDeleted = error instanceof DocumentDeletedError;
        const isLast = tries === TRIES_MAX;
        if (!isDeleted && (tries === 1 || isLast))
          this.#host.warn(
            `onChange has failed for the document ${document}, and is called again ${isLast ? "after the next change" : "soon"}: ${errorText(error)}`,
          );
        if (isDeleted || (isLast && this.#changes.get(document) === changes))
          this.#changes.set(document, undefined);
        if (isDeleted || isLast) return;
        await this.#sleepUntil(this.#host.clock.now() + RETRY_MS * 2 ** (tries - 1));
      }
  }

  #call(change: Omit<DocumentChange, "signal">): Promise<void> {
    const controller = new AbortController();
    return new Promise((resolve, reject) => {
      const cancel = this.#wake(this.#host.clock.now() + CALL_MS, () => {
        const reason = this.#isClosed ? "The server stops." : `It has not finished within ${CALL_MS} ms.`;
        withoutContext(() => controller.abort(new Error(reason)));
        reject(controller.signal.reason);
      });
      const describe = () => ({ kind: "document", name: change.document }) as const;
      const called = Promise.resolve(
        runHandler(this.#host, { describe, share: 0 }, async () =>
          this.#settings.onChange({ ...change, signal: controller.signal }),
        ),
      );
      called.then(() => resolve(), reject).finally(cancel);
    });
  }

  #sleepUntil(ms: number): Promise<void> {
    return new Promise((resolve) => this.#wake(ms, resolve));
  }

  /** Calls `run` at a time, or earlier if the server stops. Returns a function that cancels the call. */
  #wake(ms: number, run: () => void): () => void {
    const cancel = (): void => {
      cancelTimer();
      this.#stops.delete(stop);
    };
    const stop = (): void => {
      cancel();
      run();
    };
    const cancelTimer = this.#host.clock.wake(ms, stop);
    this.#stops.add(stop);
    return cancel;
  }
}
