import { type Entry, EntryKind } from "@coterie/log-engine";
import { noteSlice } from "../election/backlog.ts";
import { noteFirstEntry } from "../folders/charter.ts";
import { isOnlyVoter } from "../membership/first-members.ts";
import type { ReplicationState } from "../replication-state.ts";

/** The size of a slice in bytes. Entries are applied in slices, so that other work can run in between. */
const sliceBytesMax = 65_536;
/** The log's cache serves followers. A leader without any keeps only this much of what it has applied, for a member that joins. */
const loneCacheBytes = 2 ** 20;

const isCommand = ({ kind }: Entry): boolean => kind === EntryKind.COMMAND;

/**
 * Passes committed entries to the state machine once they are durable here, so that the applied state never runs ahead of this
 * member's log. The next slice follows once the previous slice is applied, so a backlog stays in the log and not in memory.
 */
export function applyCommitted(s: ReplicationState): void {
  const from = s.lastApplied.index + 1;
  const to = Math.min(s.commit, s.persistence.stable);
  if (s.applying || to < from) return;
  // The first entry is a slice of its own, so that a snapshot can keep the first state.
  const last = from === 1 && s.options.founding ? 1 : to;
  const entries = s.reader.read(s, from, last, Math.min(s.options.messageBytesMax, sliceBytesMax));
  if (entries === undefined) return;
  s.applying = true;
  noteSlice(s, to);
  if (from === 1) noteFirstEntry(s, entries[0]!);
  const { index, term, time } = entries.at(-1)!;
  s.lastApplied = { index, term, time };
  if (s.options.founding) s.lastCommand = entries.findLast(isCommand)?.index ?? s.lastCommand;
  const { changedAt } = s.members;
  if (changedAt > (s.aloneAt ?? 0) && changedAt <= index && s.options.marksFolder && isOnlyVoter(s)) {
    s.aloneAt = changedAt;
    s.persistence.stateNoted?.();
  }
  s.history.forgetBefore(index);
  s.proposals.arrived(entries, s.id);
  s.proposals.releaseBefore(term);
  s.ask({ type: "apply", entries });
  if (s.role === "leader" && s.progress.size === 0) s.log.evict(from - 1, loneCacheBytes, from - 1);
}
