import { inflateRawSync } from "node:zlib";
import { CrdtError, HistoryNotKeptError, UnknownVersionError } from "@coterie/crdt";
import {
  decodeLike,
  emptyLike,
  encodeWithoutHistory,
  type Moment,
  restore,
  valueAt,
} from "@coterie/crdt/history";
import type { Host } from "@coterie/node-kit";
import { type Content, sourceOf } from "../content.ts";
import { RequestError } from "../errors.ts";
import { chooseHistoryOptions, type HistoryOptions } from "../options.ts";
import type { ClientRequest, Handlers } from "../server/connections/requests.ts";
import type { Documents } from "../server/documents/documents.ts";
import type { SharedDocument } from "../server/documents/shared-document.ts";
import { checkedName } from "../server/names.ts";
import { timedCall } from "../server/timed-call.ts";
import type { DocumentHistory } from "./interface.ts";
import { Keeper } from "./keeper.ts";
import { historyFrom, savedVersionOf } from "./reader.ts";
import type { Recorder } from "./recorder.ts";
import {
  decodeJson,
  encodeJson,
  encodeState,
  momentOf,
  type Reference,
  type Requests,
  versionIn,
} from "./wire.ts";

const NAME_MAX = 256;
const NOTHING = new Uint8Array();

/** A request for the history of an open document. */
interface Call {
  readonly keeper: Keeper;
  readonly shared: SharedDocument;
  readonly recorder: Recorder;
  readonly user: string;
  /** Sent by a client, so it may contain anything. */
  readonly body: Readonly<Record<string, unknown>>;
}

const methods: Record<keyof Requests, { readonly writes: boolean; run(call: Call): Promise<Uint8Array> }> = {
  list: { writes: false, run: list },
  state: { writes: false, run: state },
  save: { writes: true, run: save },
  restore: { writes: true, run: restoreVersion },
  remove: { writes: true, run: remove },
};

/** Answers the history requests of clients and of the server's own program. */
export class Histories {
  readonly #host: Host;
  readonly #documents: Documents;
  readonly #keeper: Keeper | undefined;

  constructor(host: Host, documents: Documents, handlers: Handlers, options: boolean | HistoryOptions) {
    this.#host = host;
    this.#documents = documents;
    this.#keeper = Keeper.create(host, documents, chooseHistoryOptions(options));
    for (const method of Object.keys(methods) as (keyof Requests)[])
      handlers[`history.${method}`] = (request) => this.#handle(method, request);
  }

  of<Value>(document: string): DocumentHistory<Value> {
    let model: Content;
    return historyFrom({
      model: () => model,
      request: (method, body, wait) =>
        timedCall(this.#host.clock, wait, `The history of ${document}`, async () => {
          const request = {
            document: checkedName(document, true),
            user: "",
            mayWrite: true,
            body: encodeJson(body),
          };
          return this.#handle(method, request, ({ content }) => {
            model ??= emptyLike(content, { unsafeReplicaId: content.replica });
          });
        }),
    });
  }

  async close(): Promise<void> {
    await this.#keeper?.close();
  }

  async #handle(
    method: keyof Requests,
    { document, user, mayWrite, mayReadHistory = mayWrite, body }: ClientRequest,
    opened?: (shared: SharedDocument) => void,
  ): Promise<Uint8Array> {
    const keeper = this.#keeper;
    if (keeper === undefined)
      throw new RequestError(
        "invalid",
        "This server keeps no history. Pass history: true to serveDocuments.",
      );
    const { writes, run } = methods[method];
    if (writes && !mayWrite)
      throw new RequestError(
        "forbidden",
        `This page may only read ${document}, so it cannot ${method} versions.`,
      );
    if (!mayReadHistory)
      throw new RequestError(
        "forbidden",
        `This page may not read the history of ${document}. To allow that, let authorize return history: true.`,
      );
    const parsed = parse(body);
    return this.#documents.use(document, (shared) => {
      opened?.(shared);
      return run({ keeper, shared, recorder: shared.recorder!, user, body: parsed });
    });
  }
}

function parse(body: Uint8Array): Call["body"] {
  try {
    return { ...(decodeJson(body) as object) };
  } catch {
    throw new RequestError("invalid", "The request is not JSON.");
  }
}

async function list({ keeper, shared }: Call): Promise<Uint8Array> {
  return encodeJson(
    await keeper.withArchive(shared.name, (archive) => archive.entries().map(savedVersionOf)),
  );
}

async function save({ keeper, shared, recorder, user, body: { name } }: Call): Promise<Uint8Array> {
  if (typeof name !== "string" || name === "" || name.length > NAME_MAX)
    throw new RequestError("invalid", `A version's name must have 1 to ${NAME_MAX} characters.`);
  const snapshot = recorder.snapshot();
  const version = { ...snapshot, name, ...(user !== "" && { savedBy: user }) };
  const added = await keeper.withArchive(shared.name, (archive) => keeper.add(archive, version));
  if (added === undefined) {
    const { versionsMax, bytesMax } = keeper.options;
    throw new RequestError(
      "limit",
      `There is no room for this version (${snapshot.state.length} bytes) within versionsMax (${versionsMax}) and three quarters of bytesMax (${bytesMax}). Remove a named version, or raise these options of history.`,
    );
  }
  recorder.markSaved(snapshot);
  return encodeJson(savedVersionOf(added));
}

async function remove({ keeper, shared, body: { id } }: Call): Promise<Uint8Array> {
  await keeper.withArchive(shared.name, (archive) => {
    if (!archive.entries().some((entry) => entry.id === id)) throw notFound();
    archive.remove(id as string);
  });
  return NOTHING;
}

async function state(call: Call): Promise<Uint8Array> {
  const { keeper, shared, recorder, body } = call;
  const bytes = await bytesFor(call, referenceIn(body));
  const claims = body.withClaims === true ? await keeper.claims(shared.name, recorder.witness) : [];
  return encodeState({ bytes, claims });
}

async function restoreVersion(call: Call): Promise<Uint8Array> {
  const { shared, recorder, user } = call;
  const reference = referenceIn(call.body);
  const earlier = momentOf(shared.content, reference, await bytesFor(call, reference));
  demandOpen(shared);
  catchUpWith(earlier, shared);
  // The current state must be on disk as a version before it is replaced, because the process may end between the two writes.
  recorder.saveNow();
  await call.keeper.settled(shared.name);
  demandOpen(shared);
  // Clients may have changed the document in the meantime.
  if (recorder.changedMs !== undefined) recorder.saveNow();
  // The restore has its own replica id, so that it is credited to its user like an update of a client.
  const replica = `${shared.content.replica}.${recorder.restores++}`;
  const copy = decodeLike(shared.content, shared.content.encode(), { unsafeReplicaId: replica });
  restore(copy, earlier);
  const update = copy.takeUpdate();
  if (update !== undefined) await shared.write({ replica, user }, update);
  // Waits for the version with the state before.
  await call.keeper.settled(shared.name);
  return NOTHING;
}

function demandOpen({ isClosed }: SharedDocument): void {
  if (isClosed) throw new RequestError("unavailable", "The document was closed. Try again.");
}

/** A version of another server may have changes that have not arrived here. Restoring it would write them a second time. */
function catchUpWith({ content }: Moment, shared: SharedDocument): void {
  try {
    const missing = sourceOf(content).since(shared.source.version());
    if (missing !== undefined) shared.applyFromServer(missing);
  } catch (error) {
    // The version is from before history was discarded.
    if (!(error instanceof CrdtError)) throw error;
  }
}

/** The encoded document for a reference. */
async function bytesFor({ keeper, shared, recorder }: Call, reference: Reference): Promise<Uint8Array> {
  const { content } = shared;
  const { id, timeMs = Number.POSITIVE_INFINITY, version } = reference;
  if (version !== undefined) {
    checkKept(content, reference);
    return content.encode({ history: true });
  }
  // No version has the latest changes yet.
  const isCurrent = timeMs >= (recorder.changedMs ?? keeper.nowMs);
  if (id === undefined && isCurrent) return encodeWithoutHistory(content);
  const found = await keeper.withArchive(shared.name, (archive) =>
    archive.entries().findLast((entry) => (id === undefined ? entry.timeMs <= timeMs : entry.id === id)),
  );
  if (found !== undefined) return inflateRawSync(found.state);
  throw id === undefined
    ? new RequestError("not-found", "No version is that old. list() has the oldest.")
    : notFound();
}

function checkKept(content: Content, reference: Reference): void {
  try {
    valueAt({ content, version: versionIn(content, reference) });
  } catch (error) {
    if (error instanceof HistoryNotKeptError)
      throw new RequestError(
        "not-found",
        "The server does not keep this state. Its history was off then, or was shortened for bytesMax or forgetAfter. Use a version from list().",
      );
    if (error instanceof UnknownVersionError)
      throw new RequestError("not-found", "The version has changes that the server has not received.");
    if (error instanceof CrdtError)
      throw new RequestError("invalid", "This is not a version of this document.");
    throw error;
  }
}

function referenceIn({ id, timeMs, version }: Call["body"]): Reference {
  if (typeof id === "string") return { id };
  if (typeof timeMs === "number") return { timeMs };
  if (Array.isArray(version) && version.every((byte) => typeof byte === "number")) return { version };
  if ((id ?? timeMs ?? version) === undefined) return {};
  throw new RequestError("invalid", "The request does not name a version.");
}

function notFound(): RequestError {
  return new RequestError(
    "not-found",
    "No version has this id. Pass an id from list(), not a name. A user or the bounds of history may also have removed the version.",
  );
}
