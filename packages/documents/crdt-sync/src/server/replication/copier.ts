import { endsWithin, errorText, type Host, StoppedError, TimeoutError } from "@coterie/node-kit";
import type { Wait } from "@coterie/ports";
import { isDamage } from "@coterie/storage";
import { DocumentDeletedError } from "../../errors.ts";
import type { Documents } from "../documents/documents.ts";
import { isCompanion } from "../names.ts";
import { timedCall } from "../timed-call.ts";
import { type ChangesResponse, type ClientSelection, PeerCalls } from "./peer-calls.ts";
import type { CopySources } from "./repairs.ts";

/** How often a server asks each peer for its changes. */
const POLL_MS = 5_000;
const RETRY_MS = 500;
/** How long the opening of a document waits for peers. */
const PATIENCE_MS = 2_000;
/** How long the opening of an unknown document waits for a peer that did not answer the last time. */
const SILENT_PATIENCE_MS = 100;
/** For this long after its start, a server that has reached no peer yet does not take an unknown document for a new one. */
const FIRST_CONTACT_MS = 15_000;
const REAUTHORIZE_MS = 10_000;
const SYNCHRONIZE_MS = 60_000;
/** The number of documents that are copied from one peer at a time. */
const COPIES_MAX = 4;

const NOTHING = { process: "", lastChange: 0 } as const;

/** Options of `synchronize`. */
export interface SynchronizeOptions extends Wait {
  /** Returns true for a peer that the call need not wait for, such as one whose disk hangs. It is asked repeatedly. */
  readonly except?: (peer: string) => boolean;
}

interface Source {
  /** This server has all changes of the peer up to this one. */
  copied: Pick<ChangesResponse, "process" | "lastChange">;
  /** The number of repairs before `copied` was reached. After another repair, all documents are compared again. */
  repairCount: number;
  running?: Promise<void> | undefined;
  /** The round that begins after the running one. */
  queued?: Promise<void> | undefined;
  /** Whether the peer has not answered the last request for a document. */
  isSilent: boolean;
}

/** Copies documents from other servers, whether or not clients have them open. */
export class Copier implements CopySources {
  readonly #host: Host;
  readonly #documents: Documents;
  readonly #peers: () => readonly string[];
  readonly #calls: PeerCalls;
  readonly #sources = new Map<string, Source>();
  #firstContactByMs: number;
  readonly #closed = Promise.withResolvers<void>();
  #repairCount = 0;
  #warned = "";
  #cancel: (() => void) | undefined;
  #isClosed = false;

  constructor(
    host: Host,
    documents: Documents,
    peers: () => readonly string[],
    reauthorize: (clients: ClientSelection) => Promise<void> = async () => {},
  ) {
    this.#host = host;
    this.#documents = documents;
    this.#peers = peers;
    this.#calls = new PeerCalls(host, documents, peers, {
      copyFrom: (peer) => this.#copyFrom(peer),
      reauthorize,
    });
    this.#firstContactByMs = host.clock.now() + FIRST_CONTACT_MS;
    documents.tellDeleted = (peer, name) => void this.#calls.askToDelete(peer, name).catch(() => {});
    documents.fetch = (name) => this.#fetch(name);
    documents.repairs.sources = this;
  }

  /** Begins to copy the changes of the peers in the background. */
  startPolling(): void {
    this.#schedulePoll(RETRY_MS);
  }

  /**
   * Merges the peers' changes to a document. A peer that is down delays only the first document. Throws `SnapshotCorruptError`
   * if only a peer has the document and its file is damaged, because the document would look new.
   */
  async #fetch(name: string): Promise<void> {
    const { clock } = this.#host;
    const isUnknown = !this.#documents.catalog.has(name);
    const firstAnswer = Promise.withResolvers<void>();
    let damage: unknown;
    /** The copies that are still arriving, by peer. */
    const arriving = new Map<string, Promise<unknown>>();
    const asked = this.#peers().map(async (peer) => {
      const source = this.#sourceOf(peer);
      const onStream = (): void => void arriving.set(peer, ended);
      const answered = this.#copy(peer, name, onStream).then(
        () => true,
        (error: unknown) => {
          if (isDamage(error)) damage = error;
          return !this.#calls.isSilence(error);
        },
      );
      const ended: Promise<void> = answered.then((isAnswered) => {
        arriving.delete(peer);
        if (!isAnswered) return;
        source.isSilent = false;
        this.#firstContactByMs = 0;
        firstAnswer.resolve();
      });
      if (source.isSilent && !isUnknown) return;
      const timeoutMs = source.isSilent ? SILENT_PATIENCE_MS : PATIENCE_MS;
      if (!(await endsWithin(clock, ended, { timeoutMs }))) source.isSilent = !arriving.has(peer);
    });
    await Promise.all(asked);
    const timeoutMs = this.#firstContactByMs - clock.now();
    if (isUnknown && asked.length > 0 && timeoutMs > 0 && !this.#isClosed)
      await endsWithin(clock, Promise.race([firstAnswer.promise, this.#closed.promise]), { timeoutMs });
    // Without its first copy, the document would look new. A stream ends by itself if its peer falls silent.
    while (arriving.size > 0 && !this.#documents.catalog.has(name)) await Promise.race(arriving.values());
    if (damage !== undefined && !this.#documents.catalog.has(name)) throw damage;
  }

  /** Once one peer has sent its copy, the others get only a short time. */
  async copiesOf(name: string, version: Uint8Array): Promise<readonly Uint8Array[]> {
    const copies: Uint8Array[] = [];
    const firstCopy = Promise.withResolvers<void>();
    let deleted: DocumentDeletedError | undefined;
    const ask = async (peer: string): Promise<void> => {
      const copy = await this.#calls
        .updateSince(peer, name, version, { isRepair: true })
        .catch((error: unknown) => {
          if (error instanceof DocumentDeletedError) deleted = error;
        });
      if (copy) copies.push(copy);
      if (copy || deleted) firstCopy.resolve();
    };
    const all = Promise.all(this.#peers().map(ask));
    await Promise.race([all, firstCopy.promise]);
    await endsWithin(this.#host.clock, all, { timeoutMs: PATIENCE_MS });
    if (deleted !== undefined) {
      // Not awaited, because the deletion waits for the opening that has called this method.
      if (!isCompanion(name)) this.#documents.deletion.delete(name).catch(() => {});
      throw deleted;
    }
    // A peer that has not answered may have changes that this server had already copied once.
    if (copies.length > 0) this.#repairCount++;
    return [...copies];
  }

  async awaitPeers(): Promise<boolean> {
    const { clock } = this.#host;
    if (this.#peers().length > 0) return false;
    while (this.#peers().length === 0 && clock.now() < this.#firstContactByMs && !this.#isClosed)
      await endsWithin(clock, this.#closed.promise, { timeoutMs: RETRY_MS });
    return this.#peers().length > 0 && !this.#isClosed;
  }

  /** Tells the peers that a document was deleted. Peers that miss it learn it when they next open or copy the document. */
  async spreadDeletion(name: string): Promise<void> {
    const told = Promise.allSettled(this.#peers().map((peer) => this.#calls.askToDelete(peer, name)));
    await endsWithin(this.#host.clock, told, { timeoutMs: PATIENCE_MS });
  }

  /** Resolves once all peers have checked their clients' rights again. */
  async spreadReauthorization(
    clients: ClientSelection,
    { signal, timeoutMs = REAUTHORIZE_MS }: Wait,
  ): Promise<void> {
    const missing = new Set(this.#peers());
    const ask = (peer: string): Promise<boolean> =>
      this.#calls.askToReauthorize(peer, clients).then(() => missing.delete(peer));
    await timedCall(this.#host.clock, { signal, timeoutMs }, "", () =>
      Promise.allSettled([...missing].map(ask)),
    ).catch(() => signal?.throwIfAborted());
    for (const peer of missing) if (!this.#peers().includes(peer)) missing.delete(peer);
    if (missing.size > 0)
      throw new TimeoutError(
        `The pages of ${[...missing].join(", ")} may still have their old rights, because these servers have not confirmed the check. Call reauthorize again, or call it on these servers.`,
        { mayCommit: true },
      );
  }

  /** Resolves once this server has the documents of all peers, and they have this server's documents. */
  async synchronize({ signal, timeoutMs = SYNCHRONIZE_MS, except }: SynchronizeOptions = {}): Promise<void> {
    const { clock } = this.#host;
    const isAwaited = (peer: string): boolean => this.#peers().includes(peer) && !except?.(peer);
    const failures = new Map<string, unknown>();
    let isOver = false;
    const exchange = async (peer: string): Promise<void> => {
      failures.set(peer, "no answer yet");
      while (!isOver && isAwaited(peer)) {
        if (this.#isClosed) throw new StoppedError("The document server was closed.");
        try {
          const exchanged = this.#copyFrom(peer).then(() => this.#calls.askToCopy(peer));
          await this.#whileTrue(() => !isOver && isAwaited(peer), exchanged);
          break;
        } catch (error) {
          if (!isAwaited(peer)) break;
          failures.set(peer, error);
          await endsWithin(clock, this.#closed.promise, { timeoutMs: RETRY_MS });
        }
      }
      failures.delete(peer);
    };
    try {
      await timedCall(clock, { signal, timeoutMs }, "", () => Promise.all(this.#peers().map(exchange)));
    } catch (error) {
      if (!(error instanceof TimeoutError) || signal?.aborted) throw error;
      const reasons = [...failures].map(([peer, reason]) => `${peer} (${errorText(reason)})`).join(", ");
      throw new TimeoutError(
        `The documents were not synchronized within ${Math.round(timeoutMs)} ms with ${reasons}. Are these servers up, and is this server one of their peers? Call synchronize again to continue.`,
      );
    } finally {
      isOver = true;
    }
  }

  /** Waits for `work`, but only as long as `isWanted` holds, because a peer whose disk hangs keeps a call open. */
  #whileTrue(isWanted: () => boolean, work: Promise<unknown>): Promise<unknown> {
    const { clock } = this.#host;
    const unwanted = Promise.withResolvers<void>();
    let cancel = (): void => {};
    const check = (): void => {
      if (isWanted()) cancel = clock.wake(clock.now() + RETRY_MS, check);
      else unwanted.resolve();
    };
    check();
    return Promise.race([work, unwanted.promise]).finally(() => cancel());
  }

  close(): void {
    this.#isClosed = true;
    this.#closed.resolve();
    this.#cancel?.();
    this.#calls.close();
  }

  #schedulePoll(inMs: number): void {
    const { clock } = this.#host;
    this.#cancel = clock.wake(clock.now() + inMs, () => {
      // A peer may be down. The next poll tries again.
      for (const peer of this.#peers())
        if (!this.#sourceOf(peer).running) this.#copyFrom(peer).catch(() => {});
      this.#schedulePoll(this.#documents.loss.error ? RETRY_MS : POLL_MS);
    });
  }

  #sourceOf(peer: string): Source {
    let source = this.#sources.get(peer);
    if (source !== undefined) return source;
    const peers = this.#peers();
    for (const known of this.#sources.keys()) if (!peers.includes(known)) this.#sources.delete(known);
    source = { copied: NOTHING, repairCount: 0, isSilent: false };
    this.#sources.set(peer, source);
    return source;
  }

  /** Resolves once this server has everything that the peer had at the time of the call. */
  #copyFrom(peer: string): Promise<void> {
    const source = this.#sourceOf(peer);
    if (source.running === undefined) {
      source.running = this.#copyChanges(peer, source).finally(() => {
        source.running = undefined;
      });
      return source.running;
    }
    // The running round may have missed the latest changes.
    source.queued ??= Promise.allSettled([source.running]).then(() => {
      source.queued = undefined;
      return source.running ?? this.#copyFrom(peer);
    });
    return source.queued;
  }

  async #copyChanges(peer: string, source: Source): Promise<void> {
    if (source.repairCount !== this.#repairCount) source.copied = NOTHING;
    source.repairCount = this.#repairCount;
    let first: ChangesResponse | undefined;
    let failure: unknown;
    let after: string | undefined;
    do {
      const page = await this.#calls.changes(peer, { ...source.copied, after });
      first ??= page;
      source.isSilent = false;
      const left = [...page.documents];
      const copyNext = async (): Promise<void> => {
        for (let next = left.pop(); next !== undefined && !this.#isClosed; next = left.pop())
          await this.#copyIfDifferent(peer, ...next).catch((error: unknown) => {
            // One document that cannot be copied does not hold back the others, but a silent peer ends the round.
            if (this.#calls.isSilence(error) || this.#isClosed) throw error;
            if (failure === undefined)
              this.#warn(`The document ${next[0]} could not be copied from ${peer}`, error);
            // A document without a good copy must not keep the servers from becoming ready, or from leaving.
            if (!isDamage(error)) failure ??= error;
          });
      };
      await Promise.all(Array.from({ length: COPIES_MAX }, copyNext));
      after = page.next;
    } while (after !== undefined);
    if (this.#isClosed) throw new StoppedError("The document server was closed.");
    if (failure !== undefined) throw failure;
    source.copied = { process: first.process, lastChange: first.lastChange };
    await this.#documents.loss.end(peer);
  }

  async #copyIfDifferent(peer: string, name: string, digest: string): Promise<void> {
    const documents = this.#documents;
    if (documents.isDeleted(name)) return;
    if (!documents.catalog.has(name) || (await documents.digestOf(name)) !== digest)
      await this.#copy(peer, name);
  }

  /** Resolves once the peer's changes to a document are on this server's disk. */
  async #copy(peer: string, name: string, onStream?: () => void): Promise<void> {
    const documents = this.#documents;
    try {
      const [version, summary] = await documents.visit(
        name,
        ({ source }) => [source.version(), source.summary()] as const,
      );
      const update = await this.#calls.updateSince(peer, name, version, { summary, onStream });
      if (update !== undefined) await documents.merge(name, update);
    } catch (error) {
      if (!(error instanceof DocumentDeletedError)) throw error;
      if (!isCompanion(name)) await documents.deletion.delete(name);
    }
  }

  #warn(what: string, error: unknown): void {
    if (what !== this.#warned) this.#host.warn(`${what}: ${errorText(error)}`);
    this.#warned = what;
  }
}
