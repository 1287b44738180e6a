import { type DocumentVersion, encodeDocumentVersion, encodeVersion } from "@coterie/crdt";
import { authors, difference, emptyLike, type Moment, restore, valueAt } from "@coterie/crdt/history";
import { isDate } from "@coterie/node-kit";
import type { Content } from "../content.ts";
import { RequestError } from "../errors.ts";
import { usersFrom } from "./claims.ts";
import type { DocumentHistory, HistoryWait, SavedVersion, VersionRef } from "./interface.ts";
import { decodeJson, decodeState, momentOf, type Reference, type Requests } from "./wire.ts";

/** How a client or the server's own program reaches the history of a document. */
export interface HistorySource {
  /** Any replica of the document, for its schema. */
  model(): Content;
  request<Method extends keyof Requests>(
    method: Method,
    body: Requests[Method],
    wait: HistoryWait,
  ): Promise<Uint8Array>;
}

/** The server only sends encoded states. The caller decodes and compares them, so values of any codec arrive unchanged. */
export function historyFrom<Value>({ model, request }: HistorySource): DocumentHistory<Value> {
  const fetch = async (reference: Reference, withClaims: boolean, wait: HistoryWait) => {
    const { bytes, claims } = decodeState(await request("state", { ...reference, withClaims }, wait));
    return { moment: momentOf(model(), reference, bytes), userOf: usersFrom(claims) };
  };
  const momentAt = async (version: VersionRef, wait: HistoryWait): Promise<Moment> =>
    (await fetch(referenceTo(version), false, wait)).moment;
  return {
    list: async (wait = {}) =>
      (decodeJson(await request("list", {}, wait)) as SavedVersion[]).map(savedVersionOf),
    save: async (name, wait = {}) =>
      savedVersionOf(decodeJson(await request("save", { name }, wait)) as SavedVersion),
    read: async (version, wait = {}) => valueAt(await momentAt(version, wait)) as Value,
    async load(version, wait = {}) {
      const moment = await momentAt(version, wait);
      if (moment.version === undefined) return moment.content;
      const copy = emptyLike(moment.content, { unsafeReplicaId: moment.content.replica });
      restore(copy, moment);
      return copy;
    },
    async diff(from, to, wait = {}) {
      const [earlier, later] = [referenceTo(from), to === undefined ? {} : referenceTo(to)];
      const [before, after] = await Promise.all([fetch(earlier, false, wait), fetch(later, true, wait)]);
      return difference(before.moment, after.moment, { userOf: after.userOf });
    },
    async authors(version, wait = {}) {
      const { moment, userOf } = await fetch(version === undefined ? {} : referenceTo(version), true, wait);
      return authors(moment.content, { version: moment.version, userOf });
    },
    restore: async (version, wait = {}) => void (await request("restore", referenceTo(version), wait)),
    remove: async (id, wait = {}) => void (await request("remove", { id }, wait)),
  };
}

type VersionFields = Pick<SavedVersion, "id" | "timeMs" | "users"> & Partial<SavedVersion>;

/** Drops other properties, and restores the undefined ones that JSON omits. */
export function savedVersionOf({ id, name, timeMs, users, savedBy }: VersionFields): SavedVersion {
  return { id, name, timeMs, users, savedBy };
}

function referenceTo(version: VersionRef): Reference {
  if (typeof version === "string") return { id: version };
  if (isDate(version) && !Number.isNaN(version.getTime())) return { timeMs: version.getTime() };
  if (version instanceof Map) return { version: [...encodeVersion(version)] };
  if ((version as DocumentVersion | undefined)?.seen instanceof Map)
    return { version: [...encodeDocumentVersion(version as DocumentVersion)] };
  throw new RequestError(
    "invalid",
    "A version must be an id from list(), a valid Date, or a result of version().",
  );
}
