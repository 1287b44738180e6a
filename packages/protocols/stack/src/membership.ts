// Joining and removal. Both can be repeated after any failure.
import { errorText, sleep } from "@coterie/node-kit";
import type { NodeId, Wait } from "@coterie/ports";
import { MembershipError, NotBegunError, wayOut } from "./errors.ts";
import type { Hook, OpeningPart } from "./parts.ts";
import type { Pieces } from "./pieces.ts";
import { isClaiming } from "./roster/claim.ts";
import type { Copy } from "./roster/copy.ts";

const retryMs = 1_000;
/** A longer limit for a hook is never below the default limits. */
const hookMsMin = 30_000;
/** A hook that fails after so long may have timed out, whatever its error says. */
const slowHookMs = 500;
/** How many different reasons a repeated task remembers as logged. */
const reasonsMax = 16;

/** A node whose removal has only begun is not refused for good: it must keep running, because the groups may need its vote. */
export function checkNotRemoved({ link, roster }: Pieces): void {
  const { id } = link.host;
  if (roster.stateOf(id) === "removed") roster.checkStays(id);
}

/** Repeats `attempt` until it succeeds, a signal aborts, or this node stops or is removed. Logs each new reason after `text`. */
async function repeat(
  pieces: Pieces,
  text: string,
  attempt: (wait: Wait) => Promise<void>,
  own?: AbortSignal,
): Promise<void> {
  const { host, closed } = pieces.link;
  const signal = AbortSignal.any([closed, host.failed, ...(own ? [own] : [])]);
  for (let logged: string[] = []; ; await sleep(host.clock, retryMs, signal)) {
    try {
      return await attempt({ signal });
    } catch (error) {
      signal.throwIfAborted();
      checkNotRemoved(pieces);
      const reason = errorText(error);
      if (logged.includes(reason)) continue;
      logged = [reason, ...logged].slice(0, reasonsMax);
      host.warn(`${text}: ${reason}`);
    }
  }
}

export function join(pieces: Pieces, wait: Wait): Promise<void> {
  if (wait.timeoutMs !== Number.POSITIVE_INFINITY) return joinOnce(pieces, wait);
  pieces.parts.hookLimits ??= new Map();
  const text = `${pieces.link.host.id} has not joined yet`;
  return repeat(pieces, text, (limited) => joinOnce(pieces, limited), wait.signal);
}

async function joinOnce(pieces: Pieces, wait: Wait): Promise<void> {
  const { link, roster, groups, parts } = pieces;
  const { id } = link.host;
  checkNotRemoved(pieces);
  const copies = await roster.confirm(wait);
  roster.checkStays(id);
  const sources = await sourcesAmong(pieces, copies, wait);
  await parts.settled(wait);
  const { isNew } = roster;
  if (isNew && !sources.isInformed)
    throw new MembershipError("No node with the data tells which groups have begun.");
  const voted = await groups.join(sources.ids, wait);
  if (isNew) checkHasAllGroups(pieces, voted);
  // A part that waits for a group catches up once it opens. Only an empty folder cannot put off the rest of that part's data.
  for (const part of parts.running)
    if (!part.opened && !roster.hasData) await catchUp(pieces, part, sources, wait);
  // A part may open during any step. Once this loop has ended, it catches up by itself.
  const due = (): OpeningPart[] => parts.running.filter(({ opened, isBehind }) => opened && !isBehind);
  for (const done = new Set<OpeningPart>(); ;) {
    const part = due().find((one) => !done.has(one));
    if (part === undefined) break;
    await catchUp(pieces, part, sources, wait);
    done.add(part);
  }
  parts.joinLimit = wait.timeoutMs === undefined ? {} : { timeoutMs: wait.timeoutMs };
  await roster.setHasData();
  await roster.advance(id, "member");
  await roster.confirm(wait);
}

/** The members that answer and have their data. */
interface Sources {
  readonly ids: readonly NodeId[];
  /** Whether one of them has told its facts. */
  readonly isInformed: boolean;
}

async function sourcesAmong(
  { roster, census }: Pieces,
  copies: ReadonlyMap<NodeId, Copy>,
  wait: Wait,
): Promise<Sources> {
  const ids = roster.members().filter((peer) => copies.get(peer)?.hasData);
  if (!roster.hasData && ids.length === 0) {
    const mayHaveData = (copy: Copy | undefined): boolean => !copy || copy.hasData || isClaiming(copy);
    throw new MembershipError(
      roster.peers().some((peer) => mayHaveData(copies.get(peer)))
        ? "No node with the data answers."
        : "All nodes have replaced folders without data. Bring a folder back. To begin a new cluster instead, stop all nodes, and start them with empty folders.",
    );
  }
  const told = await census.ask([...copies.keys()], wait.signal);
  return { ids, isInformed: ids.some((peer) => told.includes(peer)) };
}

/** A join with `timeoutMs: Infinity` must end even if a hook needs long. So a hook that fails slowly gets twice as long. */
async function runHook({ link, parts }: Pieces, hook: Hook, sources: NodeId[], wait: Wait): Promise<void> {
  const { clock } = link.host;
  const began = clock.now();
  try {
    await hook(sources, { ...parts.hookLimits?.get(hook), ...wait });
  } catch (error) {
    const tookMs = Math.ceil(clock.now() - began);
    if (tookMs >= slowHookMs) parts.hookLimits?.set(hook, { timeoutMs: Math.max(hookMsMin, 2 * tookMs) });
    throw error;
  }
}

/** Returns whether the error, or one of its causes, is a `NotBegunError` of this node or of a peer. */
function isNotBegun(error: unknown, depthLeft = 5): boolean {
  if (typeof error !== "object" || error === null || depthLeft === 0) return false;
  const { code, remoteCode, cause, errors } = error as Record<string, unknown>;
  if ([code, remoteCode].includes("STACK_NOT_BEGUN")) return true;
  return [cause, errors].flat().some((inner) => isNotBegun(inner, depthLeft - 1));
}

async function catchUp(
  pieces: Pieces,
  part: OpeningPart,
  { ids, isInformed }: Sources,
  wait: Wait,
): Promise<void> {
  const { link, roster, census } = pieces;
  // A source may have failed to tell its parts, so this node tries it. An empty folder needs it unless another source has told.
  const possible = ids.filter((peer) => census.runsPart(peer, part.name) !== false);
  const known = possible.filter((peer) => census.runsPart(peer, part.name));
  const mayDoWithout = known.length < possible.length && (roster.hasData || isInformed);
  for (const hook of part.onJoin) {
    if (part.failed) return;
    await runHook(pieces, hook, possible, wait).catch((error: unknown) => {
      if (!mayDoWithout || wait.signal?.aborted) throw error;
      link.host.warn(
        `Part "${part.name}" catches up without the nodes that may lack it: ${errorText(error)}`,
      );
      return runHook(pieces, hook, known, wait);
    });
  }
}

/** For a part that has opened too late for `join`. */
export function catchUpLate(pieces: Pieces, part: OpeningPart): Promise<void> {
  return repeat(pieces, `Part "${part.name}" has not caught up yet`, async (wait) => {
    const limited = { ...wait, ...pieces.parts.joinLimit };
    const sources = await sourcesAmong(pieces, await pieces.roster.confirm(limited), limited);
    await catchUp(pieces, part, sources, limited).catch((error: unknown) => {
      // The hook reads `stack.parts`, here or on a peer. If the nodes withheld the part, they would wait for each other.
      if (isNotBegun(error)) part.isNeededByHook = true;
      throw error;
    });
  });
}

/** Why this node does not run a group. */
function whyAbsent({ parts }: Pieces, group: string): [reason: string, ErrorOptions] {
  // A part may have failed before it has asked for all its groups.
  const failed = parts.all.filter((part) => part.failed !== undefined);
  const part = failed.find(({ names }) => names.includes(group)) ?? failed[0];
  if (part === undefined) return ["this node does not run it", {}];
  const cause = part.failed!.error;
  return [`part "${part.name}" has failed (${errorText(cause)})`, { cause }];
}

/** Once a new folder has joined, the operator replaces the next one. Each group must be able to spare that one. */
function checkHasAllGroups(pieces: Pieces, voted: readonly string[]): void {
  const { link, roster, founding, census, parts } = pieces;
  for (const [group, list] of census.mayHaveBegun()) {
    if (voted.includes(group) || parts.hasFounders(group)) continue;
    // The group has begun during this join, and has this folder's vote from the start.
    if (!roster.isCopy && founding.isListed(group, list)) continue;
    if (parts.groups.includes(group))
      throw new NotBegunError(group, parts.awaited.includes(group) ? census.missingFor(group) : []);
    const [reason, options] = whyAbsent(pieces, group);
    throw new MembershipError(
      `${link.host.id} has a new folder, and needs the data of group "${group}", but ${reason}. ${wayOut(group)}`,
      options,
    );
  }
}

/** A group that misses a removal counts the removed node in its majority. */
function checkRunsAllGroups(pieces: Pieces, leaving: NodeId): void {
  const { roster, founding, parts } = pieces;
  const [group] = founding.lists("chosen").find(([name]) => !parts.groups.includes(name)) ?? [];
  if (group === undefined || roster.stateOf(leaving) === "removed") return;
  const [reason, options] = whyAbsent(pieces, group);
  throw new MembershipError(
    `${leaving} must leave group "${group}" too, but ${reason}. ${wayOut(group)} Then repeat the removal.`,
    options,
  );
}

export async function remove(pieces: Pieces, id: NodeId, wait: Wait): Promise<void> {
  const { link, roster, census, groups, parts } = pieces;
  const { host } = link;
  // Nothing changes unless most of the remaining members answer.
  let copies = await roster.confirm(wait, id);
  roster.checkStays(host.id);
  if (id === host.id) throw new MembershipError(`Another node must remove ${id}.`);
  if (roster.stateOf(id) === undefined)
    throw new MembershipError(
      `The cluster has no such node. Its members are ${roster.members().join(", ")}.`,
    );
  await checkMayLeave(pieces, id, [...copies.keys()], wait);
  // A removal cannot be cancelled, and the groups need their present majority for it.
  if (groups.all.length > 0 && roster.stateOf(id) === "member") await roster.confirm(wait);
  if (roster.stateOf(id) === "member") for (const set of parts.shardSets) await set.checkLeaders(wait);
  // The node takes no more work, but keeps running, because the groups may need its vote.
  await roster.advance(id, "leaving");
  copies = await roster.confirm(wait);
  await checkMayLeave(pieces, id, [...copies.keys()], wait);
  for (const { name, onRemove } of parts.running)
    if (copies.has(id) && census.runsPart(id, name) !== false)
      for (const fetch of onRemove) await fetch(id, wait);
  // A group may begin meanwhile. No list is chosen without this node, so the last check misses none.
  const names = (): string[] => [...groups.names, ...parts.shardSets.map(({ name }) => name)];
  let handled: ReadonlySet<string>;
  do {
    handled = new Set(names());
    for (const set of parts.shardSets) await set.drain(id, wait);
    await groups.remove(id, wait);
    await checkMayLeave(pieces, id, [], wait);
  } while (names().some((name) => !handled.has(name)));
  await roster.advance(id, "removed");
  await roster.confirm(wait);
  if (copies.has(id)) roster.exchange(id).catch(() => {});
}

/** Throws unless all groups can do without a node. A list that may be chosen never changes, and its group may need all of its nodes to begin. */
async function checkMayLeave(
  pieces: Pieces,
  leaving: NodeId,
  peers: readonly NodeId[],
  wait: Wait,
): Promise<void> {
  const { census, parts } = pieces;
  await census.ask(peers, wait.signal);
  await parts.settled(wait);
  checkRunsAllGroups(pieces, leaving);
  for (const [group, list] of census.undecided())
    if (list.some(({ id }) => id === leaving))
      throw new MembershipError(
        `Group "${group}" needs ${leaving} to begin. Run the release with that group on all nodes, if need be with an empty folder, or drop the group. Then repeat the removal.`,
      );
}
