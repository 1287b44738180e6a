import { deleteOldest } from "@coterie/node-kit";
import type { Rpc } from "@coterie/node-kit/rpc";
import type { NodeId } from "@coterie/ports";
import type { RequestNumber } from "../gen/follow.ts";

const sendersMax = 4_096;
/** Beyond this, the oldest gap counts as seen. */
const gapsMax = 8_192;

/** The numbers belong to the rpc, because several followers may use one rpc in turn. */
const lastNumbers: WeakMap<Rpc, number> = new WeakMap();

/** Returns the number for the next command that is sent through this rpc, to this start of a member. */
export function nextNumber(rpc: Rpc, start = 0): RequestNumber {
  return { incarnation: rpc.incarnation ?? 0, sequence: (lastNumbers.get(rpc) ?? 0) + 1, start };
}

/** Called when the rpc has taken that command. Refused attempts leave no gaps. */
export function useNumber(rpc: Rpc): void {
  lastNumbers.set(rpc, nextNumber(rpc).sequence);
}

interface Seen {
  highest: number;
  /** The lower numbers that have not arrived, in rising order. Both ends are included. */
  readonly gaps: (readonly [from: number, to: number])[];
}

/** Remembers which commands have arrived at a member. The rpc recognizes a duplicate only while it stores the response. */
export class Duplicates {
  /** The least recent sender comes first. */
  readonly #senders: Map<string, Seen> = new Map();

  /** Records a command, and returns whether it may have arrived before. */
  has(node: NodeId, { incarnation, sequence }: RequestNumber): boolean {
    const key = `${node} ${incarnation}`;
    const seen = this.#senders.get(key) ?? { highest: 0, gaps: [] };
    if (!this.#senders.delete(key) && this.#senders.size >= sendersMax) deleteOldest(this.#senders);
    this.#senders.set(key, seen);
    const { highest, gaps } = seen;
    if (sequence > highest) {
      if (sequence > highest + 1) gaps.push([highest + 1, sequence - 1]);
      seen.highest = sequence;
    } else {
      const at = gaps.findLastIndex(([from]) => from <= sequence);
      const [from, to] = gaps[at] ?? [0, -1];
      if (sequence > to) return true;
      const rest = [[from, sequence - 1] as const, [sequence + 1, to] as const];
      gaps.splice(at, 1, ...rest.filter(([first, last]) => first <= last));
    }
    if (gaps.length > gapsMax) gaps.shift();
    return false;
  }
}
