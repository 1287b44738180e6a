import { suite as gossip } from "./gossip.suite.ts";

/**
 * Membership over a network that is partitioned for longer than all timeouts, without crashes: no restart brings the parts
 * together, so they have to find each other again.
 */
export const suite: typeof gossip = {
  ...gossip,
  name: "gossip-parted",
  nodes: [4, 6],
  settings: { ...gossip.settings, forgetful: [false], retransmitMult: [4] },
  faults: ["partition", "loss", "delay"],
  intensity: 0.5,
  calls: 20,
};
