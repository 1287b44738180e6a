import { BusyError } from "@coterie/node-kit";
import { limits } from "../core/limits.ts";
import type { Order } from "../core/machine.ts";
import type { State } from "../core/state.ts";
import type { Observer } from "../node/clients/topics.ts";

/** Clients leave the other sessions to the nodes. */
const sessionsShare = 0.9;
/** All sessions together may have as many requests for locks as this many full sessions. */
const fullSessionsMax = 25;
/** Counting the requests visits all sessions, so it happens only after this many commands. */
const recountEvery = 100;

/** Keeps clients from using up the group's sessions, and the nodes' memory. */
export class ClientQuota implements Observer {
  #sessions = 0;
  #requests = 0;
  #commands = 0;

  applied({ sessions }: State): void {
    this.#sessions = sessions.size;
    if (this.#commands++ % recountEvery !== 0 && !this.#hasTooManyRequests) return;
    this.#requests = 0;
    for (const { requests } of sessions.values()) this.#requests += requests.size;
  }

  get #hasTooManyRequests(): boolean {
    return this.#requests >= fullSessionsMax * limits.manyRequestsMax;
  }

  /** Throws `BusyError`. The client repeats such a command for as long as its caller waits. */
  demand({ type }: Order): void {
    if (type === "open" && this.#sessions >= sessionsShare * limits.sessionsMax)
      throw new BusyError(`The coordination service has ${this.#sessions} sessions.`);
    if (type === "acquire" && this.#hasTooManyRequests)
      throw new BusyError(`The coordination service has ${this.#requests} requests for locks.`);
  }
}
