import type { CommittedLog } from "@coterie/log-engine";

export const committedLogs: WeakMap<object, CommittedLog> = new WeakMap();

/** The committed entries of a member that this package has opened. For backups. */
export const committedLogOf = (member: object): CommittedLog => committedLogs.get(member)!;

export const holders: WeakMap<object, () => () => void> = new WeakMap();

/** Keeps a member that this package has opened from appending commands, until the result is called once. For backups. */
export const holdProposals = (member: object): (() => void) => holders.get(member)!();
