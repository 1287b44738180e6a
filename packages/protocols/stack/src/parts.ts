import { errorText, fieldsOfError, within } from "@coterie/node-kit";
import { OptionError } from "@coterie/options";
import type { NodeId, Wait } from "@coterie/ports";
import { MembershipError } from "./errors.ts";
import type { Founders, Founding } from "./groups/founding.ts";
import type { OldData } from "./groups/old-data.ts";
import type { Group } from "./groups/open-groups.ts";
import type { Link } from "./link.ts";
import type { Roster, StoredRoster } from "./roster/roster.ts";
import { chooseShardsOptions, type ShardsOptions } from "./shards/options.ts";
import { ShardSet, type Shards } from "./shards/shard-set.ts";
import { SharedLogs } from "./shards/shared-logs.ts";

/**
 * What the function of a part gets from the stack. The function must not wait for other nodes or for its own group, because a new
 * node gets its votes only after its parts have opened. Wait in `onJoin` instead.
 */
export interface Part {
  readonly roster: Roster;
  /** Aborts when the stack begins to close, or when the function throws. */
  readonly signal: AbortSignal;
  /** The roster's peers, without those whose release lacks this part. You can pass this function on. */
  readonly peers: () => NodeId[];
  /**
   * Opens a group whose voters follow the roster, and closes it with the stack. `open` must pass `voters` to the protocol. In a
   * running cluster, a new group waits here until all nodes run it. Throws `OptionError` if the stack has this name already or the
   * part's function has returned, and the reason of `signal`.
   */
  group<Opened extends Group>(
    name: string,
    open: (voters: readonly NodeId[]) => Promise<Opened>,
  ): Promise<Opened>;
  /**
   * Opens a service whose replicas the stack places on the nodes, and moves as nodes come and go. Any node can call any shard. It
   * waits here until all nodes run it. Throws like `group`, and `OptionError` if the service has begun with another `count`.
   */
  shards<Command, Result, Query, Answer, Event>(
    name: string,
    options: ShardsOptions<Command, Result, Query, Answer, Event>,
  ): Promise<Shards<Command, Result, Query, Answer, Event>>;
  /** Like `group`, for a protocol whose members never change, such as a synod. */
  founders(name: string): Promise<Founders>;
  /**
   * `catchUp` runs in each `join`. If the part opens too late for that, it is repeated until it succeeds, and only then can
   * the part be read. `sources` are the members that answer, have their data, and run this part.
   */
  onJoin(catchUp: (sources: readonly NodeId[], wait: Wait) => Promise<unknown>): void;
  /** `fetch` runs before this node removes another one that answers and runs this part. */
  onRemove(fetch: (id: NodeId, wait: Wait) => Promise<unknown>): void;
}

export interface PartsContext {
  readonly link: Link;
  readonly roster: StoredRoster;
  readonly founding: Founding;
  readonly oldData: OldData;
  readonly runsPart: (peer: NodeId, part: string) => boolean | undefined;
  readonly opened: (name: string, group: Group) => void;
  /** Runs the `onJoin` of a part that has opened too late for `join`. Rejects only when the node stops. */
  readonly catchUp: (part: OpeningPart) => Promise<void>;
  /** Called when a part has failed, with the groups that it has asked for. */
  readonly failed: (groups: readonly string[]) => void;
  /** Called when a part begins to wait for a group. */
  readonly waits: (group: string) => void;
}

export type Hook = Parameters<Part["onJoin"]>[0];

/** One part, from the call of its function to its disposal. */
export interface OpeningPart {
  readonly name: string;
  /** Set once the function has returned. It can then open no more groups. */
  hasReturned?: boolean;
  /** Set once its groups are open too. */
  opened?: { readonly value: unknown };
  /** Set if the function has thrown while the stack was not closing. */
  failed?: { readonly error: unknown };
  hasEnded: boolean;
  /** Set while the part has opened too late for `join`, and its `onJoin` has not succeeded. */
  isBehind?: boolean;
  /** Set if that `onJoin` has failed because it has read a withheld part. `stack.parts` then gives the part out. */
  isNeededByHook?: boolean;
  /** The calls of `group` and `founders` that have not ended, by their names. */
  readonly calls: Map<string, Promise<unknown>>;
  readonly stopping: AbortController;
  /** The names that the part has passed to `group` and `founders`. */
  readonly names: string[];
  /** The groups that the stack must close. Undefined once it has begun to close them. */
  groups: (Group | ShardSet)[] | undefined;
  /** The groups whose founders the function waits for. */
  readonly awaited: Set<string>;
  readonly onJoin: Hook[];
  readonly onRemove: Parameters<Part["onRemove"]>[0][];
}

/** How long a join or a removal waits for a part that is opening, unless its caller says otherwise. */
const openMs = 30_000;

async function dispose(value: unknown): Promise<void> {
  const handle = value as Partial<AsyncDisposable & Disposable> | null | undefined;
  await (handle?.[Symbol.asyncDispose] ?? handle?.[Symbol.dispose])?.call(handle);
}

/** Disposes of the values in reverse order, each once. Throws the first error at the end. */
async function disposeAll(values: readonly unknown[]): Promise<void> {
  const failures: unknown[] = [];
  for (const value of new Set(values.toReversed()))
    await dispose(value).catch((error: unknown) => failures.push(error));
  if (failures.length > 0) throw failures[0];
}

function takeGroups(part: OpeningPart): (Group | ShardSet)[] {
  const { groups = [] } = part;
  part.groups = undefined;
  return groups;
}

function otherCount(name: string, count: number | undefined): Error {
  const call = count === undefined ? "part.group" : `part.shards and count: ${count}`;
  return new OptionError(
    `"${name}" has begun with ${call}, which cannot change. Keep that, or use another name.`,
  );
}

/** Opens a node's parts. A part that waits for a new group, or fails after that, holds up neither the other parts nor the node. */
export class Parts implements AsyncDisposable {
  readonly all: OpeningPart[] = [];
  /** The time limit of the last `join` that has run the `onJoin` of all open parts. Undefined before that. */
  joinLimit: Pick<Wait, "timeoutMs"> | undefined;
  /** The longer time limits of slow hooks. Undefined unless a `join` repeats itself. */
  hookLimits: Map<Hook, Wait> | undefined;
  /** The number of shards that this release wants for each sharded service. */
  readonly shardCounts: Map<string, number> = new Map();
  readonly #logs: SharedLogs;
  readonly #waiters: Set<() => void> = new Set();
  readonly #claimed: Set<string> = new Set();
  /** The names for which `founders` has resolved. */
  readonly #withFounders: Set<string> = new Set();
  /** Set once `start` has resolved. */
  hasStarted = false;
  readonly #context: PartsContext;
  #changed: PromiseWithResolvers<void> = Promise.withResolvers();

  constructor(context: PartsContext) {
    this.#context = context;
    this.#logs = new SharedLogs(context.link.host);
  }

  /** The sharded services that are open. */
  get shardSets(): ShardSet[] {
    return this.running.flatMap(({ groups = [] }) => groups.filter((one) => one instanceof ShardSet));
  }

  /** The parts that have not failed. To the other nodes, a failed part looks like one that this release lacks. */
  get running(): OpeningPart[] {
    return this.all.filter(({ failed }) => failed === undefined);
  }

  /** The groups that the running parts have asked for. */
  get groups(): string[] {
    return this.running.flatMap(({ names }) => names);
  }

  /** Whether a running part has got this name's founders. The part fetches that protocol's data itself. */
  hasFounders(name: string): boolean {
    return this.#withFounders.has(name) && this.groups.includes(name);
  }

  /** Called when a list was chosen, when the roster or a part changes, and when the stack closes. */
  wake(): void {
    this.#changed.resolve();
    this.#changed = Promise.withResolvers();
    for (const check of this.#waiters) check();
  }

  /** Resolves once `isMet` returns true, which is checked at each `wake`. */
  async until(isMet: () => boolean, wait: Wait, timedOut: () => unknown): Promise<void> {
    const met = Promise.withResolvers<void>();
    const check = (): void => void (isMet() && met.resolve());
    this.#waiters.add(check);
    try {
      await within(this.#context.link.host.clock, met.promise, wait, timedOut);
    } finally {
      this.#waiters.delete(check);
    }
  }

  /** Resolves once each part is open or waits for a group. Until then, the error of any part fails the start. */
  async start(functions: Readonly<Record<string, (part: Part) => unknown>>): Promise<void> {
    for (const [name, open] of Object.entries(functions)) {
      const part: OpeningPart = {
        name,
        hasEnded: false,
        stopping: new AbortController(),
        names: [],
        calls: new Map(),
        groups: [],
        awaited: new Set(),
        onJoin: [],
        onRemove: [],
      };
      this.all.push(part);
      void this.#open(part, open);
      await this.#settled(part);
      for (const { failed } of this.all) if (failed) throw failed.error;
    }
    this.hasStarted = true;
  }

  async #open(part: OpeningPart, open: (part: Part) => unknown): Promise<void> {
    try {
      const value = await open(this.#viewOf(part));
      part.hasReturned = true;
      // The function may not have awaited its groups.
      if (part.calls.size > 0)
        await Promise.all(part.calls.values()).catch(async (error: unknown) => {
          await dispose(value);
          throw error;
        });
      part.opened = { value };
      if (this.joinLimit && part.onJoin.length > 0) this.#catchUp(part).catch(() => {});
    } catch (error) {
      if (!this.#context.link.closed.aborted) await this.#fail(part, error);
    }
    part.hasEnded = true;
    this.wake();
  }

  async #catchUp(part: OpeningPart): Promise<void> {
    part.isBehind = true;
    await this.#context.catchUp(part);
    part.isBehind = false;
    this.wake();
  }

  /** The function may have closed some of its groups already, so none of them can stay in use. */
  async #fail(part: OpeningPart, error: unknown): Promise<void> {
    const { link, failed } = this.#context;
    const { host } = link;
    part.failed = { error };
    part.stopping.abort(error);
    // The function may have thrown before it has awaited these calls, which now reject.
    for (const call of part.calls.values()) call.catch(() => {});
    if (!this.hasStarted) return;
    host.warn(
      `Part "${part.name}" has failed on ${host.id}, and the other parts keep running. If the cause was temporary, restart this node. Otherwise, correct or roll back the release before you restart a node or change a member: ${errorText(error)}`,
      { part: part.name, ...fieldsOfError(error) },
    );
    failed(part.names);
    await disposeAll(takeGroups(part)).catch((cause: unknown) =>
      host.warn(`A group of part "${part.name}" has failed to close: ${errorText(cause)}`),
    );
  }

  /** Resolves once each part is open, or waits for a group whose list is unknown. */
  async settled({ signal, timeoutMs = openMs }: Wait): Promise<void> {
    for (const part of this.running) {
      const timedOut = (): Error =>
        new MembershipError(
          `Part "${part.name}" is still opening. Its function must not wait for other nodes.`,
        );
      await within(this.#context.link.host.clock, this.#settled(part), { signal, timeoutMs }, timedOut);
    }
  }

  async #settled(part: OpeningPart): Promise<void> {
    while (!part.hasEnded && this.awaitedBy(part).length === 0) await this.#changed.promise;
  }

  awaitedBy({ awaited }: OpeningPart): string[] {
    return [...awaited].filter((group) => this.#lacksList(group));
  }

  /** The groups of this release that have no list here. A folder whose claim has failed may have opened one. */
  get awaited(): string[] {
    return this.groups.filter((group) => this.#lacksList(group));
  }

  #lacksList(group: string): boolean {
    const { roster, founding } = this.#context;
    return roster.isClaiming || founding.standingOf(group).chosen === undefined;
  }

  #viewOf(part: OpeningPart): Part {
    const { roster, founding, oldData, runsPart, opened } = this.#context;
    const { signal } = part.stopping;
    return {
      roster,
      signal,
      peers: () => roster.peers().filter((peer) => runsPart(peer, part.name) !== false),
      founders: (name) =>
        this.#call(part, name, async () => {
          if (await founding.isInherited(name)) await founding.inherit(name);
          await founding.noteFirstStart(name);
          const founders = await this.#foundersOf(part, name);
          await oldData.beforeUse(name);
          this.#withFounders.add(name);
          return founders;
        }),
      group: (name, open) =>
        this.#call(part, name, async () => {
          const destroyOld = () => open([]).then((old) => old.destroy?.() ?? dispose(old));
          await oldData.beforeUse(name, destroyOld);
          const isInherited = await founding.isInherited(name);
          const voters = isInherited ? [] : await this.#votersOf(part, name);
          // A drop may have arrived during that wait.
          await oldData.beforeUse(name, destroyOld);
          this.#checkCount(name, undefined);
          let group = await open(voters);
          if (this.#hasWrongVoters(name, group))
            group = await group.destroy!({ rejoins: true }).then(() => open([]));
          if (isInherited) await this.#inherit(name, group);
          await this.#keep(part, group);
          if (part.failed === undefined) opened(name, group);
          return group;
        }),
      shards: (name, options) =>
        this.#call(part, name, () => this.#openShards(part, name, options as never)) as never,
      onJoin: (catchUp) => void part.onJoin.push(catchUp),
      onRemove: (fetch) => void part.onRemove.push(fetch),
    };
  }

  async #keep(part: OpeningPart, opened: Group | ShardSet): Promise<void> {
    if (part.groups !== undefined) return void part.groups.push(opened);
    await dispose(opened);
    throw part.stopping.signal.reason;
  }

  /** Shards never begin without an agreement, because the nodes might have different counts. */
  async #openShards(
    part: OpeningPart,
    name: string,
    given: ShardsOptions<never, never, never, never, never>,
  ): Promise<unknown> {
    const { link, roster, founding, oldData } = this.#context;
    const options = chooseShardsOptions(name, given);
    this.#logs.choose(options.log);
    this.shardCounts.set(name, options.count);
    if (await founding.isInherited(name)) throw otherCount(name, undefined);
    const founders = await this.#foundersOf(part, name);
    await oldData.beforeUse(name);
    const drops = founding.dropsOf(name);
    this.#checkCount(name, options.count);
    const logs = await this.#logs.open();
    const set = await ShardSet.open({ host: link.host, roster, name, options, founders, drops, logs });
    await this.#keep(part, set);
    this.#withFounders.add(name);
    part.onJoin.unshift((_, wait) => set.join(wait));
    return set.handle;
  }

  #checkCount(name: string, count: number | undefined): void {
    const [first] = this.#context.founding.standingOf(name).chosen ?? [];
    if (first && first.shards !== count) throw otherCount(name, first.shards);
  }

  /** Claims the name for `work`. */
  #call<Result>(part: OpeningPart, name: string, work: () => Promise<Result>): Promise<Result> {
    const { signal } = part.stopping;
    if (signal.aborted) return Promise.reject(signal.reason);
    if (part.hasReturned)
      return Promise.reject(
        new OptionError(
          `Group "${name}" cannot open after the function of part "${part.name}" has returned, because a new node would be ready without it. Open the group in that function.`,
        ),
      );
    if (this.#claimed.has(name))
      return Promise.reject(new OptionError(`The stack has a group "${name}" already. Use another name.`));
    this.#claimed.add(name);
    part.names.push(name);
    const call = work()
      .catch((error: unknown) => {
        // The function may catch the error, and go on without the group.
        if (!signal.aborted) part.names.splice(part.names.indexOf(name), 1);
        throw error;
      })
      .finally(() => part.calls.delete(name));
    part.calls.set(name, call);
    return call;
  }

  /** A folder without lists of founders may have opened a group that never began. The protocol refuses to found a group in such a folder. */
  async #inherit(name: string, group: Group): Promise<void> {
    if (group.status().voters.length > 0) return this.#context.founding.inherit(name);
    await dispose(group);
    throw new MembershipError(
      `This node has opened group "${name}" before, but has never received its members or data. Move the group's folder, such as raft/${name}, out of the node's folder, and start the node again.`,
    );
  }

  /** The protocol keeps the voters that a failed claim has given it, and would stop once it meets the group with others. */
  #hasWrongVoters(name: string, group: Group): boolean {
    const { founding, roster } = this.#context;
    const { isOfFirstStart, chosen } = founding.standingOf(name);
    if (!isOfFirstStart || roster.isFounder || chosen === undefined || !group.destroy) return false;
    const { voters, lastIndex } = group.status();
    return lastIndex === 0 && voters.length > 0 && voters.join() !== chosen.map(({ id }) => id).join();
  }

  /**
   * A folder whose claim is open passes the founders, because the protocol itself begins a group only once all of them are empty.
   * Any other folder that has not founded the group, or has voted in it, only needs to wait for it.
   */
  async #votersOf(part: OpeningPart, name: string): Promise<readonly NodeId[]> {
    const { founding, roster } = this.#context;
    await founding.noteFirstStart(name);
    if (roster.isClaiming && founding.standingOf(name).isOfFirstStart) return roster.founders;
    const { ids, isFounder } = await this.#foundersOf(part, name);
    return isFounder && !founding.standingOf(name).hasVoted ? ids : [];
  }

  async #foundersOf(part: OpeningPart, name: string): Promise<Founders> {
    const { founding, waits } = this.#context;
    for (;;) {
      part.stopping.signal.throwIfAborted();
      const changed = this.#changed.promise;
      const founders = await founding.foundersOf(name);
      if (founders !== undefined) return founders;
      if (!part.awaited.has(name)) {
        part.awaited.add(name);
        waits(name);
        this.wake();
      }
      await changed;
    }
  }

  /** Closes the parts in reverse order, and then their groups. The stack's signal must have aborted. */
  async [Symbol.asyncDispose](): Promise<void> {
    for (const { stopping } of this.all) stopping.abort(this.#context.link.closed.reason);
    this.wake();
    while (!this.all.every(({ hasEnded }) => hasEnded)) await this.#changed.promise;
    await disposeAll([
      this.#logs,
      ...this.all.flatMap(takeGroups),
      ...this.all.map(({ opened }) => opened?.value),
    ]);
  }
}
