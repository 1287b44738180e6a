import type { Host, NodeId } from "@coterie/host";
import { haveSameNodes } from "../core/paxos-commit/acceptor-lists.ts";
import type { Identity } from "../gen/commit.ts";

export const wallOf = ({ clock }: Host): number => Math.max(0, Math.floor(clock.wall()));

/** Returns the identity of a log in this start. That is `found` itself if nothing has changed. */
export function identityOf(host: Host, found: Identity | undefined, acceptors: readonly NodeId[]): Identity {
  const [restoredAt, now] = [host.restoredAt ?? 0, wallOf(host)];
  let identity = found;
  // A copy may lack decisions and promises, even if it is adopted. So it knows no more than a new log about what it lacks.
  if (identity?.restoredAt !== restoredAt) {
    const name = host.random.uint32().toString(36);
    const createdAt = Math.max(now, found?.createdAt ?? 0);
    identity = { acceptors: [], acceptorsChangedAt: 0, ...found, name, createdAt, restoredAt, upgradedAt: 0 };
  }
  if (acceptors.length === 0 || haveSameNodes(identity.acceptors, acceptors)) return identity;
  const acceptorsChangedAt = identity.acceptors.length > 0 ? Math.max(now, identity.acceptorsChangedAt) : 0;
  return { ...identity, acceptors: [...acceptors], acceptorsChangedAt };
}
