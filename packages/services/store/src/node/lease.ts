import { withoutContext } from "@coterie/node-kit";
import type { Cancel, Clock, Wait } from "@coterie/ports";
import { LeaseDeadline } from "@coterie/service-kit/internal";
import type { Command } from "../core/commands.ts";
import { LeaseLostError } from "../errors.ts";
import type { Lease } from "../store.ts";

export interface LeaseParts {
  readonly clock: Clock;
  readonly id: number;
  readonly ttlMs: number;
  readonly askedAt: number;
  /** Throws `LeaseLostError` when the lease has ended. */
  readonly propose: (command: Command, wait?: Wait) => Promise<unknown>;
  /** Called once, when the renewals end. */
  readonly released: () => void;
  readonly closed: (lease: LeaseKeeper) => void;
}

/** Renews a lease three times within its TTL. Aborts `lost` if no renewal succeeds in time. */
export class LeaseKeeper implements Lease {
  readonly id: number;
  readonly #parts: LeaseParts;
  readonly #lost: AbortController = new AbortController();
  readonly #deadline: LeaseDeadline;
  #isClosed = false;
  #revoked: Promise<unknown> | undefined;
  #renews = true;
  #cancelRenewal: Cancel = () => {};
  #cancelLoss: Cancel = () => {};

  constructor(parts: LeaseParts) {
    const { id, clock, ttlMs, askedAt } = parts;
    this.id = id;
    this.#parts = parts;
    this.#deadline = new LeaseDeadline(clock, ttlMs, () => this.#lose());
    this.#deadline.extend(askedAt);
    this.#renewIn(ttlMs / 3);
  }

  get lost(): AbortSignal {
    return this.#lost.signal;
  }

  #renewIn(ms: number): void {
    const { clock } = this.#parts;
    this.#cancelRenewal();
    if (this.#renews) this.#cancelRenewal = clock.wake(clock.now() + ms, () => void this.#renew());
  }

  async #renew(): Promise<void> {
    const { clock, ttlMs, propose } = this.#parts;
    const askedAt = clock.now();
    // A slow renewal may still succeed, so the next one starts beside it.
    this.#renewIn(ttlMs / 3);
    try {
      await propose({ type: "renew", lease: this.id }, { timeoutMs: ttlMs });
    } catch (error) {
      if (error instanceof LeaseLostError) return this.#lose();
      return this.#renewIn(ttlMs / 20);
    }
    if (this.#isClosed) return;
    this.#deadline.extend(askedAt);
    // A process that was suspended may get the response too late.
    if (!this.#deadline.isAlive) this.#lose();
  }

  #lose(): void {
    if (this.#isClosed) return;
    this.stop();
    this.#abort();
  }

  #abort(): void {
    withoutContext(() => this.#lost.abort(new LeaseLostError(this.id)));
  }

  /** Stops renewing the lease. `lost` aborts before it expires. */
  letExpire(): void {
    if (this.#renews) this.#parts.released();
    this.#renews = false;
    this.#cancelRenewal();
  }

  /** Must be called when the store closes. A timer of `background` still aborts `lost` at the deadline. */
  onStoreClosed(background: Clock): void {
    this.stop();
    const leftMs = this.#deadline.until - this.#parts.clock.now();
    this.#cancelLoss = background.wake(background.now() + leftMs, () => this.#abort());
  }

  /** Stops renewing and watching the lease, which then expires. */
  stop(): void {
    this.#isClosed = true;
    this.letExpire();
    this.#deadline.close();
    this.#parts.closed(this);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#cancelLoss();
    if (!this.#isClosed) {
      this.stop();
      // If this command fails, the lease expires after its TTL.
      this.#revoked = this.#parts.propose({ type: "revoke", lease: this.id }).catch(() => {});
    }
    await this.#revoked;
  }
}
