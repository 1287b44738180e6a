import { type Host, Patience } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import { needsLookup } from "./seed-patterns.ts";

/** How many seeds a new member searches, and how many nodes behind a DNS name or a file. */
const searchedMax = 32;

export interface SeedContactsParts {
  readonly host: Host;
  /** The configured seeds. Other addresses come from other nodes. */
  readonly seeds: readonly string[];
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
  readonly isAlone: () => boolean;
  readonly found: (id: NodeId, tookMs: number) => void;
  readonly isMember: (id: NodeId) => boolean;
  /** Called when `hasFoundAll` may have become true. */
  readonly progressed: () => void;
}

/** Finds out which nodes listen at the seeds' addresses. */
export class SeedContacts {
  readonly #parts: SeedContactsParts;
  readonly #contacting: Set<string> = new Set();
  readonly #contactingLonger: Set<string> = new Set();
  readonly #patience: Patience;
  /** Configured seeds that have not been reported as invalid yet. */
  readonly #unreported: Set<string>;
  /** The seeds that `search` still asks. */
  readonly #searching: Set<string> = new Set();
  /** The nodes that `search` has found. */
  readonly #met: Set<NodeId> = new Set();
  /** The configured seeds at which the last attempt has found only this node. */
  readonly #ownSeeds: Set<string> = new Set();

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

  /** Asks these seeds once, and syncs with the nodes that are no members yet. */
  search(seeds: readonly string[]): void {
    const { host } = this.#parts;
    const first = seeds.length > searchedMax ? host.random.fork("seeds").between(0, seeds.length - 1) : 0;
    for (const seed of [...seeds.slice(first), ...seeds.slice(0, first)].slice(0, searchedMax))
      void this.#searchAt(seed);
  }

  /** Whether the last attempt at each of these seeds has found only this node. */
  leadOnlyHere(seeds: readonly string[]): boolean {
    return seeds.length > 0 && seeds.every((seed) => this.#ownSeeds.has(seed));
  }

  /** Whether the search is over, and all nodes that it has found are members. */
  get hasFoundAll(): boolean {
    return this.#searching.size === 0 && [...this.#met].every(this.#parts.isMember);
  }

  async #searchAt(seed: string): Promise<void> {
    const { timeoutMs, isMember, found, progressed } = this.#parts;
    const ids = new Set<NodeId>();
    const meet = (id: NodeId, tookMs: number): void => {
      ids.add(id);
      this.#met.add(id);
      if (!isMember(id)) found(id, tookMs);
    };
    this.#searching.add(seed);
    // A DNS name or a file yields its nodes in turns.
    const attempts = needsLookup(seed) ? searchedMax : 1;
    for (let i = 0; i < attempts && ids.size === i; i++)
      await this.#expires(seed, timeoutMs, new Set(), meet);
    this.#searching.delete(seed);
    progressed();
  }

  /** Makes an attempt, unless one is `running`. Resolves with whether it ran out of time. */
  async #expires(
    address: string,
    timeoutMs: number,
    running: Set<string>,
    found: SeedContactsParts["found"] = this.#parts.found,
  ): Promise<boolean> {
    if (running.has(address)) return false;
    running.add(address);
    const { host, signal } = this.#parts;
    const startedAt = host.clock.now();
    try {
      const id = await host.transport.discover(address, { signal, timeoutMs });
      if (id === host.id && this.#parts.seeds.includes(address)) this.#ownSeeds.add(address);
      if (signal.aborted || id === host.id) return false;
      this.#ownSeeds.delete(address);
      host.transport.connect(id, address, { isDiscovered: true });
      found(id, host.clock.now() - startedAt);
      return false;
    } catch (error) {
      this.#ownSeeds.delete(address);
      const { code, message } = error as Error & { readonly code?: unknown };
      if (code === "ERR_INVALID_ADDRESS" && this.#unreported.delete(address))
        host.warn(`A seed's address is invalid: ${message}.`);
      // Timers may fire a little early.
      return !signal.aborted && host.clock.now() - startedAt >= 0.9 * timeoutMs;
    } finally {
      running.delete(address);
    }
  }
}
