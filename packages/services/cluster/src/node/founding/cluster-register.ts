import { type Host, sleepUntil } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import type { OpenGroups } from "@coterie/service-kit/internal/node";
import { recordGroup } from "../../peers/groups.ts";
import { type AskingParts, askAll, askEveryMs, searchMs } from "./first-start.ts";

type GroupRegister = NonNullable<Host["register"]>;
type Registration = Awaited<ReturnType<GroupRegister["enter"]>>;

export interface ClusterRegisterParts extends Omit<AskingParts, "signal"> {
  readonly groups: OpenGroups;
}

/**
 * Tells the cluster's groups whether another node may have their data, before they begin a history. The host's own register cannot
 * know that, because a cluster has seeds and gossip instead of peers. The record stands in for the founders' records.
 *
 * A first start has asked the other nodes already. So this matters for a copy, whose node may have been alone when it was made.
 */
export function clusterRegister(parts: ClusterRegisterParts): GroupRegister {
  const { host, groups, hasFixedAddress } = parts;
  const { clock } = host;
  const listensUntil = clock.now() + (hasFixedAddress ? searchMs : 0);

  /** Undefined if the group may begin. */
  async function awaitedFor(
    name: string,
    voters: readonly NodeId[],
    signal: AbortSignal,
  ): Promise<Registration["awaited"] | undefined> {
    if (!name.endsWith(`/${recordGroup}`)) {
      // A service opens after the record, whose voters are current.
      const objecting = groups
        .get(recordGroup)!
        .status()
        .voters.filter((id) => !voters.includes(id));
      return objecting.length > 0 ? { silent: [], objecting } : undefined;
    }
    if (!host.restoredAt) return undefined;
    await sleepUntil(clock, listensUntil, signal);
    const others = [...(await askAll({ ...parts, signal }))].filter(([id]) => !voters.includes(id));
    const silent = [
      ...others.flatMap(([id, answer]) => (answer ? [] : id)),
      ...(parts.search?.unanswered ?? []),
    ];
    const objecting = others.flatMap(([id, answer]) => (answer?.isMember ? id : []));
    return silent.length + objecting.length > 0 ? { silent, objecting } : undefined;
  }

  async function enter(name: string): Promise<Registration> {
    let asking: AbortController | undefined;
    const ask = async (voters: readonly NodeId[], signal: AbortSignal): Promise<void> => {
      for (;;) {
        const awaited = await awaitedFor(name, voters, signal);
        signal.throwIfAborted();
        registration.awaited = awaited ?? nobody;
        if (!awaited) return;
        await sleepUntil(clock, clock.now() + askEveryMs, signal);
      }
    };
    const registration = {
      ...unrecorded,
      awaited: nobody,
      noteMembers(): void {},
      keepRecord(): void {},
      askPeers(voters: readonly NodeId[], done: () => void): void {
        asking?.abort();
        asking = new AbortController();
        const { signal } = asking;
        ask(voters, signal)
          .then(done)
          .catch((error: Error) => signal.aborted || host.fail(error));
      },
      [Symbol.dispose]: (): void => asking?.abort(),
    };
    return registration;
  }

  return { enter, offer: async () => unrecorded, list: async () => {}, release: async () => {} };
}

const unrecorded = { mark: undefined, recorded: undefined } as const;
const nobody: Registration["awaited"] = { silent: [], objecting: [] };
