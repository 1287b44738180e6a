import { type Host, type NodeId, Patience } from "@coterie/host";

export interface SeedContactsParts {
  readonly host: Host;
  /** The configured seeds. Other addresses come from other nodes. */
  readonly seeds: readonly string[];
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
  readonly isAlone: () => boolean;
  readonly found: (id: NodeId, tookMs: number) => void;
}

/** Finds out which nodes listen at the seeds' addresses. */
export class SeedContacts {
  readonly #parts: SeedContactsParts;
  readonly #contacting: Set<string> = new Set();
  readonly #contactingLonger: Set<string> = new Set();
  readonly #patience: Patience;
  /** Configured seeds that have not been reported as invalid yet. */
  readonly #unreported: Set<string>;

  constructor(parts: SeedContactsParts) {
    this.#parts = parts;
    this.#patience = new Patience(2 * parts.timeoutMs, 8 * parts.timeoutMs);
    this.#unreported = new Set(parts.seeds);
  }

  /** Looks for a node at an address. If there is none, the core tries again later. */
  async contact(address: string): Promise<void> {
    const { timeoutMs, isAlone } = this.#parts;
    if (!(await this.#expires(address, timeoutMs, this.#contacting)) || !isAlone()) return;
    // The seed may be far away. Short attempts continue beside the longer one, because each looks up the seed's name again.
    const { ms } = this.#patience;
    if (await this.#expires(address, ms, this.#contactingLonger)) this.#patience.expired(ms);
  }

  /** Makes an attempt, unless one is `running`. Resolves with whether it ran out of time. */
  async #expires(address: string, timeoutMs: number, running: Set<string>): Promise<boolean> {
    if (running.has(address)) return false;
    running.add(address);
    const { host, signal, found } = this.#parts;
    const startedAt = host.clock.now();
    try {
      const id = await host.transport.discover(address, { signal, timeoutMs });
      if (signal.aborted || id === host.id) return false;
      host.transport.connect(id, address);
      found(id, host.clock.now() - startedAt);
      return false;
    } catch (error) {
      const { code, message } = error as Error & { readonly code?: unknown };
      if (code === "ERR_INVALID_ADDRESS" && this.#unreported.delete(address))
        host.warn?.(`A seed's address is invalid: ${message}.`);
      // Timers may fire a little early.
      return !signal.aborted && host.clock.now() - startedAt >= 0.9 * timeoutMs;
    } finally {
      running.delete(address);
    }
  }
}
