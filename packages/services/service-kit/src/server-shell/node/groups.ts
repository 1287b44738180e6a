import type { Consensus, Role } from "@coterie/log-engine";
import type { NodeId } from "@coterie/ports";
import { isChanging } from "../../blocks/index.ts";

/** This node's member of any replicated group. */
export type Group = Omit<Consensus<never, never, never, never>, "propose" | "read" | "openSession">;

/** The open groups of this node, by name. */
export type OpenGroups = ReadonlyMap<string, Group>;

/** A replicated group, as one of its members sees it. */
export interface GroupStatus {
  /** Null while there is no leader. */
  readonly leader: NodeId | null;
  readonly voters: readonly NodeId[];
  /** Members that have all data and no vote. */
  readonly learners: readonly NodeId[];
  /** Whether a change of the members has begun and is not complete. */
  readonly isChanging: boolean;
  readonly role: Role;
  readonly term: number;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  readonly lastIndex: number;
  readonly snapshotIndex: number;
}

export function statusOf(group: Group): GroupStatus {
  const status = group.status();
  const { leader, voters, learners, role, term, commitIndex, appliedIndex, lastIndex, snapshotIndex } =
    status;
  const indexes = { commitIndex, appliedIndex, lastIndex, snapshotIndex };
  return { leader, voters, learners, isChanging: isChanging(group), role, term, ...indexes };
}

export function statusOfAll(groups: OpenGroups): Record<string, GroupStatus> {
  return Object.fromEntries([...groups].map(([name, group]) => [name, statusOf(group)]));
}
