import { type Host, nextOpening } from "@coterie/node-kit";
import {
  CallTimeoutError,
  createRpc,
  createStreams,
  type Method,
  type Rpc,
  type Streams,
  UnreachableError,
} from "@coterie/node-kit/rpc";
import { jsonCodec } from "@coterie/node-kit/wire";
import { isDamage, SnapshotCorruptError } from "@coterie/storage";
import { DocumentDeletedError } from "../../errors.ts";
import type { Documents } from "../documents/documents.ts";
import { digestOfVersion } from "../storage/saver.ts";

// The field names of requests and responses are part of the protocol. Bytes are written in base64.

interface ChangesRequest extends Pick<ChangesResponse, "process" | "lastChange"> {
  readonly after: string | undefined;
}

/** The documents that have changed after the change in the request. All documents, if the request names another process. */
export interface ChangesResponse {
  /** Identifies the server's process, in which the changes are numbered. */
  readonly process: string;
  readonly lastChange: number;
  readonly documents: readonly (readonly [name: string, digest: string])[];
  readonly next?: string | undefined;
}

interface UpdateRequest {
  readonly name: string;
  readonly version: string;
  readonly summary?: string | undefined;
  /** The caller's file is damaged. A peer with a damaged file then answers at once, so that two repairs never wait for each other. */
  readonly isRepair?: boolean;
}

/** A short update, or the name of a stream with a long update. Empty if the caller lacks nothing. */
interface UpdateResponse {
  readonly update?: string;
  readonly stream?: string;
  readonly isDeleted?: boolean;
  /** The peer's file, if it is damaged. */
  readonly damaged?: Pick<SnapshotCorruptError, "file" | "sequence" | "offset">;
}

/** Selects the clients whose rights are checked again. */
export interface ClientSelection {
  /** Only clients that have this document open. Default: all documents. */
  readonly document?: string | undefined;
  /** Only clients of this user, as named by `authorize`. Default: all users. */
  readonly user?: string | undefined;
}

/** What a server does when a peer asks for it. */
export interface PeerActions {
  copyFrom(peer: string): Promise<void>;
  reauthorize(clients: ClientSelection): Promise<void>;
}

function method<Request, Response>(name: string): Method<Request, Response> {
  return { name, request: jsonCodec(), response: jsonCodec() };
}

const methods = {
  changes: method<ChangesRequest, ChangesResponse>("Changes"),
  update: method<UpdateRequest, UpdateResponse>("Update"),
  /** Asks a server to copy the caller's documents. */
  copy: method<object, object>("Copy"),
  delete: method<{ readonly name: string }, object>("Delete"),
  reauthorize: method<ClientSelection, object>("Reauthorize"),
};

const PAGE_MAX = 100;
/** Longer updates are sent as streams, which do not delay other messages. */
const SHORT_BYTES_MAX = 16_384;
/** A stream can be started for this long, and resumed for this long after its last reader has stopped. */
const OFFER_MS = 30_000;
const OFFERS_MAX = 64;
/** How often a call checks that its server is still a peer. */
const RECHECK_MS = 500;
const callOptions = { silenceMs: 30_000, retryMs: 500 };

/** The requests by which servers copy documents from each other. Only peers get an answer. */
export class PeerCalls {
  readonly #host: Host;
  readonly #documents: Documents;
  readonly #peers: () => readonly string[];
  readonly #rpc: Rpc;
  readonly #streams: Streams;
  readonly #process: string;
  /** Functions that withdraw the offered streams, oldest first. */
  readonly #offers = new Set<() => void>();
  #lastOffer = 0;

  constructor(host: Host, documents: Documents, peers: () => readonly string[], actions: PeerActions) {
    this.#host = host;
    this.#documents = documents;
    this.#peers = peers;
    // The epoch alone is not unique: it begins again on an empty disk.
    const { random } = nextOpening(host, "crdt-sync/calls");
    this.#process = `${host.epoch}.${host.clock.wall()}.${random.fork("crdt-sync").float()}`;
    this.#rpc = createRpc(host, { channel: "crdt-sync/calls", answersMax: 64 });
    this.#streams = createStreams(host, { channel: "crdt-sync/copies" });
    const serve = <Request, Response>(
      served: Method<Request, Response>,
      handle: (request: Request, from: string) => Promise<Response>,
    ): void => {
      const handleIfPeer = (request: Request, { from }: { readonly from: string }): Promise<Response> => {
        if (!peers().includes(from)) throw new Error(`${from} is not one of the peers of ${host.id}.`);
        return handle(request, from);
      };
      this.#rpc.serve(served, handleIfPeer, { once: true });
    };
    serve(methods.changes, (request) => this.#listChanges(request));
    serve(methods.update, (request, from) => this.#readUpdate(from, request).catch(describeDamage));
    serve(methods.copy, (_, from) => actions.copyFrom(from).then(() => ({})));
    serve(methods.delete, ({ name }) => documents.deletion.delete(name).then(() => ({})));
    serve(methods.reauthorize, (clients) => actions.reauthorize(clients).then(() => ({})));
  }

  changes(peer: string, request: ChangesRequest): Promise<ChangesResponse> {
    return this.#call(peer, methods.changes, request);
  }

  /**
   * Returns the peer's changes to a document that a version lacks; undefined if there are none. Throws `DocumentDeletedError`,
   * and `SnapshotCorruptError` if the peer's file is damaged. Calls `onStream` once the peer has offered a long update.
   */
  async updateSince(
    peer: string,
    name: string,
    version: Uint8Array,
    {
      isRepair = false,
      summary,
      onStream,
    }: {
      readonly summary?: Uint8Array | undefined;
      readonly isRepair?: boolean;
      readonly onStream?: (() => void) | undefined;
    } = {},
  ): Promise<Uint8Array | undefined> {
    const request = { name, version: base64(version), summary: summary && base64(summary), isRepair };
    const { update, stream, isDeleted, damaged } = await this.#call(peer, methods.update, request);
    if (isDeleted) throw new DocumentDeletedError(name);
    if (damaged) {
      const what = `this file of the document ${name} is on the server ${peer}`;
      throw new SnapshotCorruptError(damaged.file, damaged.sequence, damaged.offset, what);
    }
    if (stream === undefined) return update === undefined ? undefined : bytesOf(update);
    onStream?.();
    return this.#whilePeer(peer, methods.update.name, async (signal) => {
      const pieces: Uint8Array[] = [];
      for await (const piece of this.#streams.fetch(peer, stream, { signal })) pieces.push(piece);
      return new Uint8Array(Buffer.concat(pieces));
    });
  }

  /** Resolves once the peer has this server's documents. */
  async askToCopy(peer: string): Promise<void> {
    await this.#call(peer, methods.copy, {});
  }

  async askToDelete(peer: string, name: string): Promise<void> {
    await this.#call(peer, methods.delete, { name });
  }

  async askToReauthorize(peer: string, clients: ClientSelection): Promise<void> {
    await this.#call(peer, methods.reauthorize, clients);
  }

  #call<Request, Response>(
    peer: string,
    called: Method<Request, Response>,
    request: Request,
  ): Promise<Response> {
    return this.#whilePeer(peer, called.name, (signal) =>
      this.#rpc.call(peer, called, request, { ...callOptions, signal }),
    );
  }

  /** Aborts `act` with `UnreachableError` once the server is no longer a peer, for example because it was declared failed. */
  async #whilePeer<T>(peer: string, what: string, act: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const { clock } = this.#host;
    const controller = new AbortController();
    const schedule = (): (() => void) =>
      clock.wake(clock.now() + RECHECK_MS, () => {
        if (this.#peers().includes(peer)) cancel = schedule();
        else controller.abort(new UnreachableError(peer, what));
      });
    let cancel = schedule();
    try {
      return await act(controller.signal);
    } finally {
      cancel();
    }
  }

  /** Whether an error of these calls means that the peer does not answer. */
  isSilence(error: unknown): boolean {
    return error instanceof CallTimeoutError || error instanceof UnreachableError;
  }

  close(): void {
    for (const withdraw of this.#offers) withdraw();
    this.#rpc[Symbol.dispose]();
    this.#streams[Symbol.dispose]();
  }

  async #listChanges({ process, lastChange: known, after }: ChangesRequest): Promise<ChangesResponse> {
    const { catalog } = this.#documents;
    const { lastChange } = catalog;
    const since = process === this.#process ? known : 0;
    const { names, next } = catalog.page({ after, limit: PAGE_MAX, since });
    const documents: [string, string][] = [];
    // If a document cannot be read, the caller gets the error when it asks for that document.
    for (const name of names) documents.push([name, await this.#documents.digestOf(name).catch(() => "")]);
    return { process: this.#process, lastChange, documents, next };
  }

  async #readUpdate(
    peer: string,
    { name, version, summary, isRepair }: UpdateRequest,
  ): Promise<UpdateResponse> {
    if (this.#documents.isDeleted(name)) return { isDeleted: true };
    if (!this.#documents.catalog.has(name)) return {};
    if (isRepair) await this.#documents.demandIntact(name);
    if ((await this.#documents.digestOf(name)) === digestOfVersion(bytesOf(version))) return {};
    const caller = {
      version: bytesOf(version),
      summary: summary === undefined ? undefined : bytesOf(summary),
    };
    const update = await this.#documents.visit(name, ({ source }) => source.missingIn(caller));
    if (update === undefined) return {};
    return update.length <= SHORT_BYTES_MAX
      ? { update: base64(update) }
      : { stream: this.#offer(peer, update) };
  }

  /** Returns the name of a new stream, which only this peer may read. */
  #offer(peer: string, bytes: Uint8Array): string {
    const { clock } = this.#host;
    const name = `${this.#process}.${++this.#lastOffer}`;
    let readers = 0;
    const offer = this.#streams.offer(name, (offset, { from, signal }) => {
      if (from !== peer) throw new Error(`This stream is not for ${from}.`);
      readers++;
      cancel();
      signal.addEventListener("abort", () => {
        if (--readers === 0 && this.#offers.has(withdraw)) cancel = withdrawLater();
      });
      return [bytes.subarray(offset)];
    });
    const withdraw = (): void => {
      cancel();
      offer[Symbol.dispose]();
      this.#offers.delete(withdraw);
    };
    const withdrawLater = (): (() => void) => clock.wake(clock.now() + OFFER_MS, withdraw);
    let cancel = withdrawLater();
    this.#offers.add(withdraw);
    const [oldest] = this.#offers;
    if (this.#offers.size > OFFERS_MAX) oldest!();
    return name;
  }
}

/** Damage is an answer, not an error, because an error would make the caller's `synchronize` fail. */
function describeDamage(error: unknown): UpdateResponse {
  if (!isDamage(error)) throw error;
  const { file, sequence, offset } = error as SnapshotCorruptError;
  return { damaged: { file, sequence, offset } };
}

const base64 = (bytes: Uint8Array): string => Buffer.from(bytes).toString("base64");
const bytesOf = (text: string): Uint8Array => new Uint8Array(Buffer.from(text, "base64"));
