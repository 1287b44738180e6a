import type { Topology } from "./topology.ts";

/** The path of a message through the overlay: the sender for each host. */
export type OverlayTree = ReadonlyMap<number, number>;

/** The cost of one message from a source to a group. */
export interface Costs {
  /** Link stress: how often the message crosses a link, average of the links used and maximum. */
  readonly stress: number;
  readonly worstStress: number;
  /** Delay in the overlay divided by that of the direct path, for each host of the group. */
  readonly stretches: readonly number[];
  /** Delay times stress, summed over all links: the total load of the network. */
  readonly treeCost: number;
  /** Mean and maximum delay, divided by those of the direct paths. */
  readonly rad: number;
  readonly rmd: number;
  readonly largestFanOut: number;
}

/** `root`: the root of the tree if that is not the source. The message is sent to it first. */
export function costsOf(
  topology: Topology,
  source: number,
  tree: OverlayTree,
  group: readonly number[],
  root: number = source,
): Costs {
  const crossed = new Map<number, number>();
  const fanOut = new Map<number, number>();
  let treeCost = 0;
  const hops = root === source ? [...tree] : [...tree, [root, source] as const];
  for (const [host, parent] of hops) {
    treeCost += topology.delay(parent, host);
    fanOut.set(parent, (fanOut.get(parent) ?? 0) + 1);
    for (const link of topology.path(parent, host)) crossed.set(link, (crossed.get(link) ?? 0) + 1);
  }
  const delayTo = (host: number): number => {
    let delay = topology.delay(source, root);
    for (let at = host; at !== root; at = tree.get(at)!) delay += topology.delay(tree.get(at)!, at);
    return delay;
  };
  const others = group.filter((host) => host !== source);
  const overlay = others.map(delayTo);
  const direct = others.map((host) => topology.delay(source, host));
  return {
    stress: mean([...crossed.values()]),
    worstStress: Math.max(...crossed.values()),
    stretches: overlay.map((delay, i) => delay / direct[i]!),
    treeCost,
    rad: mean(overlay) / mean(direct),
    rmd: Math.max(...overlay) / Math.max(...direct),
    largestFanOut: Math.max(...fanOut.values()),
  };
}

export function mean(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0) / values.length;
}
