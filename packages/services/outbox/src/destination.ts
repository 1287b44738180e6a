import { createHash } from "node:crypto";
import { isError } from "@coterie/node-kit";
import { OptionError } from "@coterie/options";
import type { Clock, Wait } from "@coterie/ports";
import type { PutOptions, QueueOptions, Queues } from "@coterie/queue";
import { continuing, keyedBy, rawInput } from "@coterie/service-kit/internal";
import { bodyOf, type Row } from "./table.ts";

/** Where a relay delivers to: the result of `cluster.services(["queues", "tasks"])`, for instance. */
export interface Services {
  readonly queues: Queues;
  /** The tasks on these queues. Only an outbox with tasks needs them. */
  readonly tasks?: { add(name: string, input: unknown, options: PutOptions): Promise<number> } | undefined;
}

type Settings = Required<Pick<QueueOptions, "rememberMs" | "bytesMax">> & { readonly freesIds?: true };

export type Outcome =
  /** `rememberMs`: how long the queue remembers the ids of puts. */
  | { readonly is: "delivered"; readonly rememberMs: number }
  | { readonly is: "postponed" | "failed"; readonly error: Error };

/** How long the settings of queues are cached. */
const settingsMs = 10_000;
/** A queue counts 300 bytes for each message, and a job wraps its input. */
const overheadBytes = 320;

/** Errors that the same row would get again. After any other error, a row must not be given up. */
const finalErrors: readonly string[] = ["OptionError", "CommandTooLargeError"];

/** Whether the error says that this node cannot reach the queues. Another node may. */
export function isUnreachable({ name }: Error): boolean {
  return ["TimeoutError", "OutcomeUnknownError", "BusyError", "StoppedError"].includes(name);
}

/** Puts rows into their queues. */
export class Destination {
  readonly #services: Services;
  readonly #clock: Clock;
  readonly #rememberMs: number;
  readonly #settings: Map<string, Promise<Settings>> = new Map();
  #cachedAt = 0;

  /** Throws `OptionError`. */
  constructor(services: Services, clock: Clock, rememberMs: number) {
    if (typeof services?.queues?.open !== "function")
      throw new OptionError(
        'A relay needs { queues, tasks }, as from `await cluster.services(["queues", "tasks"])`.',
      );
    this.#services = services;
    this.#clock = clock;
    this.#rememberMs = rememberMs;
  }

  /** Never rejects. */
  async deliver(row: Row, left: () => Wait): Promise<Outcome> {
    let body: unknown;
    try {
      body = bodyOf(row);
    } catch (cause) {
      return {
        is: "failed",
        error: new Error(`Its body is damaged: ${(cause as Error).message}`, { cause }),
      };
    }
    let settings: Settings | undefined;
    try {
      settings = await this.#settingsOf(row.queue, left);
      const own = settings.freesIds && { rememberMs: settings.rememberMs };
      await this.#put(row, body, { ...row.options, ...own, id: row.uid, whenFull: "refuse", ...left() });
      return { is: "delivered", rememberMs: settings.rememberMs };
    } catch (cause) {
      const error = isError(cause) ? cause : new Error(String(cause));
      this.#settings.delete(row.queue);
      const neverFits =
        error.name === "QueueFullError" && row.body.length + overheadBytes > settings!.bytesMax;
      return { is: neverFits || finalErrors.includes(error.name) ? "failed" : "postponed", error };
    }
  }

  #put({ kind, queue, trace, isRaw, uid }: Row, body: unknown, options: PutOptions): Promise<number> {
    const { queues, tasks } = this.#services;
    if (kind === "message") return queues.existing(queue).put(body, options);
    if (kind !== "task")
      throw new Error(`This release does not know rows of the kind ${kind}: upgrade the relay.`);
    if (tasks === undefined) throw new Error("The row is a job: pass { queues, tasks } to the relay.");
    // A row that is relayed again, for example after a restore, is the same work.
    const key = createHash("sha256").update(uid).digest("hex").slice(0, 32);
    return tasks.add(queue, body, {
      ...options,
      ...keyedBy(key),
      ...continuing(trace),
      ...(isRaw && { [rawInput]: true }),
    });
  }

  #settingsOf(queue: string, left: () => Wait): Promise<Settings> {
    if (this.#clock.now() - this.#cachedAt > settingsMs) {
      this.#settings.clear();
      this.#cachedAt = this.#clock.now();
    }
    const settings = this.#settings.get(queue) ?? this.#open(queue, left);
    this.#settings.set(queue, settings);
    return settings;
  }

  /** Creates the queue if necessary, and makes it remember ids for long enough. */
  async #open(queue: string, left: () => Wait): Promise<Settings> {
    const { queues } = this.#services;
    const { name } = await queues.open(queue, left());
    const { settings } = (await queues.log.read({ type: "queue", queue: name }, left())) as {
      settings: Settings;
    };
    // The application's ids must stay free, so only those of the rows are remembered.
    if (settings.rememberMs === 0)
      return { rememberMs: this.#rememberMs, bytesMax: settings.bytesMax, freesIds: true };
    const rememberMs = Math.max(settings.rememberMs, this.#rememberMs);
    if (rememberMs > settings.rememberMs) await queues.open(queue, { rememberMs, ...left() });
    return { rememberMs, bytesMax: settings.bytesMax };
  }
}
