import { endsWithin, errorText, withTimeLimit } from "@coterie/node-kit";
import { emitWarning } from "@coterie/options";
import type { Clock } from "@coterie/ports";
import { shortened } from "../format.ts";

export const historyTitle = "Done here";

/** Something that the cluster did by itself. */
export interface Decision {
  readonly at: number;
  readonly leader: string;
  readonly text: string;
  readonly isProblem: boolean;
}

/** An action that a user has started. */
export interface ActionRecord {
  /** When the action began, in milliseconds since 1970. */
  readonly at: number;
  /** The name that `authorize` has returned; empty without one. */
  readonly user: string;
  readonly panel: string;
  readonly action: string;
  /** The rows and the value, in short. */
  readonly subject: string;
  readonly state: "running" | "done" | "failed";
  /** The sentence that the user gets. */
  readonly result: string;
}

interface Entry {
  record: ActionRecord;
  readonly ended: Promise<void>;
}

const recordsMax = 1_000;
/** An action on a million messages takes minutes. */
const actionMs = 600_000;
/** After this time, the user learns that the action is still running. Proxies end requests that take much longer. */
const patienceMs = 8_000;
const stillRunning = "This is still running. Its result will be on the page Done here.";

/** Runs each action once, and remembers the latest ones. */
export class ActionLog {
  readonly #clock: Clock;
  readonly #onAction: ((record: ActionRecord) => unknown) | undefined;
  readonly #entries: Map<string, Entry> = new Map();

  constructor(clock: Clock, onAction: ((record: ActionRecord) => unknown) | undefined) {
    this.#clock = clock;
    this.#onAction = onAction;
  }

  get(id: string): ActionRecord | undefined {
    return this.#entries.get(id)?.record;
  }

  /** The records by id, the oldest first. */
  all(): (readonly [string, ActionRecord])[] {
    return [...this.#entries].map(([id, { record }]) => [id, record]);
  }

  /** Starts an action, unless one with this id was started before. Resolves when it has ended, or if it takes long. */
  async run(
    id: string,
    about: Pick<ActionRecord, "user" | "panel" | "action" | "subject">,
    work: (signal: AbortSignal) => Promise<string>,
  ): Promise<ActionRecord> {
    const entry = this.#entries.get(id) ?? this.#start(id, about, work);
    await endsWithin(this.#clock, entry.ended, { timeoutMs: patienceMs });
    return entry.record;
  }

  #start(
    id: string,
    about: Pick<ActionRecord, "user" | "panel" | "action" | "subject">,
    work: (signal: AbortSignal) => Promise<string>,
  ): Entry {
    const end = (state: ActionRecord["state"], result: string): void => {
      entry.record = { ...entry.record, state, result: shortened(result, 1_000) };
      void this.#report(entry.record);
    };
    const entry: Entry = {
      record: { ...about, at: this.#clock.wall(), state: "running", result: stillRunning },
      ended: withTimeLimit(this.#clock, actionMs, work).then(
        (result) => end("done", String(result ?? "Done.")),
        (error: unknown) => end("failed", failureText(error)),
      ),
    };
    this.#entries.set(id, entry);
    if (this.#entries.size > recordsMax) this.#entries.delete(this.#entries.keys().next().value!);
    return entry;
  }

  async #report(record: ActionRecord): Promise<void> {
    try {
      await this.#onAction?.(record);
    } catch (error) {
      emitWarning(`onAction of the console has thrown: ${errorText(error)}`);
    }
  }
}

function failureText(error: unknown): string {
  const mayCommit = (error as { readonly mayCommit?: unknown } | null)?.mayCommit === true;
  return `${errorText(error)}${mayCommit ? " The change may still take effect: check before you repeat it." : ""}`;
}
