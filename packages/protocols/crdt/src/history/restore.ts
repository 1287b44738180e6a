import { checkVersion } from "../arguments.ts";
import { assign } from "../document/assign/plan.ts";
import type { DocumentReplica } from "../document/document-replica.ts";
import { checkNotErased } from "../document/history/time-travel.ts";
import type { DocumentVersion } from "../document/version.ts";
import type { Version } from "../sequence/version.ts";
import type { Text } from "../text/text.ts";
import { type Content, engineOf, stateOf, type VersionOf } from "./content.ts";

/** A text or document at one of its versions; by default, the current one. */
export interface Moment<C extends Content = Content> {
  readonly content: C;
  readonly version?: VersionOf<C> | undefined;
}

/**
 * The string of a text, or the plain data of a document. Throws HistoryNotKeptError if content of the version was erased, also
 * for a text, and UnknownVersionError if the replica lacks changes in the version.
 */
export function valueAt({ content, version }: Moment): unknown {
  if (stateOf(content) !== undefined) {
    const document = content as unknown as DocumentReplica;
    return version === undefined ? document.value() : document.at(version as DocumentVersion);
  }
  if (version === undefined) return content.toString();
  checkNotErased(engineOf(content), checkTextVersion(version));
  return (content as Text).at(version as Version);
}

/**
 * Makes a text or document equal to an earlier state, by writing the difference as one new transaction. Concurrent changes of
 * other replicas survive. Parts that cannot take their earlier value, such as a `gSet` or a `maxRegister`, stay as they are.
 */
export function restore<C extends Content>(content: C, earlier: Moment<C>): void {
  const value = valueAt(earlier as Moment);
  const state = stateOf(content);
  if (state === undefined) (content as Text).update(value as string);
  else assign(state.writing, [], value, true);
}

export function checkTextVersion(version: unknown): Version {
  checkVersion(version);
  return version as Version;
}
