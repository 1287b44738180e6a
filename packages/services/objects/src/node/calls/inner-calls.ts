import type { Clock } from "@coterie/host";
import { endsWithin } from "@coterie/node-kit";
import type { Request } from "../../core/calls/messages.ts";
import { fingerprint } from "../../core/fingerprint.ts";
import type { Origin } from "./caller.ts";

/** A call must begin within this share of the time that its method has left. The method then still gets the result. */
const startShare = 0.9;
/** How long a method that has failed waits for the outcomes of the calls that it withdraws. */
const withdrawMs = 1_000;

interface OpenCall {
  readonly withdraw: () => void;
  /** Resolves when the call has ended. */
  readonly ended: Promise<void>;
}

/** The calls that one run of a method makes to other objects. */
export class InnerCalls implements Origin {
  readonly chain: readonly string[];
  /** The calls that have returned a result. */
  returned = 0;
  hasSucceeded = false;
  readonly #clock: Clock;
  readonly #request: Request | undefined;
  readonly #deadline: number;
  readonly #counts: Map<string, number> = new Map();
  readonly #open: Set<OpenCall> = new Set();
  #hasUnknown = false;

  constructor(clock: Clock, object: string, request: Request | undefined, deadline: number) {
    this.chain = [...(request?.chain ?? []), object];
    this.#clock = clock;
    this.#request = request;
    this.#deadline = deadline;
  }

  get areOpen(): boolean {
    return this.#open.size > 0;
  }

  /** Whether a call may still take effect. */
  get mayCommit(): boolean {
    return this.#hasUnknown || this.areOpen;
  }

  get startBy(): number {
    const now = this.#clock.now();
    return now + (this.#deadline - now) * startShare;
  }

  idOf(call: string): string | undefined {
    if (this.#request === undefined) return undefined;
    const hash = fingerprint(call);
    const count = (this.#counts.get(hash) ?? 0) + 1;
    this.#counts.set(hash, count);
    // A method that changes only other objects runs again when its caller repeats an id.
    const { id, session, number } = this.#request;
    const outer = id === undefined ? `${session}.${number}` : fingerprint(`${this.chain.at(-1)}\0${id}`);
    return `${outer}.${hash}.${count}`;
  }

  onCall(result: Promise<unknown>, withdraw: () => void): void {
    const settle = async (): Promise<void> => {
      try {
        await result;
        this.returned++;
      } catch (error) {
        if ((error as { mayCommit?: boolean } | undefined)?.mayCommit !== false) this.#hasUnknown = true;
      }
      this.#open.delete(call);
    };
    const call = { withdraw, ended: settle() };
    this.#open.add(call);
  }

  /** Ends the open calls without effect, as far as that is still possible. */
  async withdraw(stopped: AbortSignal): Promise<void> {
    const open = [...this.#open];
    for (const { withdraw } of open) withdraw();
    const ended = Promise.all(open.map(({ ended }) => ended));
    await endsWithin(this.#clock, ended, { signal: stopped, timeoutMs: withdrawMs });
  }
}
