import { errorText, type Host, type Random } from "@coterie/node-kit";
import { OptionError } from "@coterie/options";
import type { Clock, Wait } from "@coterie/ports";
import { Problem, unavailable } from "./problem.ts";

/** Grants each lock to one holder at a time in the whole cluster, as @coterie/coordination does. */
export interface Locks {
  withLock<Result>(
    name: string,
    work: (held: { readonly token: number; readonly signal: AbortSignal }) => Result | Promise<Result>,
    options?: Wait & { readonly delayMs?: number | undefined },
  ): Promise<Result>;
}

/** The response to a client that holds a lock. */
export interface LockAnswer {
  /** The id with which the client renews and releases the lock. */
  readonly holding: string;
  /** The fencing token. */
  readonly token: number;
  readonly silenceMs: number;
}

/** A lock is released when its client sends nothing for this long. */
const silenceMs = 10_000;
const nameLengthMax = 512;
const heldMax = 1_000;

interface Holding {
  readonly name: string;
  readonly token: number;
  /** Whether the node is stopping, or has lost its own lease. The client can then no longer renew the lock. */
  isEnding: boolean;
  /** Resolves once the lock is free. */
  freed(): Promise<unknown>;
  /** Restarts the `silenceMs` timer, because the client has sent a request. */
  renew(): void;
  end(): void;
}

function checkName(name: string): void {
  if (name !== "" && name.length <= nameLengthMax) return;
  throw new Problem(
    400,
    "MALFORMED_LOCK",
    `A lock's name has 1 to ${nameLengthMax} characters: /locks/NAME.`,
  );
}

function lockLost(name: string): Problem {
  return new Problem(
    410,
    "LOCK_LOST",
    `This node no longer holds ${name} for you, and another client may hold it now: stop, and acquire it again.`,
  );
}

/**
 * The locks that a node holds for its HTTP clients. A client relies on its lock for `silenceMs` after each renewal, and the
 * node cannot interrupt it. So only the client can release the lock earlier. All calls throw `Problem`.
 */
export class HeldLocks {
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #held: Map<string, Holding> = new Map();

  constructor({ clock, random }: Pick<Host, "clock" | "random">) {
    this.#random = random;
    this.#clock = clock;
  }

  /** Waits for a lock. `signal` only ends the wait. */
  async acquire(locks: Locks, name: string, timeoutMs: number, signal: AbortSignal): Promise<LockAnswer> {
    checkName(name);
    if (this.#held.size >= heldMax) throw unavailable(`This node holds ${heldMax} locks already.`);
    // Some servers also abort a request's signal after the response, which must not release the lock.
    const waiting = new AbortController();
    const abort = (): void => waiting.abort(signal.reason);
    signal.addEventListener("abort", abort);
    try {
      signal.throwIfAborted();
      return await this.#hold(locks, name, timeoutMs, waiting.signal);
    } catch (error) {
      const { code, holder } = (error ?? {}) as { readonly code?: string; readonly holder?: string };
      if ((code === "COORDINATION_LOCK_BUSY" || code === "COORDINATION_LOCK_TIMEOUT") && holder !== undefined)
        throw new Problem(409, "LOCK_HELD", `Another client holds ${name}, through ${holder}. Try again.`);
      if (error instanceof OptionError) throw new Problem(400, "MALFORMED_LOCK", error.message);
      throw unavailable(errorText(error));
    } finally {
      signal.removeEventListener("abort", abort);
    }
  }

  #hold(locks: Locks, name: string, timeoutMs: number, signal: AbortSignal): Promise<LockAnswer> {
    return new Promise((resolve, reject) => {
      const holding = Array.from({ length: 4 }, () => this.#random.uint32().toString(36)).join("-");
      const done = locks.withLock(
        name,
        async ({ token, signal: over }) => {
          const { promise, resolve: end } = Promise.withResolvers<void>();
          let cancel = (): void => {};
          const renew = (): void => {
            cancel();
            cancel = this.#clock.wake(this.#clock.now() + silenceMs, end);
          };
          renew();
          const held: Holding = { name, token, isEnding: false, freed: () => done, renew, end };
          over.addEventListener("abort", () => (held.isEnding = true), { once: true });
          this.#held.set(holding, held);
          resolve({ holding, token, silenceMs });
          await promise;
          cancel();
          this.#held.delete(holding);
        },
        // The node's lease may expire just after the client has renewed the lock.
        { timeoutMs, signal, delayMs: silenceMs },
      );
      done.catch(reject);
    });
  }

  renew(name: string, holding: string): LockAnswer {
    const { token, isEnding, renew } = this.#find(name, holding);
    if (isEnding) throw lockLost(name);
    renew();
    return { holding, token, silenceMs };
  }

  async release(name: string, holding: string | undefined): Promise<void> {
    const { isEnding, end, freed } = this.#find(name, holding);
    end();
    if (isEnding) throw lockLost(name);
    await freed();
  }

  /** Refuses further renewals. Resolves once each client has released its lock, or its `silenceMs` has passed. */
  async releaseAll(): Promise<void> {
    for (const held of this.#held.values()) held.isEnding = true;
    await Promise.allSettled(Array.from(this.#held.values(), ({ freed }) => freed()));
  }

  #find(name: string, id: string | undefined): Holding {
    checkName(name);
    const holding = this.#held.get(id ?? "");
    if (holding?.name === name) return holding;
    throw lockLost(name);
  }
}
