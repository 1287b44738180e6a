import type { Host } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import { TimeoutError } from "../errors.ts";

/** This node did not learn a chosen value in time. */
export class UndecidedError extends TimeoutError {
  constructor(what: string, timeoutMs: number, mayCommit: boolean, obstacle: string) {
    super(what, timeoutMs, null, mayCommit);
    const retry = mayCommit ? " The value may still be chosen: propose again to learn which one is." : "";
    this.message = `${what} was not answered within ${Math.round(timeoutMs)} ms. ${obstacle}${retry}`;
  }
}

interface Awaited {
  readonly acceptors: readonly NodeId[];
  /** Whether this folder knows the charter. */
  readonly isBound: boolean;
  readonly silent: readonly NodeId[];
  /** The acceptors whose folders do not count. */
  readonly replaced: readonly NodeId[];
  /** The hosts that a founding waits for. */
  readonly peers: { readonly silent: readonly NodeId[]; readonly objecting: readonly NodeId[] } | undefined;
}

/** Says whom a call has waited for, and the way out. */
export function obstacleOf(host: Host, { acceptors, isBound, silent, replaced, peers }: Awaited): string {
  const { id, transport } = host;
  const unknown = acceptors.filter((peer) => peer !== id && transport.link && !transport.link(peer));
  const reasons: [readonly NodeId[], (ids: string) => string][] = [
    [
      silent,
      (ids) =>
        `It waits for ${ids}: open the agreement there, with the same acceptors.${isBound ? "" : " The first agreement of a list needs all its acceptors."}`,
    ],
    [unknown, (ids) => `This host has no address for ${ids}: pass peers to createHost.`],
    [
      replaced,
      (ids) =>
        `The folders of ${ids} are new or copied, and do not count. If too few others are left, use a new name, or stop all acceptors and call adoptFolder on each folder, which may lose a chosen value.`,
    ],
    [
      peers?.silent ?? [],
      (ids) => `It begins once the peers ${ids} have answered: start them, or remove them from peers.`,
    ],
    [
      peers?.objecting ?? [],
      (ids) =>
        `The peers ${ids} know an earlier agreement of this name. Restore the acceptors' folders, or use a new name.`,
    ],
  ];
  const texts = reasons.filter(([ids]) => ids.length > 0).map(([ids, text]) => text(ids.join(", ")));
  if (texts.length === 0)
    texts.push(
      `Has a node proposed, and are most of the acceptors up, ${acceptors.join(", ")}? If so, a lost folder may have split them: stop all, and call adoptFolder on each folder.`,
    );
  return [...texts, host.foundingObstacle?.() ?? ""].join(" ").trim();
}
