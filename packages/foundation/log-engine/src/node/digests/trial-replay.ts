import { sleep } from "@coterie/node-kit";
import { Replica, type StateMachine } from "@coterie/state-machine";
import { sessionLimits } from "@coterie/state-machine/internal";
import { logStart, type Position } from "../../core/log.ts";
import { type Digest, type Entry, EntryKind, FirstEntry } from "../../gen/log.ts";
import { inOneChunk, inPieces, inTurns } from "../../long-tasks.ts";
import type { OpenedLog } from "../open.ts";

const sliceBytes = 16_384;

/**
 * Applies a member's log to a second state, which no query has touched, and returns a digest for the same entry as `like`.
 * Resolves with undefined if the member no longer has the entries, or if anything fails.
 */
export async function trialReplay(
  opened: OpenedLog,
  twin: StateMachine<unknown, unknown, unknown, unknown>,
  like: Digest,
  signal: AbortSignal,
): Promise<Digest | undefined> {
  const { host, durable } = opened;
  const pause = (): Promise<void> => sleep(host.clock, 0, signal);
  const { latest } = durable.snapshots;
  let position: Position = latest?.meta ?? logStart;
  if (position.index > like.index) return undefined;
  const replica = new Replica({ fresh: () => twin } as typeof twin);
  replica.presumeLimits(sessionLimits(durable.journal.oldSessionLimits));
  try {
    if (latest) await replica.restore(inTurns(host.clock, inPieces(latest.read(0))), latest.meta);
    while (position.index < like.index) {
      await pause();
      const entries = await durable.journal.read(position.index + 1, like.index, sliceBytes);
      if (entries.length === 0) return undefined;
      for (const entry of entries) await apply(replica, entry);
      position = entries.at(-1)!;
    }
    const steps = twin.defaultDigest!({ sampleAt: like.isWhole ? undefined : like.index, like });
    let next = steps.next();
    for (; !next.done; next = steps.next()) await pause();
    return next.value?.scheme === like.scheme ? { ...like, ...next.value } : undefined;
  } catch {
    // The member's own work reports the errors of its disk and of its state machine.
    return undefined;
  }
}

async function apply(replica: Replica<unknown, unknown, unknown, unknown>, entry: Entry): Promise<void> {
  if (entry.kind === EntryKind.COMMAND) {
    while (!replica.step(entry.data, entry)) await replica.pending;
  } else if (entry.index === 1 && entry.kind === EntryKind.NOOP) {
    const { state } = FirstEntry.decode(entry.data);
    if (state.length > 0) await replica.restore(inOneChunk(state), entry);
  }
}
