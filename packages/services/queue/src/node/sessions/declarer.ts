import type { Cancel } from "@coterie/ports";
import type { Command } from "../../core/commands.ts";
import { type Declare, definitionsMax } from "../../core/sessions/declarations.ts";
import { isSame } from "../../core/settings/origins.ts";
import type { Declared } from "../../core/settings/settings.ts";
import type { QueuesLog } from "../../options.ts";

interface Running {
  declared: Declared;
  /** Asked after each declaration. Returns the options to add to it. */
  readonly missing: (declared: Declared) => Promise<Declared>;
}

/** Tells the group, in each session, which definitions the workers of this process run. */
export class Declarer {
  readonly #log: QueuesLog;
  readonly #currentSession: () => number | undefined;
  /** The definitions for each queue, the latest last. */
  readonly #running: Map<string, readonly Running[]> = new Map();
  readonly #unsent: Set<string> = new Set();
  #session: number | undefined;

  constructor(log: QueuesLog, currentSession: () => number | undefined) {
    this.#log = log;
    this.#currentSession = currentSession;
  }

  add(queue: string, declared: Declared, missing: Running["missing"]): Cancel {
    const own = { declared, missing };
    const others = (): Running[] => this.#running.get(queue)?.filter((one) => one !== own) ?? [];
    this.#set(queue, [...others(), own]);
    return () => this.#set(queue, others());
  }

  #set(queue: string, all: readonly Running[]): void {
    if (all.length > 0) this.#running.set(queue, all);
    else this.#running.delete(queue);
    if (this.#session !== undefined) this.#unsent.add(queue);
    this.send();
  }

  /** Must be called after each renewal. */
  send(): void {
    const session = this.#currentSession();
    if (session === undefined) return;
    const queues = [...(session === this.#session ? this.#unsent : this.#running.keys())];
    this.#session = session;
    this.#unsent.clear();
    for (const queue of queues) void this.#propose(session, queue);
  }

  async #propose(session: number, queue: string): Promise<void> {
    const definitions = this.#running.get(queue);
    const command: Declare = {
      type: "declare",
      version: 11,
      session,
      queue,
      definitions: distinct(definitions?.map(({ declared }) => declared) ?? []).slice(-definitionsMax),
    };
    const result = await this.#log.propose(command as unknown as Command).catch(() => undefined);
    // This command may have overtaken a later one.
    if (!result || result.refused || definitions !== this.#running.get(queue)) this.#unsent.add(queue);
    else if (definitions) await this.#complete(queue, definitions);
  }

  async #complete(queue: string, definitions: readonly Running[]): Promise<void> {
    for (const one of definitions.slice(-definitionsMax)) {
      // A client may lack the right to read, and its declaration still counts.
      const missing = await one.missing(one.declared).catch(() => ({}));
      if (definitions !== this.#running.get(queue)) return;
      if (Object.keys(missing).length === 0) continue;
      one.declared = { ...one.declared, ...missing };
      return this.#set(queue, [...definitions]);
    }
  }
}

/** Many workers with one definition must not push out another. */
function distinct(definitions: readonly Declared[]): Declared[] {
  return definitions.filter((one, i) => definitions.findLastIndex((other) => isSame(one, other)) === i);
}
