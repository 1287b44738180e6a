import { channel } from "node:diagnostics_channel";
import type { NodeId } from "@coterie/ports";

const changes = channel("coterie:transport:link");

/** A message on the diagnostics channel `coterie:transport:link`, published when a link connects or breaks. */
export interface LinkChange {
  readonly node: NodeId;
  readonly peer: NodeId;
  readonly lane: "control" | "bulk";
  readonly up: boolean;
}

export function publishChange(
  node: NodeId,
  { peer, lane }: Pick<LinkChange, "peer" | "lane">,
  up: boolean,
): void {
  if (changes.hasSubscribers) changes.publish({ node, peer, lane, up } satisfies LinkChange);
}
