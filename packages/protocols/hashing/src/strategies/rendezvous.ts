import type { HashOptions, Key } from "../hash/key.ts";
import { negativeLog, toUnitInterval } from "../hash/logarithm.ts";
import { HASHES, mix } from "../hash/mix.ts";
import type { Node } from "../node.ts";
import { checkedNodes, type Roster } from "../roster.ts";
import { Candidates } from "./preference.ts";
import { Strategy, throwNoNodes } from "./strategy.ts";

/** A node's 32-bit score for a hash: uniform, and independent of the other nodes' scores. Signed. */
function scoreOf(roster: Roster, index: number, hash: number): number {
  return mix(Math.imul(hash ^ roster.first[index]!, roster.second[index]!));
}

/**
 * Rendezvous or highest random weight hashing (Thaler and Ravishankar, 1998): the node with the highest score for the
 * key wins. It needs no table, moves the fewest keys and has exact shares, but each lookup scores every node.
 *
 * Weights use the logarithmic method: the node with the lowest -ln(u) / weight wins, where u is its score mapped to (0,
 * 1). These costs are exponentially distributed, so a node wins with a probability in proportion to its weight, and a
 * change of a node's weight moves only keys to or from that node. Equal weights need no logarithm.
 *
 * `owner` O(nodes). `owners` O(nodes * count). `add` and `remove` O(1).
 */
export class Rendezvous extends Strategy {
  readonly strategy = "rendezvous";
  readonly #candidates: Candidates = new Candidates(this.roster);

  constructor(nodes: Iterable<string | Node> = [], options: HashOptions = {}) {
    super(options);
    for (const node of checkedNodes(nodes)) this.add(node);
  }

  owner(key: Key): string {
    return this.roster.ids[this.indexAt(this.keys.bits(key))] ?? throwNoNodes();
  }

  protected indexAt(hash: number): number {
    return this.roster.equalWeights ? this.#highestScore(hash) : this.#lowestCost(hash);
  }

  protected choose(hash: number, count: number): number[] {
    const { roster } = this;
    this.#candidates.clear();
    for (let index = 0; index < roster.size; index++)
      this.#candidates.add(
        index,
        negativeLog(toUnitInterval(scoreOf(roster, index, hash))) / roster.weights[index]!,
      );
    return this.#candidates.cheapest(count);
  }

  #highestScore(hash: number): number {
    const { first, second } = this.roster;
    const size = this.size;
    let best = 0;
    let highest = -1;
    for (let index = 0; index < size; index++) {
      const score = mix(Math.imul(hash ^ first[index]!, second[index]!)) >>> 0;
      if (score < highest || (score === highest && !this.roster.precedes(index, best))) continue;
      best = index;
      highest = score;
    }
    return best;
  }

  #lowestCost(hash: number): number {
    const { roster } = this;
    let best = 0;
    let lowest = Infinity;
    for (let index = 0; index < roster.size; index++) {
      const score = scoreOf(roster, index, hash) >>> 0;
      const weight = roster.weights[index]!;
      // Because -ln(u) >= 1 - u, most nodes are ruled out without a logarithm.
      if ((HASHES - 1 - score) / HASHES > lowest * weight) continue;
      const cost = negativeLog(toUnitInterval(score)) / weight;
      if (cost > lowest || (cost === lowest && !roster.precedes(index, best))) continue;
      best = index;
      lowest = cost;
    }
    return best;
  }
}
