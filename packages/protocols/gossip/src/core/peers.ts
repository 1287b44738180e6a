import type { Random } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";

/**
 * The nodes that a protocol may send to: a list, or a function that is called each time, such as `() => members.alive().map(({
 * id }) => id)`. The list may include this node, which is skipped.
 */
export type Peers = readonly NodeId[] | (() => readonly NodeId[]);

export function listOf(peers: Peers): readonly NodeId[] {
  return typeof peers === "function" ? peers() : peers;
}

/** If more than this share of the peers is needed, drawing one peer at a time would hit the same peers too often. */
const denseShare = 0.25;

/** Draws up to `count` distinct peers with equal probability. O(count) if the list is much longer than `count`. */
export function samplePeers(peers: Peers, count: number, self: NodeId, random: Random): readonly NodeId[] {
  const list = listOf(peers);
  if (count >= list.length * denseShare) return drawFromAll(list, count, self, random);
  const drawn: NodeId[] = [];
  // The list may contain duplicates, or only this node, so the number of tries is limited.
  for (let tries = 0; drawn.length < count && tries < count * 8; tries++) {
    const peer = list[random.between(0, list.length - 1)]!;
    if (peer !== self && !drawn.includes(peer)) drawn.push(peer);
  }
  return drawn;
}

function drawFromAll(list: readonly NodeId[], count: number, self: NodeId, random: Random): NodeId[] {
  const others = [...new Set(list)].filter((peer) => peer !== self);
  const wanted = Math.min(count, others.length);
  for (let i = 0; i < wanted; i++) {
    const j = random.between(i, others.length - 1);
    [others[i], others[j]] = [others[j]!, others[i]!];
  }
  others.length = wanted;
  return others;
}
