import type { Clock, Wait } from "@coterie/ports";
import type { HeldLocks, Locks } from "./held-locks.ts";
import type { ApiRequest } from "./request.ts";

export interface ApiEntry {
  readonly key: string;
  readonly revision: number;
  readonly valueBytes: Uint8Array;
  /** Response headers that describe the value. By default, its type is `application/octet-stream`. */
  readonly headers?: Readonly<Record<string, string>>;
}

/** Changes of different keys. They take effect together, and only if all conditions hold. */
export interface Write {
  /** The revision that each key must have. A missing key has the revision 0, and `present` accepts any other. */
  readonly conditions: readonly (readonly [key: string, revision: number | "present"])[];
  readonly puts: readonly (readonly [key: string, value: string | Uint8Array])[];
  readonly removals: readonly string[];
  /** The request's headers, if the only value is the body of a `PUT`. */
  readonly header?: ApiRequest["header"];
}

export type WriteResult =
  /** The new revision of each put, and whether a removal has found its key. */
  | { readonly revisions: readonly number[]; readonly hasRemoved: boolean; readonly unmet?: undefined }
  /** The first key whose condition fails, and its current revision. */
  | { readonly unmet: { readonly key: string; readonly revision: number } };

export interface ApiKeys {
  get(key: string, consistency: "linearizable" | "stale", wait: Wait): Promise<ApiEntry | null>;
  /** The entries in the order of their keys. */
  list(prefix: string, wait: Wait): Promise<Iterable<ApiEntry> | AsyncIterable<ApiEntry>>;
  write(write: Write, wait: Wait): Promise<WriteResult>;
}

/** Each method resolves with the resulting members. The request's `name` is the id of the node to add or remove. */
export type ApiMembers = Record<
  "list" | "add" | "remove",
  (request: ApiRequest) => Promise<readonly object[]>
>;

/** What the API needs from a node. A node without `locks` or `members` does not get their routes. */
export interface ApiBackend {
  readonly clock: Clock;
  readonly keys: ApiKeys;
  readonly locks?: { readonly held: HeldLocks; open(wait: Wait): Locks | Promise<Locks> } | undefined;
  readonly members?: ApiMembers | undefined;
}
