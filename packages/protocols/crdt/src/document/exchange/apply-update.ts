import { HistoryForgottenError } from "../../errors.ts";
import { decodeKeyedUpdate } from "../../legacy/keyed.ts";
import { decodeShort, isShort } from "../../legacy/short-update.ts";
import { REPLICAS_MAX } from "../../sequence/options.ts";
import { findReplica, type MissingCause, nameOfDigest } from "../../sequence/replicas.ts";
import type { DocumentState } from "../document-state.ts";
import { epochAfter } from "../epoch.ts";
import { beginEpoch } from "../forgetting/new-epoch.ts";
import { FORMAT, isStored } from "../formats/head.ts";
import type { Section, UnknownReplica, Update } from "../formats/outline.ts";
import { decodeUpdate } from "../formats/update.ts";
import { countOf } from "../history/history.ts";
import { BASE } from "../version.ts";
import { type Checked, check, commit, missingCause } from "./exchange.ts";
import { applyKeystroke } from "./keystroke.ts";
import { missingChangesIn } from "./merge.ts";

/**
 * Applies an update completely or not at all. Returns the number of new operations, or -1 if the update is buffered because
 * operations are missing.
 */
export function applyUpdate(state: DocumentState, bytes: Uint8Array): number {
  const { history, epoch, events } = state;
  const mayLoad = history.size + epoch.number === 0 && isStored(bytes);
  // Loading is far cheaper than replaying, but only a replay gives a history that begins with the empty document.
  if (mayLoad && !history.base) return replaceState(state, bytes);
  let update: Update | UnknownReplica;
  try {
    update = decoded(state, bytes);
  } catch (error) {
    // A new replica can load a whole document, even if history has been discarded.
    if (error instanceof HistoryForgottenError && mayLoad) return replaceState(state, bytes);
    throw error;
  }
  if ("digest" in update) {
    // Do not buffer an update with an ambiguous digest. It will be requested again, with full ids.
    return update.isAmbiguous
      ? -1
      : waitFor(state, bytes, { replica: nameOfDigest(update.digest), from: 0, to: 1 });
  }
  // Merging would leave a gap in the history. Loading also takes the state at which the stored history begins.
  if (update.state && history.base && mayLoad) return replaceState(state, bytes);
  const typed = applyKeystroke(state, update);
  if (typed > 0) {
    events.raise("remote");
    return typed;
  }
  const missing = missingDependency(state, update);
  if (missing !== undefined) return waitFor(state, bytes, missing);
  if (update.epoch.number < epoch.number) {
    // An update from an earlier epoch cannot be applied, but it is harmless if all of its operations are known.
    if (replicaWithNews(state, update) === undefined) return 0;
    throw new HistoryForgottenError("The update is from before history was discarded.");
  }
  const checked = validated(state, update);
  commit(state, checked, events);
  events.raise("remote");
  return checked.size;
}

/** Removes and returns the pending updates whose dependencies have arrived. */
export function takeReadyUpdates(state: DocumentState): Uint8Array[] {
  return state.pending.takeReady((id) => {
    if (id === BASE) return state.epoch.number;
    const next = state.history.next(id);
    // Only a digest of the missing replica's id may be known.
    return next > 0 || findReplica(state.known, id) === undefined ? next : 1;
  });
}

function waitFor({ pending }: DocumentState, bytes: Uint8Array, missing: MissingCause): -1 {
  pending.admit(bytes.length, 0);
  pending.hold(bytes, missing);
  return -1;
}

/** Replaces the state of a new replica with a whole document. */
function replaceState(state: DocumentState, bytes: Uint8Array): number {
  const { contents, events } = state;
  // An edit without effect leaves an empty part, which lacks the placeholder of later epochs.
  contents.replaceSequences(new Map());
  events.unfollowOthers();
  try {
    state.load(bytes, replicasMaxOf(state));
  } catch (error) {
    contents.lattices.clear();
    contents.replaceSequences(new Map());
    throw error;
  }
  events.documentLoaded(contents);
  return state.history.size;
}

/** For a whole document, returns what is new in it. */
function decoded(state: DocumentState, bytes: Uint8Array): Update | UnknownReplica {
  if (isStored(bytes)) return missingChangesIn(bytes, state);
  if (bytes?.[1] === FORMAT) return decodeUpdate(bytes, state);
  return isShort(bytes) ? decodeShort(bytes, state) : decodeKeyedUpdate(bytes, state.contents.lattices);
}

function replicasMaxOf({ options }: DocumentState): number {
  return Math.min(options.replicasMax ?? REPLICAS_MAX, REPLICAS_MAX);
}

/** A replica with new operations in the update; undefined if the update contains no new operations. */
function replicaWithNews(
  { history }: DocumentState,
  { sections }: Pick<Update, "sections">,
): string | undefined {
  const isNew = ({ replica, from, runs }: Section): boolean => from + countOf(runs) > history.next(replica);
  return sections.find(isNew)?.replica;
}

/** The first missing operations, or the missing epoch, that an update depends on. */
function missingDependency(state: DocumentState, update: Update): MissingCause | undefined {
  const { epoch, history } = state;
  const { number, mark, base } = update.epoch;
  const isNext = number > epoch.number;
  if (isNext && (!update.withBase || number > epoch.number + 1))
    return { replica: BASE, from: epoch.number, to: number };
  if (
    number >= epoch.number &&
    mark !== (isNext ? epochAfter(epoch, base, isLegacyEpoch(state, update)) : epoch).mark
  )
    throw new HistoryForgottenError("The sender of the update discarded history at another version.");
  if (isNext)
    for (const [replica, to] of base) {
      const from = history.next(replica);
      if (from < to) return { replica, from, to };
    }
  return missingCause(state, update);
}

/** Validates an update. If the update begins a new epoch, it is validated against the state at the start of that epoch. */
function validated(state: DocumentState, update: Update): Checked {
  const { number, base } = update.epoch;
  const checked = (): Checked => check(state, update, replicasMaxOf(state), state.events);
  return number === state.epoch.number
    ? checked()
    : beginEpoch(state, base, checked, isLegacyEpoch(state, update));
}

/** Whether version 1 has begun the next epoch. */
function isLegacyEpoch({ epoch }: DocumentState, { epoch: { mark, base } }: Update): boolean {
  return mark === epochAfter(epoch, base, true).mark;
}
