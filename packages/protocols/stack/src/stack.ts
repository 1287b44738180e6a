import { type Closable, closable, type Host, requireHost, StoppedError } from "@coterie/node-kit";
import { OptionError, refuseUnknown } from "@coterie/options";
import type { NodeId, Wait } from "@coterie/ports";
import { drop } from "./drop.ts";
import { MembershipError, NotBegunError } from "./errors.ts";
import { Census } from "./groups/census.ts";
import { Founding } from "./groups/founding.ts";
import { OldData } from "./groups/old-data.ts";
import { type Groups, OpenGroups } from "./groups/open-groups.ts";
import type { Link } from "./link.ts";
import { catchUpLate, checkNotRemoved, join, remove } from "./membership.ts";
import { type Begun, methodsOf } from "./methods.ts";
import { checkOptions, type StackOptions } from "./options.ts";
import { type OpeningPart, Parts } from "./parts.ts";
import type { Pieces } from "./pieces.ts";
import { type Roster, StoredRoster } from "./roster/roster.ts";
import type { StackStatus } from "./status/records.ts";
import { ownReports, statusOf } from "./status/status.ts";
import { Upkeep } from "./upkeep.ts";

/** One node of a cluster that runs your own choice of protocols. Only the library creates a stack, and a release may add to it. */
export interface Stack<Parts> extends AsyncDisposable, Closable {
  readonly roster: Roster;
  readonly groups: Groups;
  /**
   * What the function of each part has returned. Reading a part throws `NotBegunError` while it waits for a new group or catches up
   * after that. If its function has thrown, reading it throws that error.
   */
  readonly parts: Readonly<Parts>;
  /**
   * Resolves with a part once it can be read. By default, it has no time limit. Throws the error of the part's function,
   * `NotBegunError` after `timeoutMs`, `MembershipError` if this node was removed, `OptionError`, `StoppedError`, or the signal's reason.
   */
  waitFor<Name extends keyof Parts>(name: Name, wait?: Wait): Promise<Parts[Name]>;
  /**
   * Brings this node up to date, even with a new id, an empty folder or a new address. Call it at each start. `timeoutMs` limits each
   * step. Throws `MembershipError`, `NotBegunError`, and the errors of the parts: then repeat it. With `timeoutMs: Infinity`, it
   * repeats itself with the default limits, and logs each new reason. It then throws only a `MembershipError` with `isFinal`, the
   * signal's reason, `StoppedError`, or the host's failure.
   */
  join(wait?: Wait): Promise<void>;
  /** Removes another node for good, whether it runs or not. You can repeat it, also on another member. Throws like `join`. */
  remove(id: NodeId, wait?: Wait): Promise<void>;
  /**
   * Deletes a group or synod for good, on all nodes. No node that answers may still run it. The other nodes delete their data when
   * they return. A later release can use the name for a new group. You can repeat it. Throws `MembershipError`.
   */
  drop(name: string, wait?: Wait): Promise<void>;
  /** Asks all nodes for the leaders, lag, lost votes and moves of the groups and shards. It needs no majority, and waits for two seconds. */
  status(wait?: Wait): Promise<StackStatus>;
  /** Throws unless this node has joined, stays, is healthy, and `groups.checkReady` passes. */
  checkReady(wait?: Wait): Promise<void>;
}

/**
 * Opens the parts of one node. An empty folder waits: with `founds`, for at most three seconds, and otherwise for one peer. Disposing
 * of the stack closes the parts. Throws `OptionError`, `MembershipError`, the disk's errors, the errors of the parts, or the signal's reason.
 */
export async function createStack<Parts>(host: Host, options: StackOptions<Parts>): Promise<Stack<Parts>> {
  requireHost("createStack", host);
  checkOptions(host.id, options as StackOptions);
  const closing = new AbortController();
  const link: Link = { host, rpc: options.rpc, methods: methodsOf(options.name), closed: closing.signal };
  const served: Disposable[] = [];
  let pieces: Pieces | undefined;
  let closed: Promise<void> | undefined;
  const close = async (): Promise<void> => {
    closing.abort(new StoppedError());
    try {
      await pieces?.parts[Symbol.asyncDispose]();
    } finally {
      for (const method of served) method[Symbol.dispose]();
      await pieces?.oldData.ended;
    }
  };
  try {
    const roster = await StoredRoster.open(link, options);
    const { upkeep, opened, ...rest } = await assemble(link, roster);
    pieces = rest;
    served.push(roster.serve(), ...serve(pieces, upkeep, opened.promise));
    const signal = AbortSignal.any([closing.signal, options.signal ?? closing.signal]);
    await roster.meet(signal);
    // Otherwise, an empty folder would take each old group for a new one, and any other might open a dropped group.
    if (!roster.isFounding) await pieces.census.fetchLists(signal);
    for (const [group] of pieces.founding.drops) await pieces.oldData.delete(group);
    await pieces.parts.start(options.parts as StackOptions["parts"]);
    opened.resolve();
    upkeep.run().catch(() => {});
    return closable({ ...viewOf<Parts>(pieces), [Symbol.asyncDispose]: () => (closed ??= close()) });
  } catch (error) {
    await close().catch(() => {});
    throw error;
  }
}

type Assembled = Pieces & {
  readonly upkeep: Upkeep;
  readonly opened: PromiseWithResolvers<void>;
};

async function assemble(link: Link, roster: StoredRoster): Promise<Assembled> {
  const opened = Promise.withResolvers<void>();
  const announce = (): void => void opened.promise.then(upkeep.announce);
  const founding = await Founding.open(link, roster, {
    chosen() {
      parts.wake();
      announce();
    },
    dropped(group, mayBeOpen, stored) {
      // A part cannot be given another group in the place of an open one.
      const isOpen = mayBeOpen && parts.groups.includes(group);
      const text = `${link.host.id} has opened group "${group}", but has now learned that it was dropped. Restart this node. If its release still has that group, a new one begins once all nodes run it.`;
      const react = () => (isOpen ? link.host.fail(new MembershipError(text)) : oldData.delete(group));
      stored.then(react, () => {});
    },
  });
  const oldData: OldData = new OldData(link, founding);
  const census: Census = new Census(link, roster, founding, () => ({
    parts: parts.running.map(({ name }) => name),
    groups: parts.groups,
  }));
  const groups = new OpenGroups(link, roster, founding, census);
  const parts: Parts = new Parts({
    link,
    roster,
    founding,
    oldData,
    runsPart: (peer, part) => census.runsPart(peer, part),
    opened(name, group) {
      groups.add(name, group);
      announce();
    },
    catchUp: (part) => catchUpLate(pieces, part),
    failed(names) {
      groups.forget(names);
      announce();
    },
    waits(group) {
      link.host.info?.(
        `Node ${link.host.id} opens group "${group}" once that group has begun. It begins once all nodes run it.`,
        {
          group,
        },
      );
      announce();
    },
  });
  roster.onChange(() => parts.wake());
  const pieces: Pieces = { link, roster, founding, census, groups, oldData, parts };
  const upkeep: Upkeep = new Upkeep(pieces);
  return { ...pieces, upkeep, opened };
}

/** A node answers only once it has opened its parts. Until then, it would seem to lack the later ones. */
function serve(pieces: Pieces, upkeep: Upkeep, opened: Promise<void>): Disposable[] {
  const { link, roster, census, founding, groups } = pieces;
  const { rpc, methods } = link;
  return [
    // Stored lists do not depend on the parts, so an empty folder need not wait for a slow start.
    rpc.serve(methods.begun, async (): Promise<Begun> => {
      if (roster.isFounding) await opened;
      const { founders, drops, chosen, accepted } = census.facts;
      const isComplete = roster.hasData && accepted.length === 0;
      return { founders, drops, chosen, isComplete };
    }),
    rpc.serve(methods.compare, (digest, { from }) => opened.then(() => digest === upkeep.digestFor(from))),
    rpc.serve(methods.facts, async (facts, { from }) => {
      await opened;
      await census.receive(from, facts);
      upkeep.found();
      return census.facts;
    }),
    rpc.serve(methods.found, async (proposal, { from }) => {
      await opened;
      census.checkSender(from);
      // The group may yet turn out to have begun with the cluster.
      await roster.decided({});
      return founding.answer(proposal);
    }),
    rpc.serve(
      methods.admit,
      async (names, { from, signal }) => {
        await opened;
        await groups.admit(from, names, { signal });
      },
      { once: true },
    ),
    rpc.serve(methods.remove, (id, { signal }) => opened.then(() => remove(pieces, id, { signal }))),
    rpc.serve(methods.reports, () => ownReports(pieces)),
    rpc.serve(methods.status, (_, { signal }) => statusOf(pieces, { signal })),
    rpc.serve(methods.drop, (name, { signal }) => opened.then(() => drop(pieces, name, { signal }))),
  ];
}

const waitNames: readonly string[] = ["signal", "timeoutMs"];

const isReadable = ({ opened, isBehind }: OpeningPart): boolean => opened !== undefined && !isBehind;

function whyUnreadable({ parts, census }: Pieces, part: OpeningPart): unknown {
  if (part.failed !== undefined) return part.failed.error;
  const [group] = parts.awaitedBy(part);
  return group === undefined ? new NotBegunError([...part.awaited].at(-1)!, []) : census.notBegun(group);
}

function read(pieces: Pieces, part: OpeningPart): unknown {
  if (isReadable(part) || part.isNeededByHook) return part.opened!.value;
  throw whyUnreadable(pieces, part);
}

async function waitFor(pieces: Pieces, name: string, wait: Wait): Promise<unknown> {
  refuseUnknown("waitFor", wait, waitNames);
  const { link, roster, parts } = pieces;
  const { host, closed } = link;
  const part = parts.all.find((one) => one.name === name);
  if (part === undefined) throw new OptionError(`The stack has no part "${name}".`);
  const signal = AbortSignal.any([closed, host.failed, wait.signal ?? closed]);
  const isDecided = (): boolean =>
    isReadable(part) || part.failed !== undefined || roster.stateOf(host.id) === "removed";
  signal.throwIfAborted();
  if (!isDecided()) await parts.until(isDecided, { ...wait, signal }, () => whyUnreadable(pieces, part));
  if (!isReadable(part) && part.failed === undefined) checkNotRemoved(pieces);
  return read(pieces, part);
}

function viewOf<Parts>(pieces: Pieces): Omit<Stack<Parts>, "close" | typeof Symbol.asyncDispose> {
  const { link, roster, groups } = pieces;
  const { host, closed } = link;
  const parts = {} as Parts;
  for (const part of pieces.parts.all)
    Object.defineProperty(parts, part.name, { enumerable: true, get: () => read(pieces, part) });
  let hasJoined = false;
  return {
    roster,
    groups,
    parts,
    waitFor: (name, wait = {}) => waitFor(pieces, String(name), wait) as Promise<Parts[typeof name]>,
    async join(wait = {}) {
      refuseUnknown("join", wait, waitNames);
      closed.throwIfAborted();
      await join(pieces, wait);
      hasJoined = true;
    },
    async remove(id, wait = {}) {
      refuseUnknown("remove", wait, waitNames);
      closed.throwIfAborted();
      await remove(pieces, id, wait);
    },
    async drop(name, wait = {}) {
      refuseUnknown("drop", wait, waitNames);
      closed.throwIfAborted();
      await drop(pieces, name, wait);
    },
    async status(wait = {}) {
      refuseUnknown("status", wait, waitNames);
      closed.throwIfAborted();
      return statusOf(pieces, wait);
    },
    async checkReady(wait) {
      refuseUnknown("checkReady", wait, waitNames);
      closed.throwIfAborted();
      host.failed.throwIfAborted();
      roster.checkStays(host.id);
      if (!hasJoined) throw new MembershipError(`${host.id} has not joined yet.`);
      // A later release's shards must not hold up its rollout, but a new cluster has nothing to serve without them.
      for (const part of roster.isFounding ? pieces.parts.running : [])
        if (part.names.some((name) => pieces.parts.shardCounts.has(name))) read(pieces, part);
      await groups.checkReady(wait);
      closed.throwIfAborted();
      roster.checkStays(host.id);
      if (host.health?.problems.length) throw new MembershipError(host.health.problems.join("\n"));
    },
  };
}
