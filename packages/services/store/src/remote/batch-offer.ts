import { endsWithin, withoutContext } from "@coterie/node-kit";
import type { RemoteLog } from "@coterie/service-kit/internal/remote";
import type { BatchOffer } from "../node/base.ts";
import type { BatchCounts } from "./messages.ts";

type Log = Pick<RemoteLog<never, never, never, never>, "link" | "call" | "prepare">;

/** A client in use asks this often, because it may have moved to a gateway with other limits. */
const askEveryMs = 60_000;
/** How long a client's first writes wait for the answer. They need that round trip for their session anyway. */
const firstWaitMs = 100;
const none: BatchCounts = { writesMax: 0, getsMax: 0 };

/** Learns in the background how many calls the client's gateway takes in one batch. */
export class GatewayOffer implements BatchOffer {
  readonly #log: Log;
  #counts: BatchCounts = none;
  #asksAt: number = Number.NEGATIVE_INFINITY;
  #first: Promise<unknown> | undefined;
  #retryMs = 100;

  constructor(log: Log) {
    this.#log = log;
  }

  get writesMax(): number {
    return this.#current().writesMax;
  }

  get getsMax(): number {
    return this.#current().getsMax;
  }

  get isAwaited(): boolean {
    return this.#first !== undefined;
  }

  async wait(): Promise<void> {
    this.#log.prepare();
    const release = this.#log.link.hold();
    await endsWithin(this.#log.link.clock, this.#first!, { timeoutMs: firstWaitMs });
    release();
    this.#first = undefined;
  }

  #current(): BatchCounts {
    const { link } = this.#log;
    const now = link.clock.now();
    if (now >= this.#asksAt) {
      const asking = withoutContext(() => this.#ask());
      if (this.#asksAt === Number.NEGATIVE_INFINITY) this.#first = asking;
      this.#asksAt = now + askEveryMs;
    }
    return this.#counts;
  }

  async #ask(): Promise<void> {
    try {
      this.#counts = await this.#log.call<BatchCounts>("batchCounts", null, { isBackground: true });
    } catch {
      // The client continues as before. Its own calls report the problem.
      this.#asksAt = this.#log.link.clock.now() + this.#retryMs;
      this.#retryMs = Math.min(4 * this.#retryMs, askEveryMs);
    }
    this.#first = undefined;
  }
}
