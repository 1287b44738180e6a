import type { Hash } from "./hash.ts";
import type { Header } from "./header.ts";

/** A header with its position in the chain. */
export interface ChainHeader {
  readonly hash: Hash;
  readonly header: Header;
  readonly height: number;
  /** Total work of the chain up to this header. */
  readonly work: bigint;
  /** Undefined for the first known header. */
  readonly parent: ChainHeader | undefined;
  /** An earlier ancestor, used to skip headers. The first header points to itself. */
  readonly jump: ChainHeader;
}

/**
 * Returns the `jump` of a new header. Jump lengths follow the digits of the height in skew binary (Myers, "An applicative
 * random-access stack", 1983), so that any ancestor is found in O(log height) with one additional pointer per header.
 */
export function jumpFrom(parent: ChainHeader): ChainHeader {
  const { jump } = parent;
  return parent.height - jump.height === jump.height - jump.jump.height ? jump.jump : parent;
}

/** Returns the ancestor at a height, or the header itself. Undefined if the height is below the first known header. */
export function ancestorOf(entry: ChainHeader, height: number): ChainHeader | undefined {
  let at: ChainHeader | undefined = entry;
  while (at && at.height > height) at = at.jump.height >= height && at.jump !== at ? at.jump : at.parent;
  return at?.height === height ? at : undefined;
}

/** The difference between two branches: headers to remove (`undone`, newest first) and to add (`done`, oldest first). */
export interface Change {
  readonly undone: readonly ChainHeader[];
  readonly done: readonly ChainHeader[];
}

export function changeBetween(from: ChainHeader, to: ChainHeader): Change {
  const undone: ChainHeader[] = [];
  const done: ChainHeader[] = [];
  let [left, right] = [from, to];
  while (left !== right) {
    if (left.height >= right.height) {
      undone.push(left);
      left = left.parent!;
    } else {
      done.push(right);
      right = right.parent!;
    }
  }
  return { undone, done: done.reverse() };
}
