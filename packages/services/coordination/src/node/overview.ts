import { sleepUntil, TimeoutError } from "@coterie/node-kit";
import { OptionError } from "@coterie/options";
import type { Clock, Wait } from "@coterie/ports";
import { rethrowAfter } from "@coterie/service-kit/internal";
import { limits } from "../core/limits.ts";
import type { Command, Query, Revocation } from "../core/machine.ts";
import type { LocksPage, OverviewQuery, SessionsPage } from "../core/overview.ts";
import type { ListOptions } from "../files.ts";
import { type CoordinationLog, checkLimit, checkOptionNames } from "../options.ts";

export interface SessionsOptions extends Omit<ListOptions, "after"> {
  /** Lists the sessions after this id: `next` of the previous page. */
  readonly after?: number | undefined;
}

/** How often `endSession` checks whether the session has ended. */
const checkMs = 50;

/** Lists locks and sessions, and ends sessions. */
export class Overview {
  readonly #log: CoordinationLog;
  readonly #clock: Clock;
  readonly #timeoutMs: number;

  constructor(log: CoordinationLog, clock: Clock, timeoutMs: number) {
    this.#log = log;
    this.#clock = clock;
    this.#timeoutMs = timeoutMs;
  }

  async locks(options: ListOptions): Promise<LocksPage> {
    checkOptionNames("locks", options);
    const { after = "", limit = limits.pageMax, ...reading } = options;
    return this.#read({ type: "locks", after, limit: checkLimit(limit) }, reading);
  }

  async sessions(options: SessionsOptions): Promise<SessionsPage> {
    checkOptionNames("sessions", options);
    const { after = 0, limit = limits.pageMax, ...reading } = options;
    return this.#read(
      { type: "sessions", after: checkId("after", after), limit: checkLimit(limit) },
      reading,
    );
  }

  /** By default, waits for the rest of the session's lease in addition to the usual timeout. */
  async endSession(id: number, wait: Wait): Promise<boolean> {
    checkOptionNames("endSession", wait);
    const { signal, timeoutMs = this.#timeoutMs } = wait;
    const deadline = this.#clock.now() + timeoutMs;
    const revocation: Revocation = { type: "revoke", session: checkId("id", id) };
    const result = await this.#log.propose(revocation as unknown as Command, { signal, timeoutMs });
    if ("refused" in result) return false;
    for (;;) {
      const page = this.sessions({ after: id - 1, limit: 1, consistency: "stale", signal });
      const { sessions } = await page.catch((error) => rethrowAfter(1, error));
      const [session] = sessions;
      if (session?.id !== id) return true;
      const now = this.#clock.now();
      const until = deadline + (wait.timeoutMs === undefined ? session.leaseMs : 0);
      if (now >= until)
        throw new TimeoutError(
          `${session.node} has not closed the session ${id} yet. It ends with its lease.`,
          {
            mayCommit: true,
          },
        );
      await sleepUntil(this.#clock, Math.min(until, now + checkMs), signal);
    }
  }

  #read<Page>(query: OverviewQuery, reading: Omit<ListOptions, "after" | "limit">): Promise<Page> {
    return this.#log.read(query as unknown as Query, {
      timeoutMs: this.#timeoutMs,
      ...reading,
    }) as Promise<Page>;
  }
}

function checkId(name: string, id: number): number {
  if (Number.isSafeInteger(id) && id >= 0) return id;
  throw new OptionError(`${name} must be the id of a session, a whole number, not ${String(id)}.`);
}
