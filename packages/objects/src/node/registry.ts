import { errorText, type Wait } from "@coterie/host";
import { ChangeWaiter } from "@coterie/service-kit";
import { type Lease, StoreLimitError } from "@coterie/store";
import { nodesPrefix } from "../core/keys.ts";
import { decodeMember, encodeMember, type Member, Placement } from "../core/placement.ts";
import type { Parts } from "./parts.ts";
import { fillReserve, withReserve } from "./reserve.ts";

const retryMs = 200;

/** Keeps this node registered in the store under a lease, and follows the list of all registered nodes. */
export class Registry {
  placement: Placement = new Placement(new Map());
  /** The revision of this node's latest registration. */
  revision = 0;
  readonly #parts: Parts;
  readonly #onChange: () => void;
  readonly #prefix: string;
  readonly #changes: ChangeWaiter;
  readonly #leaving: AbortController = new AbortController();
  #lease: Lease | undefined;
  /** The revision that `placement` shows. */
  #seen = 0;

  constructor(parts: Parts, onChange: () => void) {
    this.#parts = parts;
    this.#onChange = onChange;
    this.#prefix = nodesPrefix(parts.options.prefix);
    this.#changes = new ChangeWaiter(parts.host.clock);
    parts.stopped.addEventListener("abort", () => this.#leaving.abort(), { once: true });
  }

  /** Resolves once this node is registered and knows the other nodes. Throws the store's errors. */
  async start(wait: Wait): Promise<void> {
    await this.#register(wait);
    await fillReserve(this.#parts, wait);
    await this.#read(wait);
    void this.#follow();
    void this.#stayRegistered();
  }

  /** Whether this node runs the object. */
  owns(type: string, name: string, version: number): boolean {
    return (
      !this.#leaving.signal.aborted &&
      this.placement.owner(type, name, version)?.session === this.#parts.session
    );
  }

  async #register(wait: Wait): Promise<void> {
    const { host, store, options, session, types } = this.#parts;
    if (this.#lease?.lost.aborted !== false)
      this.#lease = await store.lease({ ...wait, ttlMs: options.leaseMs });
    if (this.#leaving.signal.aborted) return this.leave();
    const versions = new Map([...types].map(([type, { version }]) => [type, version]));
    const value = encodeMember({ id: host.id, session, versions });
    const put = { put: this.#prefix + host.id, value, lease: this.#lease };
    this.revision = (await withReserve(this.#parts, { do: [put] }, wait)).revision;
  }

  async #stayRegistered(): Promise<void> {
    const { host, session } = this.#parts;
    const { signal } = this.#leaving;
    let hasWarned = false;
    while (!signal.aborted) {
      const { lost } = this.#lease!;
      const isListed = this.#seen < this.revision || this.placement.members.get(host.id)?.session === session;
      if (isListed && !lost.aborted) {
        await this.#changes.next([signal, lost]);
        continue;
      }
      try {
        await this.#register({ signal, timeoutMs: this.#parts.options.leaseMs });
      } catch (error) {
        if (error instanceof StoreLimitError && !hasWarned) {
          hasWarned = true;
          host.warn?.(`This node runs no objects until it can register again: ${errorText(error)}`);
        }
        await this.#pause(signal);
      }
    }
  }

  async #read(wait: Wait): Promise<void> {
    const { entries, revision } = await this.#parts.store.range({ prefix: this.#prefix }, wait);
    const members = new Map<string, Member>();
    for (const { key, value } of entries) this.#set(members, key, value);
    this.#show(members, revision);
  }

  async #follow(): Promise<void> {
    const { store, stopped: signal } = this.#parts;
    for (let isCurrent = true; !signal.aborted; isCurrent = false) {
      try {
        if (!isCurrent) await this.#read({ signal });
        for await (const { key, entry, revision } of store.watch(
          { prefix: this.#prefix },
          { from: this.#seen + 1, signal },
        )) {
          const members = new Map(this.placement.members);
          this.#set(members, key, entry?.value ?? "");
          this.#show(members, revision);
        }
      } catch {
        await this.#pause(signal);
      }
    }
  }

  #set(members: Map<string, Member>, key: string, value: string): void {
    const id = key.slice(this.#prefix.length);
    const member = decodeMember(id, value);
    if (member) members.set(id, member);
    else members.delete(id);
  }

  #show(members: ReadonlyMap<string, Member>, revision: number): void {
    this.placement = new Placement(members);
    this.#seen = revision;
    this.#changes.onChange();
    this.#onChange();
  }

  #pause(signal: AbortSignal): Promise<void> {
    return this.#changes.next([signal], this.#parts.host.clock.now() + retryMs);
  }

  /** Removes this node from the list. If the store does not respond, the lease expires instead. */
  async leave(): Promise<void> {
    this.#leaving.abort();
    await this.#lease?.[Symbol.asyncDispose]();
  }
}
