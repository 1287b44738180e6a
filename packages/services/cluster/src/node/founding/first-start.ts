import type { Membership } from "@coterie/gossip";
import { endsWithin, type Host, sleepUntil, TimeoutError } from "@coterie/node-kit";
import type { Method, Rpc } from "@coterie/node-kit/rpc";
import type { NodeId } from "@coterie/ports";
import { nodeCall } from "@coterie/service-kit/internal/node";
import { type FirstStep, firstStep, type Introduction, versionOfFounders } from "../../core/founding.ts";
import type { RecordLog } from "../../core/record.ts";
import type { QuotaKeeper } from "../quota/quota-keeper.ts";
import type { Origin } from "./origin.ts";
import type { SeedSearch } from "./seed-search.ts";

/** How long a node waits for the cluster before it warns, and between two warnings. */
export const patienceMs = 10_000;
const warnEveryMs = 60_000;
/** How long a single founder looks for an existing cluster at its seeds, or waits to be called by one. */
export const searchMs = 5_000;
const answerMs = 1_000;
/** A node drops questions until it has opened its folder, which it does soon after it has joined. */
const repeatMs = 50;
export const askEveryMs = 200;
/** Founders that start together become ready within moments of each other, so the first pauses are short. */
const firstPauseMs = 5;

/** A node with an empty disk asks whether a cluster exists. */
export const introduce: Method<null, Introduction> = nodeCall("introduce");

/** What a node's settings say about its first start. */
export interface Intent {
  /** Becomes empty if the node finds that it cannot begin a cluster. */
  founders: readonly NodeId[];
  /** Becomes false if the node finds that it has nothing to restore. */
  restores: boolean;
  readonly inMemory: boolean;
  /** The highest cluster version that this node has. */
  readonly version: number;
}

export interface FirstStartParts {
  readonly host: Host;
  readonly membership: Membership;
  readonly rpc: Rpc;
  readonly origin: Origin;
  readonly intent: Intent;
  readonly quotas: QuotaKeeper;
  /** Set if the node has a backup and seeds, but no list of founders. */
  readonly search: SeedSearch | undefined;
  /** Greets the nodes at all seeds once, so that the host learns of an obstacle. */
  readonly greetSeeds?: ((signal: AbortSignal) => Promise<void>) | undefined;
  /** Whether nodes of an older cluster may know this node's address. */
  readonly hasFixedAddress: boolean;
  readonly signal: AbortSignal;
}

/** Tells other nodes with an empty disk what this node knows. */
export function introduction(
  host: Host,
  origin: Origin,
  { founders, restores, inMemory, version }: Intent,
): Introduction {
  const { firstVoters, isDecided, isMember, isFromBackup } = origin;
  const voters = firstVoters.length > 0 ? firstVoters : undefined;
  return {
    founders: isDecided ? [] : founders,
    voters,
    recordVersion: voters ? origin.foundersVersion : version,
    isMember,
    restores: restores || (isDecided && isFromBackup),
    isRestoring: origin.restored !== undefined,
    inMemory,
    obstacle: host.foundingObstacle?.(),
  };
}

/** How a node with an empty disk starts. */
export type Beginning =
  | { readonly type: "found"; readonly voters: readonly NodeId[]; readonly version: number }
  /** `restores`: whether the cluster that the node has found began from a backup, or its members' settings name one. */
  | { readonly type: "join"; readonly restores: boolean };

/**
 * Asks the other nodes until it is clear whether this node begins a cluster or joins one. Throws the signal's reason, and
 * `ClusterOptionError` if the cluster's data does not fit on this node.
 */
export async function meetOthers(parts: FirstStartParts, log: (text: string) => void): Promise<Beginning> {
  const { host, membership, search, signal } = parts;
  const { founders } = parts.intent;
  const isAlone = founders.length === 1 && search === undefined;
  const { clock } = host;
  let warnAt = clock.now() + patienceMs;
  const searchUntil = clock.now() + searchMs;
  if (isAlone && parts.hasFixedAddress)
    log(
      `${host.id} waits up to ${searchMs / 1_000} s for an existing cluster to call it, before it begins a new one.`,
    );
  if (isAlone)
    await membership.ready({ signal, timeoutMs: searchMs }).catch((error: unknown) => {
      if (!(error instanceof TimeoutError)) throw error;
    });
  if (isAlone && parts.hasFixedAddress)
    while (clock.now() < searchUntil && membership.alive().length < 2)
      await sleepUntil(clock, clock.now() + askEveryMs, signal);
  let proposed: string | undefined;
  let pauseMs = firstPauseMs;
  let greeted: Promise<void> | undefined;
  for (;;) {
    const answers = await askAll(parts);
    signal.throwIfAborted();
    const wanted = firstStep(host.id, answers);
    const doubt = wanted.type === "found" ? search?.doubt : undefined;
    const step: FirstStep = doubt === undefined ? wanted : { type: "wait", reason: doubt };
    // One round can miss data that moves from a node that is asked late to one that was asked early.
    if (step.type === "found" && proposed === String(step.voters))
      return { ...step, version: versionOfFounders(step.voters, answers) };
    if (step.type === "join") {
      for (const answer of answers.values())
        if (answer?.sizes) await parts.quotas.disk.demandRoom(answer.sizes);
      const restores = [...answers.values()].some((one) => one?.restores && (one.isMember || one.voters));
      return { type: "join", restores };
    }
    proposed = step.type === "found" ? String(step.voters) : undefined;
    if (step.type === "found") {
      greeted ??= parts.greetSeeds?.(signal);
      await greeted;
      continue;
    }
    if (clock.now() >= warnAt) {
      warnOfWait(host, membership, step.reason);
      warnAt = clock.now() + warnEveryMs;
    }
    const hasJoined = await joinsWithin(parts, pauseMs);
    pauseMs = hasJoined ? firstPauseMs : Math.min(2 * pauseMs, askEveryMs);
  }
}

/** Waits until gossip finds another node, or for this long. Returns whether it has found one. */
async function joinsWithin({ host, membership, signal }: FirstStartParts, ms: number): Promise<boolean> {
  const joined = Promise.withResolvers<void>();
  const stop = membership.on("joined", () => joined.resolve());
  try {
    return await endsWithin(host.clock, joined.promise, { signal, timeoutMs: ms });
  } finally {
    stop();
  }
}

export type AskingParts = Omit<FirstStartParts, "quotas">;

/** The answers of this node, of those that gossip knows, and of those at the seeds. */
export async function askAll(parts: AskingParts): Promise<Map<NodeId, Introduction | undefined>> {
  const { host, membership, rpc, origin, intent, search, signal } = parts;
  const found = (await search?.find(signal)) ?? [];
  const others = [...new Set([...membership.alive().map(({ id }) => id), ...found])].filter(
    (id) => id !== host.id,
  );
  const answers = others.map(async (id): Promise<[NodeId, Introduction | undefined]> => {
    const wait = { signal, silenceMs: answerMs, retryMs: repeatMs };
    return [id, await rpc.call(id, introduce, null, wait).catch(() => undefined)];
  });
  return new Map([[host.id, introduction(host, origin, intent)], ...(await Promise.all(answers))]);
}

/** Tells the operator why this node has not started yet. */
function warnOfWait(host: Host, membership: Membership, reason: string): void {
  const others = membership.alive().flatMap(({ id }) => (id === host.id ? [] : [id]));
  const found =
    others.length > 0
      ? `It has found ${others.join(", ")}.`
      : "It has found no other node: are the seeds and the secret right?";
  host.warn(`Node ${host.id} is still waiting for its cluster. ${found} ${reason}`.trimEnd());
}

/** Tells the operator why a node that has a cluster has not started yet. */
export function warnOfNoLeader(host: Host, membership: Membership, record: RecordLog): void {
  const { members, obstacle } = record.inspect();
  const up = membership.alive().filter(({ id }) => members.isVoter(id));
  const reason =
    up.length * 2 > members.voters.length
      ? "Most voters are up, but they have no leader. If most of their folders were moved or copied, stop all nodes, run the command adopt (of coterie-server or coterie) for each node's folder, and start them. If most of their folders are lost for good, see recover --help."
      : `Most of ${members.voters.join(", ") || "the voters"} must be up. If they are lost for good, see the command recover (of coterie-server or coterie).`;
  warnOfWait(host, membership, `${reason} ${obstacle ?? ""}`);
}
