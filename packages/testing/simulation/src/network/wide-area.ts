import { calmNetwork, type NetworkModel } from "./model.ts";

/** Settings of a suite, from which each seed draws a network that is slow, but healthy. */
export const wideAreaSettings = {
  /** From 0.5 to 10 Mbit/s. */
  bytesPerMs: [250, 62.5, 125, 500, 1_250],
  roundTripMs: [20, 2, 100, 330, 1_000],
  /** Whether a node's peers share one uplink, which has `bytesPerMs` for each of them. */
  sharesUplink: [false, true],
} as const;

/** The network for settings that were drawn from `wideAreaSettings`. */
export function wideAreaNetwork(plan: {
  readonly nodes: number;
  readonly settings?: Readonly<Record<string, unknown>>;
}): NetworkModel {
  const { bytesPerMs, roundTripMs, sharesUplink } = plan.settings ?? {};
  return {
    ...calmNetwork,
    delay: { minMs: Number(roundTripMs) / 2, meanMs: Number(roundTripMs) / 100 },
    openingRoundTrips: 4,
    ...(sharesUplink
      ? { uplinkBytesPerMs: Number(bytesPerMs) * Math.max(1, plan.nodes - 1) }
      : { bytesPerMs: Number(bytesPerMs) }),
  };
}
