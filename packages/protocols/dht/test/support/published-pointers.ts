import { joined as corrected, type Pointers } from "../../src/core/chord/pointers.ts";
import type { Contact } from "../../src/gen/dht.ts";

// The rules of the Chord papers (2001 and 2003), planted instead of the corrected ones: see planted.ts.
export { following, isCloser, isNearer, type Pointers } from "../../src/core/chord/pointers.ts";

/** Join: only the successor is known at first. */
export function joined(self: Contact, behind: Contact, successors: readonly Contact[]): Pointers {
  return corrected(
    self,
    behind,
    successors.map(() => successors[0]!),
  );
}

/** Stabilize, the successor is dead: removes it without a replacement at the end. */
export function withoutSuccessor(own: Pointers): Pointers {
  return { ...own, successors: [...own.successors.slice(1), own.successors.at(-1)!] };
}
