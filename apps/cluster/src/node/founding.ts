import { type Host, type Transport, withHost, withTransport } from "@coterie/host";
import type { RunningNode } from "@coterie/server-shell/internal";
import type { ConsensusName } from "../consensus.ts";
import { groupName, placeOf } from "./consensus.ts";

/**
 * Returns a host on which the other groups send nothing until the first group has begun. Only the first group waits for all
 * founders, because a node may lack another group, or open it years later. Without this, two nodes that have lost their disks
 * would begin the other groups again.
 */
export function afterFirstGroup(host: Host, node: RunningNode, consensus: ConsensusName): Host {
  let hasBegun = false;
  const maySend = (): boolean => {
    const first = hasBegun ? undefined : node.groups.get(groupName);
    if (first) hasBegun = !first.inspect().isUnconfirmed || first.status().leader !== null;
    return hasBegun;
  };
  const open: Transport["open"] = (name, codec, options) => {
    const channel = host.transport.open(name, codec, options);
    const isOfOtherGroup = name.startsWith(consensus) && !`${name}/`.startsWith(`${placeOf(consensus)}/`);
    if (!isOfOtherGroup) return channel;
    return {
      name,
      send: (to, message, how) => maySend() && channel.send(to, message, how),
      receive: (receiver) => channel.receive(receiver),
      drained: (to) => channel.drained(to),
      [Symbol.dispose]: () => channel[Symbol.dispose](),
    };
  };
  return withHost(host, { transport: withTransport(host.transport, { open }) });
}
