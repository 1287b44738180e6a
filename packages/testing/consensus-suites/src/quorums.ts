// Quorums of folders. These functions do not use the core's own, so that a bug there is noticed.
import type { Configuration, Folder, Member } from "@coterie/log-engine";

/** The mark of a voter that `recoverQuorum` has named. */
const anyFolder = -1;

type Holds = (voter: Member) => boolean;

/** Whether this folder of the voter's node has the vote. */
export function lists({ mark }: Member, folder: Folder): boolean {
  return mark === undefined ? folder.isOriginal : mark === folder.mark || mark === anyFolder;
}

/** Whether enough voters hold an entry to commit it. In a joint configuration, this must be true for both sets of voters. */
export function mayCommit(configuration: Configuration, holds: Holds): boolean {
  return ofBoth(configuration, holds, (those, all, commitQuorum) =>
    commitQuorum === undefined ? those * 2 > all : those >= commitQuorum,
  );
}

/** Whether these voters can elect a leader. They must be a majority and intersect every commit quorum. */
export function mayElect(configuration: Configuration, holds: Holds): boolean {
  return ofBoth(
    configuration,
    holds,
    (those, all, commitQuorum = all) => those * 2 > all && all - those < commitQuorum,
  );
}

/** Folders that could elect a leader under one configuration while the others elect or commit under the other. */
export function splitOf(one: Configuration, other: Configuration): string[] | undefined {
  const nameOf = ({ id, mark }: Member): string => `${id} (${mark ?? "unmarked"})`;
  const voters = [one, other].flatMap(({ voters, outgoing }) => [...voters, ...outgoing]);
  const folders = [...new Set(voters.filter(({ mark }) => mark !== 0).map(nameOf))];
  for (let subset = 0; subset < 2 ** folders.length; subset++) {
    const side = folders.filter((_, i) => subset & (1 << i));
    const isHere: Holds = (voter) => side.includes(nameOf(voter));
    const isThere: Holds = (voter) => voter.mark !== 0 && !isHere(voter);
    const splits = (here: Configuration, there: Configuration): boolean =>
      mayElect(here, isHere) && (mayElect(there, isThere) || mayCommit(there, isThere));
    if (splits(one, other) || splits(other, one)) return side;
  }
  return undefined;
}

function ofBoth(
  { voters, outgoing, commitQuorum, outgoingCommitQuorum }: Configuration,
  holds: Holds,
  isEnough: (those: number, all: number, commitQuorum: number | undefined) => boolean,
): boolean {
  const of = (some: readonly Member[], quorum: number | undefined): boolean =>
    some[0]?.set === undefined
      ? isEnough(some.filter(holds).length, some.length, quorum)
      : isHeavy(some, holds);
  return of(voters, commitQuorum) && (outgoing.length === 0 || of(outgoing, outgoingCommitQuorum));
}

function isHeavy(voters: readonly Member[], holds: Holds): boolean {
  const balance = new Map<number | undefined, number>();
  for (const voter of voters) {
    const { set, weight = 0 } = voter;
    if (weight > 0) balance.set(set, (balance.get(set) ?? 0) + (holds(voter) ? weight : -weight));
  }
  return [...balance.values()].reduce((sum, value) => sum + (value > 0 ? 1 : -1), 0) > 0;
}
