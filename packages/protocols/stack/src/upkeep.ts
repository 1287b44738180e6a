// What a node does in the background. An idle node sends one digest to one peer in each round.
import { sleep } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import { crc32 } from "@coterie/storage";
import { quickCall } from "./methods.ts";
import type { Pieces } from "./pieces.ts";

const roundMs = 3_000;

/** Returns a function that starts `task`. A call during a run causes one more run. The next round repeats a task that has failed. */
function oneAtATime(task: () => Promise<unknown>): () => void {
  let [isRunning, isDue] = [false, false];
  return async () => {
    isDue = true;
    if (isRunning) return;
    for (isRunning = true; isDue; await task().catch(() => {})) isDue = false;
    isRunning = false;
  };
}

export class Upkeep {
  readonly #pieces: Pieces;
  /** The removed nodes that this process has disconnected. */
  readonly #dropped: Set<NodeId> = new Set();
  /** Exchanges facts with all peers. */
  readonly announce: () => void = oneAtATime(async () => {
    await this.#pieces.census.ask(this.#pieces.roster.peers());
    this.found();
  });
  /** Proposes a list for each awaited group that all nodes run. Only the first node does, so that proposals seldom compete. */
  readonly found: () => void = oneAtATime(async () => {
    const { link, roster, parts, census, founding } = this.#pieces;
    if (roster.idsOf("joining", "member", "leaving")[0] !== link.host.id) return;
    for (const group of parts.awaited)
      if (census.missingFor(group).length === 0) await founding.propose(group, parts.shardCounts.get(group));
  });
  readonly #reconcile: () => void = oneAtATime(() => this.#pieces.groups.reconcile());

  constructor(pieces: Pieces) {
    this.#pieces = pieces;
  }

  /** Runs until the stack closes. */
  async run(): Promise<void> {
    const { link, roster, parts } = this.#pieces;
    const { host, closed } = link;
    // A node with a new address must reach all peers, because they cannot reach it.
    await Promise.allSettled(roster.peers().map((peer) => roster.exchange(peer)));
    this.announce();
    for (let round = host.random.between(0, 1_000); ; round++) {
      await sleep(host.clock, roundMs, closed);
      const peers = roster.peers();
      if (peers.length > 0) this.#compare(peers[round % peers.length]!).catch(() => {});
      if (parts.awaited.length > 0) this.announce();
      // A new group waits for all of the host's peers, and the program may still list a removed node there.
      for (const id of roster.idsOf("removed"))
        if (id !== host.id && !this.#dropped.has(id)) {
          this.#dropped.add(id);
          host.transport.disconnect(id);
        }
      this.#reconcile();
    }
  }

  digestFor(peer: NodeId): number {
    const { link, roster, census } = this.#pieces;
    const pair = [link.host.id, peer].sort();
    return crc32(
      new TextEncoder().encode(JSON.stringify([roster.summaryFor(pair), census.summaryFor(pair)])),
    );
  }

  async #compare(peer: NodeId): Promise<void> {
    const { link, roster, census } = this.#pieces;
    const { rpc, methods, closed: signal } = link;
    const isSame = await rpc.call(peer, methods.compare, this.digestFor(peer), { signal, ...quickCall });
    if (isSame) return;
    await roster.exchange(peer);
    await census.ask([peer]);
  }
}
