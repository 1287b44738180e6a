/** Chooses what an update has: the single changes of lattices, their result, or a part of the state. */
import { HistoryForgottenError } from "../../errors.ts";
import { covers, type Version } from "../../sequence/version.ts";
import { Feature } from "../feature.ts";
import type { Decoded } from "../formats/document.ts";
import type { Outline } from "../formats/outline.ts";
import { encodeUpdate } from "../formats/update.ts";
import { countOf, type Run } from "../history/history.ts";
import type { resultOf } from "../lattices/result.ts";
import type { DocumentVersion } from "../version.ts";
import type { Replica } from "./exchange.ts";
import type { readSummary, Summary, stateSince, summaryOf } from "./summary.ts";

/** The code that shortens the changes of lattices, in programs that have any. */
export const catchingUp: Feature<{
  readonly resultOf: typeof resultOf;
  readonly summaryOf: typeof summaryOf;
  readonly readSummary: typeof readSummary;
  readonly stateSince: typeof stateSince;
}> = new Feature();

/** Joining this number of changes is cheap in any document. Beyond it, a look at all lattices may be cheaper. */
const CHANGES_MIN = 64;
const EVENTS_PER_CHANGE = 8;

export const isSingle = ({ part, delta }: Run): boolean => part !== undefined || delta?.isResult === false;

/** False if the runs have their single changes, and none can remove what another has written. Their result would be no shorter. */
export function mayOverwrite(runs: readonly Run[]): boolean {
  const written = new Set<string>();
  let removesKey = false;
  for (const run of runs) {
    if (!isSingle(run)) return true;
    if (run.delta === undefined) continue;
    const keys = run.delta.deltas.map(([entry]) => entry.key);
    // The runs of several writers are not in the order of their causes.
    removesKey ||= run.delta.removesKey;
    if (written.size > 0 && (removesKey || keys.some((key) => written.has(key)))) return true;
    for (const key of keys) written.add(key);
  }
  return false;
}

/**
 * Encodes a replica's own operations from `from` on. `news` has the operations by other replicas on which they may depend: all
 * that have arrived since the last such update.
 */
export function ownUpdate(replica: Replica, self: string, from: number, news: Version): Uint8Array {
  const { history, epoch } = replica;
  const runs = history.since(self, from);
  const sections = [{ replica: self, from, runs }];
  if (runs.every(isSingle))
    return encodeUpdate(replica, { epoch, withBase: false, causes: news, sections, isOwn: true });
  // The effect of the changes includes what has arrived since. That may depend on them, so the update cannot wait for it.
  return updateFrom(replica, new Map(history.changed(epoch.base)).set(self, from), news);
}

/** Encodes the operations of some replicas, each from the given number on. */
export function updateFrom(replica: Replica, firsts: Version, causes: Version): Uint8Array {
  return encoded(replica, operationsFrom(replica, firsts, causes), true);
}

/** Encodes the operations that a replica at a version lacks. Throws the same errors as `missingAt`. */
export function updateSince(replica: Replica, version: DocumentVersion, bytes?: Uint8Array): Uint8Array {
  const summary = bytes && catchingUp.provided?.readSummary(bytes, version.seen);
  const keepsHistory = summary?.keepsHistory ?? replica.history.base !== undefined;
  return encoded(replica, missingAt(replica, version), keepsHistory, summary?.sums && summary);
}

/**
 * The operations that a replica at a version lacks. Throws HistoryForgottenError if these operations were discarded. The result
 * is empty if the other replica has discarded more history: this replica must discard the same history first.
 */
export function missingAt(source: Decoded, version: DocumentVersion): Outline {
  const { history, epoch } = source;
  if (version.epoch > epoch.number) return { epoch, withBase: false, causes: new Map(), sections: [] };
  const withBase = version.epoch === epoch.number - 1;
  if (!covers(version.seen, epoch.base) || version.epoch < epoch.number - 1)
    throw new HistoryForgottenError("The replica lacks discarded history.");
  if (version.epoch === epoch.number && version.mark !== epoch.mark)
    throw new HistoryForgottenError("The replica discarded history at another version.");
  const firsts = new Map<string, number>();
  // The update may depend on any operation that both replicas know. The receiver checks the start of the epoch separately.
  const causes = new Map<string, number>();
  for (const id of history.replicas()) {
    const [seen, next] = [version.seen.get(id) ?? 0, history.next(id)];
    if (seen < next) firsts.set(id, seen);
    else if (next !== epoch.base.get(id)) causes.set(id, next);
  }
  return { ...operationsFrom(source, firsts, causes), withBase };
}

function operationsFrom({ history, epoch }: Decoded, firsts: Version, causes: Version): Outline {
  const sections = [...firsts.keys()].sort().map((replica) => {
    const from = firsts.get(replica)!;
    return { replica, from, runs: history.since(replica, from) };
  });
  return { epoch, withBase: false, causes, sections };
}

/** The update must bring its reader to this replica's version. */
function encoded(replica: Replica, update: Outline, keepsChanges: boolean, summary?: Summary): Uint8Array {
  const { contents, history } = replica;
  const changes = update.sections.flatMap(({ runs }) => runs.filter(({ part }) => part === undefined));
  if (keepsChanges ? changes.every(isSingle) : !mayOverwrite(changes)) return encodeUpdate(replica, update);
  const { context } = contents.top;
  const count = countOf(changes);
  const isFew = count <= CHANGES_MIN || EVENTS_PER_CHANGE * count <= context.size;
  if (isFew && changes.every(({ delta }) => delta)) {
    const result = catchingUp.required.resultOf(new Set(changes.map(({ delta }) => delta!)));
    if (result) return encodeUpdate(replica, { ...update, result });
  }
  const known = new Map(context.vector.ids.map((id) => [id, context.vector.get(id)]));
  for (const { replica: id, from, runs } of update.sections)
    if (runs.some(({ part }) => part === undefined)) known.set(id, history.lastDotAt(id, from));
  const state = catchingUp.required.stateSince(contents.lattices, known, summary);
  // With a summary, the state omits removals that the reader has, so a replica to which it is forwarded needs all of that.
  return encodeUpdate(replica, { ...update, causes: summary?.seen ?? update.causes, state });
}
