import { CorruptBytesError } from "../../errors.ts";
import { type RawData, readRaw } from "../../legacy/raw.ts";
import { DocumentState, type OpenOptions } from "../document-state.ts";
import { encodeDocument } from "../formats/document.ts";
import type { Schema } from "../schema/schema.ts";
import { applyUpdate, takeReadyUpdates } from "./apply-update.ts";

/** Maximum nesting of raw documents. Each program with an older schema that has forwarded the document has added a level. */
const DEPTH_MAX = 32;

/** Creates or decodes a document. */
export function openState(
  schema: Schema,
  options: OpenOptions,
  bytes: Uint8Array | undefined,
): DocumentState {
  const raw = bytes && readRaw(bytes, options.compression);
  if (raw) return rebuilt(schema, options, raw, 0);
  const state = new DocumentState(schema, options);
  if (bytes !== undefined) state.load(bytes);
  return state;
}

function rebuilt(schema: Schema, options: OpenOptions, raw: RawData, depth: number): DocumentState {
  if (depth === DEPTH_MAX) throw new CorruptBytesError("raw documents are nested too deeply");
  const state = new DocumentState(schema, options);
  state.load(raw.document);
  for (const update of raw.updates) receiveUpdate(state, update, depth + 1);
  state.taken = state.history.next(state.replica);
  return state;
}

/** Applies an update or a document. Returns the number of new operations, or -1 if the update is buffered. */
export function receiveUpdate(state: DocumentState, bytes: Uint8Array, depth = 0): number {
  const { contents, options } = state;
  contents.includeLattices();
  const raw = readRaw(bytes, options.compression);
  // Its changes from before history was discarded are rebased there, and invalid bytes change nothing here.
  const whole = raw && encodeDocument(rebuilt(contents.root, options, raw, depth), { history: true });
  return applyUpdate(state, whole ?? bytes);
}

/**
 * Applies pending updates whose dependencies have arrived. Invalid updates are dropped, because the `apply` call that received
 * them has already returned.
 */
export function applyWaiting(state: DocumentState): number {
  let applied = 0;
  for (;;) {
    const ready = takeReadyUpdates(state);
    if (ready.length === 0) return applied;
    for (const bytes of ready) {
      try {
        applied += Math.max(0, applyUpdate(state, bytes));
      } catch {}
    }
  }
}
