import { type Entry, EntryKind } from "@coterie/log-engine";
import { type Batch, type Block, type Decision, Head, type Vote } from "../../gen/bft.ts";

/**
 * Converts a decided block to log entries, starting at `index`: a header with the commit, then each batch followed by its
 * commands. The term of an entry is the block's height.
 */
export function entriesOf(
  { height, previous, time, batches, validators }: Block,
  commit: readonly Vote[],
  index: number,
): Entry[] {
  const head = Head.encode({ previous, validators, commit: [...commit] }).finish();
  const entries: Entry[] = [];
  const add = (kind: Entry["kind"], origin: string, id: number, data: Uint8Array): void =>
    void entries.push({ index: index + entries.length, term: height, kind, time, origin, id, data });
  add(EntryKind.NOOP, "", 0, head);
  for (const { origin, sequence, commands, signature } of batches) {
    add(EntryKind.NOOP, origin, sequence, signature);
    for (const { id, data } of commands) add(EntryKind.COMMAND, origin, id, data);
  }
  return entries;
}

/** Restores a block and its commit from all its entries. */
export function decisionOf([first, ...entries]: readonly Entry[]): Decision {
  const { previous, validators, commit } = Head.decode(first!.data);
  const batches: Batch[] = [];
  for (const { kind, origin, id, data } of entries)
    if (kind === EntryKind.NOOP) batches.push({ origin, sequence: id, commands: [], signature: data });
    else batches.at(-1)!.commands.push({ id, data });
  return { block: { height: first!.term, previous, time: first!.time, batches, validators }, commit };
}
