import type { Host } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import { haveSameNodes } from "../core/paxos-commit/acceptor-lists.ts";
import type { Identity } from "../gen/commit.ts";

export const wallOf = ({ clock }: Host): number => Math.max(0, Math.floor(clock.wall()));

/** How a node takes part in decisions in this start. */
export interface Roles {
  readonly acceptors: readonly NodeId[];
  /** Whether it is a member of a log of decisions. */
  readonly isVoter: boolean;
}

/** Returns the identity of a log in this start. That is `found` itself if nothing has changed. */
export function identityOf(host: Host, found: Identity | undefined, { acceptors, isVoter }: Roles): Identity {
  const [restoredAt, now] = [host.restoredAt ?? 0, wallOf(host)];
  let identity = found;
  // A copy may lack decisions and promises, even if it is adopted. So it knows no more than a new log about what it lacks.
  if (identity?.restoredAt !== restoredAt) {
    const name = host.random.uint32().toString(36);
    const createdAt = Math.max(now, found?.createdAt ?? 0);
    const renewed = { name, createdAt, restoredAt, upgradedAt: 0, isUpgradedVoter: false };
    identity = { acceptors: [...acceptors], acceptorsChangedAt: 0, ...found, ...renewed };
  }
  if (identity.isUpgradedVoter && !isVoter) identity = { ...identity, isUpgradedVoter: false };
  if (acceptors.length === 0 || haveSameNodes(identity.acceptors, acceptors)) return identity;
  const acceptorsChangedAt = Math.max(now, identity.acceptorsChangedAt);
  return { ...identity, acceptors: [...acceptors], acceptorsChangedAt };
}
