import { OptionError } from "@coterie/options";
import type { Wait } from "@coterie/ports";
import { SessionRequests } from "@coterie/service-kit/internal";
import { limits } from "../core/limits.ts";
import type { File } from "../core/machine.ts";
import { isWithin } from "../core/path.ts";
import type { Page } from "../core/tree.ts";
import { DeniedError, FullError } from "../errors.ts";
import type { Cache, Files } from "../files.ts";
import type { CoordinationLog, Sessions } from "../options.ts";

interface CachedFolder {
  readonly folder: string;
  /** The number of the request for the cache. */
  readonly number: number;
  /** The session in which writers wait for this node. */
  awaitedIn: number | undefined;
}

/** This node's caches. As with locks, the next renewal of the session makes up for lost messages. */
export class Caches {
  readonly #log: CoordinationLog;
  readonly #timeoutMs: number;
  readonly #sessions: Sessions;
  readonly #newNumber: () => number;
  readonly #folders: SessionRequests<CachedFolder>;
  /** The latest revision that this node's copy of the state includes. */
  revision = 0;

  constructor(log: CoordinationLog, timeoutMs: number, sessions: Sessions, newNumber: () => number) {
    this.#log = log;
    this.#timeoutMs = timeoutMs;
    this.#sessions = sessions;
    this.#newNumber = newNumber;
    this.#folders = new SessionRequests(
      () => sessions.session,
      (session, number, cached) => this.#send(session, number, cached),
    );
  }

  /** The cache reads from `files` while its copy may be out of date. */
  open(folder: string, files: Files): Cache {
    if (this.#folders.size >= limits.cachesMax)
      throw new FullError(`one node caches ${limits.cachesMax} folders`);
    const number = this.#newNumber();
    const cached: CachedFolder = { folder, number, awaitedIn: undefined };
    this.#folders.add(number, cached);
    return new FolderCache(cached, files, this);
  }

  /** Whether writers to the folder wait for this node. */
  isAwaited(cached: CachedFolder): boolean {
    const { session, isAlive } = this.#sessions;
    return cached.awaitedIn !== undefined && cached.awaitedIn === session && isAlive;
  }

  close(cached: CachedFolder): void {
    cached.awaitedIn = undefined;
    if (this.#folders.delete(cached.number)) this.#sessions.renewNow();
  }

  async #send(session: number, number: number, cached: CachedFolder): Promise<void> {
    const wait = { timeoutMs: this.#timeoutMs };
    const { folder } = cached;
    const result = await this.#log.propose({ type: "cache", session, request: number, folder }, wait);
    if ("refused" in result) {
      if (result.refused === "session") this.#sessions.end(session);
      // The next renewal tries again: this node may have the right by then.
      else if (result.refused === "denied") throw new DeniedError(result.right, result.path);
      return;
    }
    // From now on, writers wait for this node. The node still has to apply the earlier changes.
    await this.#log.barrier(wait);
    // A restored snapshot may contain changes that were not reported individually.
    const revision = (await this.#log.read({ type: "revision" }, { consistency: "stale" })) as number;
    this.revision = Math.max(this.revision, revision);
    if (this.#folders.get(number)) cached.awaitedIn = session;
  }

  /** The requests for caches that this node still needs. */
  get live(): Iterable<number> {
    return this.#folders.numbers;
  }

  /** The revision that this node's caches include; undefined if there are none. */
  get seen(): number | undefined {
    return this.#folders.size > 0 ? this.revision : undefined;
  }

  onRenewed(): void {
    this.#folders.repeat();
  }

  /** Must be called when a writer waits for a session's caches. */
  onAwaited(session: number): void {
    if (session === this.#sessions.session) this.#sessions.renewNow();
  }
}

/** Reads a folder from this node's copy of the state while writers wait for this node, and otherwise from the group. */
class FolderCache implements Cache {
  readonly #cached: CachedFolder;
  readonly #files: Files;
  readonly #caches: Caches;
  /** Files that were read since the last change, because most reads are of the same few files. */
  readonly #read: Map<string, File | null> = new Map();
  #readAt = -1;

  constructor(cached: CachedFolder, files: Files, caches: Caches) {
    this.#cached = cached;
    this.#files = files;
    this.#caches = caches;
  }

  get isCurrent(): boolean {
    return this.#caches.isAwaited(this.#cached);
  }

  async read(path: string, wait: Wait = {}): Promise<File | null> {
    if (!this.isCurrent) return this.#files.read(this.#checked(path), wait);
    wait.signal?.throwIfAborted();
    const { revision } = this.#caches;
    if (this.#readAt !== revision || this.#read.size >= limits.pageMax) this.#read.clear();
    this.#readAt = revision;
    const known = this.#read.get(path);
    if (known !== undefined) return copyOf(known);
    const file = await this.#files.read(this.#checked(path), { ...wait, consistency: "stale" });
    // The file may be older than a revision that has arrived meanwhile.
    if (revision === this.#caches.revision) this.#read.set(path, copyOf(file));
    return file;
  }

  async list(path: string, options: Parameters<Cache["list"]>[1] = {}): Promise<Page> {
    const consistency = this.isCurrent ? "stale" : "linearizable";
    return this.#files.list(this.#checked(path), { ...options, consistency });
  }

  #checked(path: string): string {
    const { folder } = this.#cached;
    if (typeof path === "string" && !isWithin(folder, path))
      throw new OptionError(`${path} is not in ${folder}, the folder of this cache.`);
    return path;
  }

  [Symbol.dispose](): void {
    this.#caches.close(this.#cached);
  }
}

/** Callers may modify the content that they get, so each caller gets a copy. */
function copyOf(file: File | null): File | null {
  if (file === null) return null;
  const { content } = file;
  return { ...file, content: typeof content === "string" ? content : Uint8Array.from(content) };
}
