import { errorText, type Host, StoppedError, TimeoutError, type Wait } from "@coterie/node-kit";
import type { Documents } from "./documents.ts";
import { type ChangesResponse, PeerCalls } from "./peer-calls.ts";
import { within } from "./within.ts";

/** With `keepAll`, how often a server asks each peer for its changes. */
const POLL_MS = 5_000;
const RETRY_MS = 500;
/** How long the opening of an unknown document waits for peers. */
const PATIENCE_MS = 2_000;
const SYNCHRONIZE_MS = 60_000;
/** The number of documents that are copied from one peer at a time. */
const COPIES_MAX = 4;

interface Source {
  /** This server has all changes of the peer up to this one. */
  copied: Pick<ChangesResponse, "process" | "lastChange">;
  running?: Promise<void> | undefined;
  /** The round that begins after the running one. */
  queued?: Promise<void> | undefined;
  /** Whether the peer has not answered the last request for an unknown document. */
  isSilent: boolean;
}

/** Copies documents from other servers, whether or not pages have them open. */
export class Copier {
  readonly #host: Host;
  readonly #documents: Documents;
  readonly #peers: () => readonly string[];
  readonly #calls: PeerCalls;
  readonly #sources = new Map<string, Source>();
  #warned = "";
  #cancel: (() => void) | undefined;
  #isClosed = false;

  constructor(host: Host, documents: Documents, peers: () => readonly string[], keepAll: boolean) {
    this.#host = host;
    this.#documents = documents;
    this.#peers = peers;
    this.#calls = new PeerCalls(host, documents, peers, (peer) => this.#copyFrom(peer));
    documents.fetch = (name) => this.#fetch(name);
    if (keepAll) this.#schedulePoll(RETRY_MS);
  }

  /** Asks all peers for a document that this server lacks. Resolves once a peer has sent it, or none has it. Never throws. */
  async #fetch(name: string): Promise<void> {
    const found = Promise.withResolvers<void>();
    const awaited = this.#peers().map((peer) => {
      const source = this.#sourceOf(peer);
      const copied = this.#copy(peer, name).then((isCopied) => {
        source.isSilent = false;
        if (isCopied) found.resolve();
      });
      const ended = copied.catch(() => {});
      // A failed peer delays only the first document.
      return source.isSilent ? undefined : { source, ended };
    });
    const pending = new Set(awaited.filter((one) => one !== undefined));
    const ends = [...pending].map((one) => one.ended.then(() => pending.delete(one)));
    await within(this.#host.clock, { timeoutMs: PATIENCE_MS }, name, () =>
      Promise.race([found.promise, Promise.all(ends)]),
    ).catch(() => {
      for (const { source } of pending) source.isSilent = true;
    });
  }

  /** Resolves once this server has the documents of all peers, and they have this server's documents. */
  async synchronize({ signal, timeoutMs = SYNCHRONIZE_MS }: Wait = {}): Promise<void> {
    const { clock } = this.#host;
    const failures = new Map<string, unknown>();
    let isOver = false;
    const exchange = async (peer: string): Promise<void> => {
      failures.set(peer, "no answer yet");
      while (!isOver && this.#peers().includes(peer)) {
        if (this.#isClosed) throw new StoppedError("The document server was closed.");
        try {
          await this.#copyFrom(peer);
          await this.#calls.askToCopy(peer);
          break;
        } catch (error) {
          failures.set(peer, error);
          await new Promise<void>((resolve) => clock.wake(clock.now() + RETRY_MS, resolve));
        }
      }
      failures.delete(peer);
    };
    try {
      await within(clock, { signal, timeoutMs }, "", () => Promise.all(this.#peers().map(exchange)));
    } catch (error) {
      if (!(error instanceof TimeoutError) || signal?.aborted) throw error;
      const reasons = [...failures].map(([peer, reason]) => `${peer} (${errorText(reason)})`).join(", ");
      throw new TimeoutError(
        `The documents were not synchronized within ${timeoutMs} ms with ${reasons}. Are these servers up, and is this server one of their peers? Call synchronize again to continue.`,
      );
    } finally {
      isOver = true;
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#cancel?.();
    this.#calls.close();
  }

  #schedulePoll(inMs: number): void {
    const { clock } = this.#host;
    this.#cancel = clock.wake(clock.now() + inMs, () => {
      // A peer may be down. The next poll tries again.
      for (const peer of this.#peers())
        if (!this.#sourceOf(peer).running) this.#copyFrom(peer).catch(() => {});
      this.#schedulePoll(POLL_MS);
    });
  }

  #sourceOf(peer: string): Source {
    let source = this.#sources.get(peer);
    if (source !== undefined) return source;
    const peers = this.#peers();
    for (const known of this.#sources.keys()) if (!peers.includes(known)) this.#sources.delete(known);
    source = { copied: { process: "", lastChange: 0 }, isSilent: false };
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
            failure ??= error;
          });
      };
      await Promise.all(Array.from({ length: COPIES_MAX }, copyNext));
      after = page.next;
    } while (after !== undefined);
    if (this.#isClosed) throw new StoppedError("The document server was closed.");
    if (failure !== undefined) throw failure;
    source.copied = { process: first.process, lastChange: first.lastChange };
  }

  async #copyIfDifferent(peer: string, name: string, digest: string): Promise<void> {
    const documents = this.#documents;
    if (!documents.catalog.has(name) || (await documents.digestOf(name)) !== digest)
      await this.#copy(peer, name);
  }

  /** Resolves with whether the peer had changes that this server lacked, once they are on disk. */
  async #copy(peer: string, name: string): Promise<boolean> {
    const documents = this.#documents;
    const version = await documents.visit(name, ({ source }) => source.version());
    const update = await this.#calls.updateSince(peer, name, version);
    if (update !== undefined) await documents.merge(name, update);
    return update !== undefined;
  }

  #warn(what: string, error: unknown): void {
    if (what !== this.#warned) this.#host.warn?.(`${what}: ${errorText(error)}`);
    this.#warned = what;
  }
}
