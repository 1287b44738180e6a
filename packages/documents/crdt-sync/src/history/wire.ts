import { decodeDocumentVersion, decodeVersion, Reader, Writer } from "@coterie/crdt";
import { decodeLike, type Moment } from "@coterie/crdt/history";
import type { Content } from "../content.ts";
import type { Claim } from "./claims.ts";

/** A `VersionRef` as JSON. `version` is the encoded version. Without any property, it refers to the current state. */
export interface Reference {
  readonly id?: string;
  readonly timeMs?: number;
  readonly version?: readonly number[];
}

/** The requests of clients. The method is `history.` and the key; the body is the value as JSON. */
export interface Requests {
  readonly list: Record<string, never>;
  readonly save: { readonly name: string };
  readonly state: Reference & { readonly withClaims: boolean };
  readonly restore: Reference;
  readonly remove: { readonly id: string };
}

/** An encoded text or document. For a reference with a version, it includes the history. */
export interface State {
  readonly bytes: Uint8Array;
  readonly claims: readonly Claim[];
}

export const encodeJson = (value: unknown): Uint8Array => new TextEncoder().encode(JSON.stringify(value));
export const decodeJson = (bytes: Uint8Array): unknown => JSON.parse(new TextDecoder().decode(bytes));

export function encodeState({ bytes, claims }: State): Uint8Array {
  const writer = new Writer(bytes.length + 64);
  writer.block(encodeJson(claims));
  writer.raw(bytes);
  return writer.bytes();
}

export function decodeState(body: Uint8Array): State {
  const reader = new Reader(body);
  const claims = decodeJson(reader.block()) as Claim[];
  return { claims, bytes: reader.raw(reader.left) };
}

/** Decodes the state for a reference. `model` is any replica of the document. */
export function momentOf(model: Content, reference: Reference, bytes: Uint8Array): Moment {
  const version = versionIn(model, reference);
  return {
    content: decodeLike(model, bytes, { unsafeReplicaId: "~history", history: version !== undefined }),
    version,
  };
}

export function versionIn(model: Content, { version }: Reference): Moment["version"] {
  if (version === undefined) return undefined;
  return ("root" in model ? decodeDocumentVersion : decodeVersion)(Uint8Array.from(version));
}
