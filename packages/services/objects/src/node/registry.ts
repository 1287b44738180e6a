import { type Cancel, errorText, sleep, type Wait } from "@coterie/host";
import { ChangeWaiter } from "@coterie/service-kit";
import { type Lease, StoreLimitError } from "@coterie/store";
import { nodesPrefix } from "../core/keys.ts";
import { decodeMember, encodeMember, type Member, Placement } from "../core/placement.ts";
import type { Parts } from "./parts.ts";
import { fillReserve, withReserve } from "./reserve.ts";

const retryMs = 200;
/** A node that joins waits at most this long for the other nodes to say which objects they hold. */
const admissionMs = 2_000;

/** Keeps this node registered in the store under a lease, and follows the list of all registered nodes. */
export class Registry {
  /** It has this node's own entry as it is now, even if the store does not have it yet. */
  placement: Placement = new Placement(new Map());
  /** The revision of this node's latest registration. */
  revision = 0;
  /** The wall clock when this node started, or when another node last went without leaving. Work may have been lost then. */
  disturbedAt: number;
  readonly #parts: Parts;
  readonly #onChange: () => void;
  readonly #prefix: string;
  readonly #changes: ChangeWaiter;
  readonly #left: AbortController = new AbortController();
  /** The types that any node has had since this node started. */
  readonly #knownTypes: Set<string> = new Set();
  #own: Member;
  /** What the store has of `#own`. */
  #published: Member | undefined;
  #lease: Lease | undefined;
  /** The revision that `placement` shows. */
  #seen = 0;
  /** Defined from this node's registration until the other nodes have seen it. */
  #admission: { readonly revision: number; readonly cancel: Cancel } | undefined;

  constructor(parts: Parts, onChange: () => void) {
    const { host, session, types } = parts;
    this.#parts = parts;
    this.#onChange = onChange;
    this.#prefix = nodesPrefix(parts.options.prefix);
    this.#changes = new ChangeWaiter(host.clock);
    this.disturbedAt = host.clock.wall();
    this.#own = {
      id: host.id,
      session,
      versions: new Map([...types].map(([type, { version }]) => [type, version])),
      workflows: new Set([...types].flatMap(([type, { workflow }]) => (workflow ? [type] : []))),
      isLeaving: false,
      held: new Set(),
      seen: 0,
    };
    parts.stopped.addEventListener("abort", () => this.#end(), { once: true });
  }

  /** Resolves once this node is registered and knows the other nodes. Throws the store's errors. */
  async start(wait: Wait): Promise<void> {
    await this.#register(wait);
    await fillReserve(this.#parts, wait);
    await this.#read(wait);
    void this.#follow();
    void this.#stayRegistered();
  }

  get isLeaving(): boolean {
    return this.#own.isLeaving;
  }

  /** Whether the other nodes count on this node. */
  get isListed(): boolean {
    return !this.#left.signal.aborted && this.#isOwn(this.placement.members.get(this.#own.id));
  }

  /** Whether this node runs the object. */
  owns(type: string, name: string, version: number): boolean {
    const mayRun = !this.#left.signal.aborted && this.#admission === undefined;
    return mayRun && this.#isOwn(this.placement.owner(type, name, version));
  }

  /** Whether this node runs the object, and is not about to hand it over. */
  takes(type: string, name: string, version: number): boolean {
    return this.owns(type, name, version) && (this.#own.held.size === 0 || this.isHome(type, name, version));
  }

  /** Whether the object belongs on this node once no node holds it. */
  isHome(type: string, name: string, version: number): boolean {
    return this.#isOwn(this.placement.home(type, name, version));
  }

  /** Whether any node has had this type since this node started. */
  knows(type: string): boolean {
    return this.#knownTypes.has(type);
  }

  /** Tells all nodes which objects stay on this node. */
  hold(held: ReadonlySet<string>): void {
    this.#change({ held });
  }

  /** Tells all nodes to take this node's objects, except those that it holds. */
  beginLeaving(): void {
    this.#change({ isLeaving: true });
    this.#onChange();
  }

  #isOwn(member: Member | undefined): boolean {
    return member?.session === this.#own.session;
  }

  #change(changes: Partial<Member>): void {
    this.#own = { ...this.#own, ...changes };
    this.#place(this.placement.members);
  }

  #place(stored: ReadonlyMap<string, Member>): void {
    const members = new Map(stored);
    if (this.#isOwn(members.get(this.#own.id))) members.set(this.#own.id, this.#own);
    this.placement = new Placement(members);
    this.#changes.onChange();
  }

  async #register(wait: Wait): Promise<void> {
    const { store, options } = this.#parts;
    if (this.#lease?.lost.aborted !== false)
      this.#lease = await store.lease({ ...wait, ttlMs: options.leaseMs });
    if (this.#left.signal.aborted) return this.leave();
    const own = this.#own;
    const put = { put: this.#prefix + own.id, value: encodeMember(own), lease: this.#lease };
    this.#published = undefined;
    this.revision = (await withReserve(this.#parts, { do: [put] }, wait)).revision;
    this.#published = own;
  }

  async #stayRegistered(): Promise<void> {
    const { host } = this.#parts;
    const { signal } = this.#left;
    let hasWarned = false;
    while (!signal.aborted) {
      const { lost } = this.#lease!;
      const isListed = this.#seen < this.revision || this.isListed;
      if (isListed && !lost.aborted && this.#published === this.#own) {
        await this.#changes.next([signal, lost]);
        continue;
      }
      try {
        await this.#register({ signal, timeoutMs: this.#parts.options.leaseMs });
      } catch (error) {
        if (error instanceof StoreLimitError && !this.isListed && !hasWarned) {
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
    const own = entries.find(({ key }) => key === this.#prefix + this.#own.id);
    this.#show(members, revision, own?.revision ?? 0);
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
          this.#show(members, revision, revision);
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
    for (const type of member?.versions.keys() ?? []) this.#knownTypes.add(type);
  }

  /** If this node is new in the list, it has joined at `ownRevision`. */
  #show(members: ReadonlyMap<string, Member>, revision: number, ownRevision: number): void {
    const before = this.placement.members;
    const isIn = (list: typeof members, { id, session }: Member): boolean =>
      list.get(id)?.session === session;
    const joined = [...members.values()].filter((member) => !isIn(before, member));
    if (joined.some((member) => this.#isOwn(member))) this.#awaitAdmission(ownRevision);
    if (joined.some((member) => !this.#isOwn(member))) this.#own = { ...this.#own, seen: revision };
    if ([...before.values()].some((member) => !member.isLeaving && !isIn(members, member)))
      this.disturbedAt = this.#parts.host.clock.wall();
    const joinedAt = this.#admission?.revision ?? 0;
    if ([...members.values()].every((member) => this.#isOwn(member) || member.seen >= joinedAt))
      this.#admit();
    this.#seen = revision;
    this.#place(members);
    this.#onChange();
  }

  #awaitAdmission(revision: number): void {
    const { host, options } = this.#parts;
    this.#admit();
    const cancel = host.clock.wake(host.clock.now() + Math.min(admissionMs, options.leaseMs), () => {
      this.#admit();
      this.#onChange();
    });
    this.#admission = { revision, cancel };
  }

  #admit(): void {
    this.#admission?.cancel();
    this.#admission = undefined;
  }

  #pause(signal: AbortSignal): Promise<void> {
    return sleep(this.#parts.host.clock, retryMs, signal).catch(() => {});
  }

  #end(): void {
    this.#left.abort();
    this.#admit();
  }

  /** Removes this node from the list. If the store does not respond, the lease expires instead. */
  async leave(): Promise<void> {
    this.#end();
    await this.#lease?.[Symbol.asyncDispose]();
  }
}
