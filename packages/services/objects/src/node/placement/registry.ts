import { errorText, sleep, withoutContext } from "@coterie/node-kit";
import type { Cancel, Wait } from "@coterie/ports";
import { ChangeWaiter } from "@coterie/service-kit/internal";
import { type Lease, LeaseLostError, StoreLimitError } from "@coterie/store";
import { isClient } from "../../core/addresses.ts";
import { listedMethodsMax, methodLengthMax } from "../../core/limits.ts";
import { decodeMember, type Member, Placement } from "../../core/placement.ts";
import { restMs } from "../../options.ts";
import type { Parts } from "../parts.ts";
import { Pause } from "../pause.ts";
import type { Listing } from "../wiring.ts";
import { checkCrashes } from "./crash-checks.ts";

const retryMs = 200;
const firstLeasesMax = 3;
/** A node that joins waits at most this long for the other nodes to say which objects they hold. */
const admissionMs = 2_000;
/** With more members than this, a client is not confirmed, because every member would hear of every confirmation. */
const confirmingMax = 16;

const listed = (methods: Iterable<string>): string[] =>
  [...methods].filter(({ length }) => length <= methodLengthMax).slice(0, listedMethodsMax);

/** What the objects in a process ask the registry. */
export interface Ownership
  extends Pick<
    Registry,
    "isLeaving" | "isListed" | "owns" | "takes" | "isHome" | "hold" | "onMissingMethod"
  > {
  readonly placement: Pick<Placement, "members" | "isWorkflow" | "newest">;
  /** Missing in a process that runs no objects. */
  readonly pause?: Pause;
}

/**
 * Keeps this node registered in the store under a lease, and follows the list of all registered nodes. A process that runs no
 * objects does not register, and follows the list only while it makes calls.
 */
export class Registry {
  /** It has this node's own entry as it is now, even if the store does not have it yet. */
  placement: Placement = new Placement(new Map());
  /** Whether the list is not followed at the moment, so that `placement` may be out of date. */
  isStale = false;
  /** The wall clock when this node started, or when another node last went without leaving. Work may have been lost then. */
  disturbedAt: number;
  /** The sessions that the latest change of the list has removed while they were doubted. */
  crashed: readonly string[] = [];
  readonly pause: Pause = new Pause();
  readonly #parts: Parts;
  readonly #onChange: () => void;
  readonly #changes: ChangeWaiter;
  readonly #left: AbortController = new AbortController();
  /** The types that any node has had since this node started. */
  readonly #knownTypes: Set<string> = new Set();
  /** For each yielded type, the method that this node lacks. */
  readonly #missing: Map<string, string> = new Map();
  #own: Member;
  /** The revision of this node's latest registration. */
  #registered = 0;
  /** The revision at which another node last doubted this one. */
  #doubted = 0;
  /** In a process that runs no objects: ends the following of the list. */
  #following: AbortController | undefined;
  #users = 0;
  #usedAt = 0;
  /** What the store has of `#own`. */
  #published: Member | undefined;
  #lease: Lease | undefined;
  /** The revision that `placement` shows. */
  #seen = 0;
  /** Defined from this node's registration until the other nodes have seen it. */
  #admission: { readonly revision: number; readonly cancel: Cancel } | undefined;

  constructor(parts: Parts, onChange: () => void) {
    const { host, session, types, wiring } = parts;
    this.#parts = parts;
    this.#onChange = onChange;
    this.#changes = new ChangeWaiter(host.clock);
    this.disturbedAt = host.clock.wall();
    this.#own = {
      id: wiring.address,
      session,
      versions: new Map([...types].map(([type, { version }]) => [type, version])),
      workflows: new Set([...types].flatMap(([type, { workflow }]) => (workflow ? [type] : []))),
      methods: new Map(
        [...types].flatMap(([type, { workflow, methods }]) =>
          workflow ? [] : [[type, listed(methods.keys())]],
        ),
      ),
      isLeaving: false,
      held: new Set(),
      seen: 0,
    };
    parts.stopped.addEventListener("abort", () => this.#end(), { once: true });
  }

  /** Resolves once this node is registered and knows the other nodes. Throws the store's errors. */
  async start(wait: Wait): Promise<void> {
    if (!this.#parts.options.runs) {
      await this.#read(wait);
      this.isStale = true;
      return;
    }
    await this.pause.start(this.#parts, wait);
    await this.#registerFirst(wait);
    await this.#read(wait);
    void this.#follow(this.#parts.stopped, true);
    void this.#stayRegistered();
    if (!isClient(this.#own.id))
      checkCrashes(this.#parts, (id) => this.placement.members.get(id), this.#left.signal);
  }

  /** A revision that the store has reached. */
  get revision(): number {
    return Math.max(this.#registered, this.#parts.wiring.revision);
  }

  /** Follows the list in a process that runs no objects, until some time after the result is called. */
  use(): Cancel {
    this.#users++;
    if (this.#following === undefined) {
      this.#following = new AbortController();
      const { signal } = this.#following;
      withoutContext(() => void Promise.all([this.#follow(signal, false), this.#restWhenIdle(signal)]));
    }
    return () => {
      this.#users--;
      this.#usedAt = this.#parts.host.clock.now();
    };
  }

  async #restWhenIdle(signal: AbortSignal): Promise<void> {
    const { clock } = this.#parts.host;
    while (!signal.aborted && (this.#users > 0 || clock.now() < this.#usedAt + restMs))
      await sleep(clock, restMs, signal).catch(() => {});
    this.#following?.abort();
    this.#following = undefined;
    this.isStale = true;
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

  /** During a deployment, leaves a type to the other nodes for as long as one of them has the method. */
  onMissingMethod(type: string, method: string): void {
    if (this.#missing.has(type) || !this.#isServed(type, method)) return;
    this.#missing.set(type, method);
    this.#change({ yielded: new Set(this.#missing.keys()) });
    this.#onChange();
  }

  #isServed(type: string, method: string): boolean {
    return this.placement.serves(type, this.#own.versions.get(type)!, method);
  }

  #reviewYielded(): void {
    const { size } = this.#missing;
    for (const [type, method] of this.#missing) if (!this.#isServed(type, method)) this.#missing.delete(type);
    if (this.#missing.size < size) this.#change({ yielded: new Set(this.#missing.keys()) });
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
    const { store, options, wiring } = this.#parts;
    if (this.#lease?.lost.aborted !== false)
      this.#lease = await store.lease({ ...wait, ttlMs: options.leaseMs });
    if (this.#left.signal.aborted) return this.leave();
    const own = this.#own;
    this.#published = undefined;
    this.#registered = await wiring.roster.register(own, this.#lease.id, wait);
    this.#published = own;
  }

  /** A process that is busy with its start may lose its lease before it has used it. */
  async #registerFirst(wait: Wait): Promise<void> {
    for (let leases = 1; ; leases++) {
      try {
        return await this.#register(wait);
      } catch (error) {
        if (!(error instanceof LeaseLostError) || leases === firstLeasesMax) throw error;
        this.#lease = undefined;
      }
    }
  }

  async #stayRegistered(): Promise<void> {
    const { host } = this.#parts;
    const { signal } = this.#left;
    let hasWarned = false;
    while (!signal.aborted) {
      const { lost } = this.#lease!;
      const isListed = this.#seen < this.#registered || this.isListed;
      const isCurrent = this.#published === this.#own && this.#doubted <= this.#registered;
      if (isListed && !lost.aborted && isCurrent) {
        await this.#changes.next([signal, lost]);
        continue;
      }
      try {
        await this.#register({ signal, timeoutMs: this.#parts.options.leaseMs });
      } catch (error) {
        if (error instanceof StoreLimitError && !this.isListed && !hasWarned) {
          hasWarned = true;
          host.warn(`This node runs no objects until it can register again: ${errorText(error)}`);
        }
        await this.#pause(signal);
      }
    }
  }

  async #read(wait: Wait): Promise<void> {
    const listing = await this.#parts.wiring.roster.read(this.#seen, wait);
    wait.signal?.throwIfAborted();
    this.isStale = false;
    this.#apply(listing);
  }

  async #follow(signal: AbortSignal, isRead: boolean): Promise<void> {
    const { roster } = this.#parts.wiring;
    for (let isCurrent = isRead; !signal.aborted; isCurrent = false) {
      try {
        if (!isCurrent) await this.#read({ signal });
        for await (const listing of roster.follow(this.#seen, signal)) this.#apply(listing);
      } catch {
        await this.#pause(signal);
      }
    }
  }

  #apply({ isWhole, revision, entries }: Listing): void {
    const members = new Map(isWhole ? [] : this.placement.members);
    for (const { id, value, revision: written } of entries) {
      const member = decodeMember(id, value);
      if (member?.isDoubted && this.#isOwn(member)) this.#doubted = written;
      if (member) members.set(id, member);
      else members.delete(id);
      for (const type of member?.versions.keys() ?? []) this.#knownTypes.add(type);
    }
    this.#show(members, revision, entries.find(({ id }) => id === this.#own.id)?.revision ?? 0);
  }

  /** If this node is new in the list, it has joined at `ownRevision`. */
  #show(members: ReadonlyMap<string, Member>, revision: number, ownRevision: number): void {
    const before = this.placement.members;
    const isIn = (list: typeof members, { id, session }: Member): boolean =>
      list.get(id)?.session === session;
    const joined = [...members.values()].filter((member) => !isIn(before, member));
    if (joined.some((member) => this.#isOwn(member))) this.#awaitAdmission(ownRevision);
    const isConfirmed = (member: Member): boolean =>
      members.size <= confirmingMax || !(isClient(member.id) || isClient(this.#own.id));
    if (joined.some((member) => !this.#isOwn(member) && isConfirmed(member)))
      this.#own = { ...this.#own, seen: revision };
    const gone = [...before.values()].filter((member) => !isIn(members, member));
    if (gone.some(({ isLeaving }) => !isLeaving)) this.disturbedAt = this.#parts.host.clock.wall();
    this.crashed = gone.filter(({ isDoubted }) => isDoubted).map(({ session }) => session);
    const joinedAt = this.#admission?.revision ?? 0;
    if ([...members.values()].every((member) => this.#isOwn(member) || member.seen >= joinedAt))
      this.#admit();
    this.#seen = revision;
    this.#place(members);
    this.#reviewYielded();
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
    if (this.#parts.stopped.aborted) this.#following?.abort();
    this.#admit();
  }

  /** Removes this node from the list. If the store does not respond, the lease expires instead. */
  async leave(): Promise<void> {
    this.#end();
    await this.#lease?.[Symbol.asyncDispose]();
  }
}
