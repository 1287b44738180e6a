import type { CommittedLog } from "@coterie/log-engine";
import type { ConsensusNode } from "./member.ts";

type AnyMember = ConsensusNode<never, never, unknown, never, unknown>;

/** The committed entries of a member that this package has opened. For backups. */
export const committedLogOf = (member: object): CommittedLog => (member as AnyMember).committedLog;

/** Keeps a member that this package has opened from appending commands, until the result is called once. For backups. */
export const holdProposals = (member: object): (() => void) => (member as AnyMember).holdProposals();

/** Keeps a member that this package has opened from appending the commands of others, until it closes. For a last upload. */
export const refuseForwarded = (member: object): void => (member as AnyMember).refuseForwarded();
