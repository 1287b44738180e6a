import { OptionError } from "../errors.ts";

/** How many acceptors must promise, and how many must accept. */
export interface Quorums {
  readonly prepare: number;
  readonly accept: number;
}

/**
 * Checks that every prepare quorum intersects every accept quorum, so that a proposer learns of every value that a quorum has
 * accepted (Flexible Paxos). Without `chosen`, both quorums are majorities. If only one quorum is given, the other becomes the
 * smallest safe quorum. Throws `OptionError`.
 */
export function quorumsOf(acceptors: number, chosen: Partial<Quorums> = {}): Quorums {
  checkSizes(acceptors, chosen);
  const majority = Math.floor(acceptors / 2) + 1;
  const { prepare = acceptors + 1 - (chosen.accept ?? majority), accept = acceptors + 1 - prepare } = chosen;
  if (prepare + accept <= acceptors)
    throw new OptionError(
      `Quorums of ${prepare} and ${accept} among ${acceptors} acceptors might not intersect. Their sum must be more than ${acceptors}.`,
    );
  return { prepare, accept };
}

function checkSizes(acceptors: number, chosen: Partial<Quorums>): void {
  for (const [name, size] of Object.entries(chosen))
    if (!Number.isSafeInteger(size) || size < 1 || size > acceptors)
      throw new OptionError(
        `The ${name} quorum must be an integer from 1 to ${acceptors}, the acceptors; not ${size}.`,
      );
}
