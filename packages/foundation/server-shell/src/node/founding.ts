import { type Cancel, type Host, OptionError } from "@coterie/host";
import { parseSwitch, plainValue } from "@coterie/node-kit";
import type { Group } from "./groups.ts";

const checkEveryMs = 100;
const warnAfterMs = 5_000;
const warnEveryMs = 60_000;

/** Whether the operator has allowed a majority of the founders to begin a cluster. Throws `OptionError`. */
export function beginsWithMajority(): boolean {
  const value = plainValue(process.env["COTERIE_BEGIN_WITH_MAJORITY"] ?? "");
  const isAllowed = parseSwitch(value || "false");
  if (isAllowed === undefined)
    throw new OptionError(`COTERIE_BEGIN_WITH_MAJORITY must be true or false, not ${JSON.stringify(value)}.`);
  return isAllowed;
}

/**
 * Accompanies a member until it is confirmed, which at the first start takes all founders (`needsAllFounders`). Until then, its
 * host has no identity: two emptied nodes that meet must not look like a cluster of their own. Tells the operator why it waits.
 */
export function watchFounding(host: Host, group: Group, recovery: string): Cancel {
  const { id, clock } = host;
  let warnAt = clock.now() + warnAfterMs;
  let cancel: Cancel = () => {};
  const check = (): void => {
    const { voters, leader, lostDiskSeenBy, isRestoring, isRemoved } = group.status();
    if (!group.inspect().isUnconfirmed || isRestoring) return void host.foundCluster?.(voters);
    cancel = clock.wake(clock.now() + checkEveryMs, check);
    if (leader !== null || voters.length === 0 || isRemoved || clock.now() < warnAt) return;
    warnAt = clock.now() + warnEveryMs;
    const others = voters.filter((voter) => voter !== id).join(", ");
    const reason = lostDiskSeenBy
      ? `It has lost its data, and its cluster has no leader. Start the nodes that have their data.`
      : `A new cluster begins once all founders are up, so ${others} must answer. Only if this cluster has never run, you can begin with most of them: set COTERIE_BEGIN_WITH_MAJORITY=true for this start. If a recovered node refuses this node, empty this node's folder again.`;
    host.warn(
      `Node ${id} is still waiting for its cluster. ${reason} If most nodes have lost their folders, ${recovery} on a node that has its data.`,
    );
  };
  check();
  return () => cancel();
}
