import type { ReadOptions } from "@coterie/log-engine";
import { TimeoutError } from "@coterie/node-kit";
import type { Clock, Wait } from "@coterie/ports";
import { rethrowAfter } from "@coterie/service-kit/internal";
import type { Changes } from "../core/history.ts";
import { limits } from "../core/limits.ts";
import type { Command, Condition, File, Result } from "../core/machine.ts";
import type { Change, Content } from "../core/state.ts";
import type { Page } from "../core/tree.ts";
import { refusalOf, WatchBehindError } from "../errors.ts";
import type {
  Cache,
  ChangeOptions,
  FileChange,
  Files,
  ListOptions,
  WatchOptions,
  WriteOptions,
} from "../files.ts";
import {
  type CoordinationLog,
  checkChanges,
  checkContent,
  checkLimit,
  checkOptionNames,
  checkPath,
  checkRevision,
  type Sessions,
} from "../options.ts";
import type { Caches } from "./caches.ts";
import type { LongPoll, Until } from "./clients/long-poll.ts";

export interface FileParts {
  readonly log: CoordinationLog;
  readonly sessions: Sessions;
  readonly clock: Clock;
  readonly timeoutMs: number;
  readonly longPoll: LongPoll;
  readonly caches: Caches;
}

const conditionOf = (lock: ChangeOptions["holding"]): Condition | undefined =>
  lock && { name: lock.name, token: lock.token, isExclusive: true };

export class FileTree implements Files {
  readonly #parts: FileParts;

  constructor(parts: FileParts) {
    this.#parts = parts;
  }

  async read(path: string, options: ReadOptions = {}): Promise<File | null> {
    checkOptionNames("files.read", options);
    checkPath(path);
    return (await this.#parts.log.read({ type: "read", path }, this.#withDeadline(options))) as File | null;
  }

  async list(path: string, options: ListOptions = {}): Promise<Page> {
    checkOptionNames("files.list", options);
    checkPath(path);
    const { after, limit = limits.pageMax, ...reading } = options;
    checkLimit(limit);
    const query = { type: "list", path, after, limit } as const;
    return (await this.#parts.log.read(query, this.#withDeadline(reading))) as Page;
  }

  async write(
    path: string,
    content: Content,
    options: WriteOptions = {},
  ): Promise<{ revision: number; instance: number }> {
    checkOptionNames("files.write", options);
    checkPath(path);
    checkContent(content);
    const { ephemeral = false, ifRevision: expected, holding: lock, ...wait } = options;
    checkRevision("ifRevision", expected);
    const holding = conditionOf(lock);
    const result = await this.change([path], ephemeral, wait, (session) => ({
      type: "write",
      path,
      content,
      expected,
      session,
      holding,
    }));
    if ("revision" in result && "instance" in result) {
      const { revision, instance } = result;
      return { revision, instance };
    }
    throw refusalOf({ path, expected, holding }, result);
  }

  async transaction(
    changes: readonly FileChange[],
    options: Omit<ChangeOptions, "ifRevision"> = {},
  ): Promise<readonly number[]> {
    checkOptionNames("files.transaction", options);
    checkChanges(changes);
    for (const change of changes) checkOptionNames("A change of files.transaction", change);
    const { holding: lock, ...wait } = options;
    const holding = conditionOf(lock);
    const ordered = changes.map(({ path, content, ifRevision: expected, ephemeral = false }) => {
      if (content === undefined) return { type: "check", path, expected } as const;
      if (content === null) return { type: "remove", path, expected } as const;
      return { type: "write", path, content, isEphemeral: ephemeral, expected } as const;
    });
    const isEphemeral = changes.some(({ ephemeral }) => ephemeral);
    // A client confirms only changes of its cached files, so the call must not wait for the caches of other files.
    const paths = changes.filter(({ content }) => content !== undefined).map(({ path }) => path);
    const result = await this.change(paths, isEphemeral, wait, (session) => ({
      type: "together",
      changes: ordered,
      session,
      holding,
    }));
    if ("revisions" in result) return result.revisions;
    const { path, expected } = ordered["at" in result ? result.at : 0]!;
    throw refusalOf({ path, expected, holding }, result);
  }

  /** Proposes a change to files, and waits for the nodes that cache them. */
  async change(
    paths: readonly string[],
    needsSession: boolean,
    { signal, timeoutMs }: Wait,
    commandIn: (session: number | null) => Command,
  ): Promise<Result> {
    const { clock, sessions } = this.#parts;
    const deadline = clock.now() + (timeoutMs ?? this.#parts.timeoutMs);
    const result = await this.#inSession(needsSession, this.#withDeadline({ signal, timeoutMs }), commandIn);
    if (result.unseen !== undefined) {
      // A stopped node with a cache delays the write until its lease ends. Calls without an explicit timeout wait that long.
      const more = timeoutMs === undefined ? sessions.endsWithinMs : 0;
      await this.#untilSeen(paths, result.unseen, {
        signal,
        deadline: Math.max(clock.now(), deadline + more),
      });
    }
    return result;
  }

  /** Resolves once all caches of these paths include the changes up to a revision. */
  async #untilSeen(paths: readonly string[], revision: number, until: Until): Promise<void> {
    const { clock, longPoll } = this.#parts;
    const late = (): Error =>
      new TimeoutError(
        "The files were changed, but a node that caches them has not confirmed that in time, and may still read the old content.",
        { mayCommit: true },
      );
    try {
      while (!(await longPoll.poll({ type: "settled", paths, revision }, until)))
        if (clock.now() >= until.deadline) throw late();
    } catch (error) {
      rethrowAfter(1, error instanceof TimeoutError ? late() : error);
    }
  }

  /** Proposes a command, with this node's session if the command needs one. */
  async #inSession(
    needsSession: boolean,
    wait: Wait & { readonly timeoutMs: number },
    commandIn: (session: number | null) => Command,
  ): Promise<Result> {
    const { log, sessions } = this.#parts;
    for (;;) {
      const session = needsSession ? await sessions.whenOpen(wait) : null;
      const result = await log.propose(commandIn(session), wait);
      // Nothing was changed. Try again with the next session.
      if ("refused" in result && result.refused === "session") sessions.end(session!);
      else return result;
    }
  }

  async remove(path: string, options: ChangeOptions = {}): Promise<boolean> {
    checkOptionNames("files.remove", options);
    checkPath(path);
    const { ifRevision: expected, holding: lock, ...wait } = options;
    checkRevision("ifRevision", expected);
    const holding = conditionOf(lock);
    const command = { type: "remove", path, expected, holding } as const;
    const result = await this.change([path], false, wait, () => command);
    if ("removed" in result) return result.removed;
    throw refusalOf(command, result);
  }

  #withDeadline<Options extends Wait>(options: Options): Options & { readonly timeoutMs: number } {
    return { ...options, timeoutMs: options.timeoutMs ?? this.#parts.timeoutMs };
  }

  watch(path: string, options: WatchOptions = {}): AsyncIterable<Change> {
    checkOptionNames("files.watch", options);
    const { from, signal } = options;
    checkPath(path);
    checkRevision("from", from);
    // Reads the revision now, not when the iteration starts, because the watch must include all changes after this call.
    const { log } = this.#parts;
    const start = from ?? (log.read({ type: "revision" }, { consistency: "stale" }) as Promise<number>);
    if (typeof start !== "number") start.catch(() => {});
    return this.#changes(path, start, { signal, deadline: Number.POSITIVE_INFINITY });
  }

  async *#changes(path: string, start: number | Promise<number>, until: Until): AsyncGenerator<Change, void> {
    if (typeof start === "number") await this.#demandReached(path, start, until.signal);
    for (let after = await start; ;) {
      const query = { type: "changes", path, after } as const;
      const found = (await this.#parts.longPoll.poll(query, until)) as Changes;
      if (found.forgotten > after) throw new WatchBehindError(path, after, found.forgotten);
      yield* found.changes;
      after = found.upTo;
    }
  }

  /** A revision that the group has not reached is from before a loss of data. A watch from there would skip changes. */
  async #demandReached(path: string, from: number, signal: AbortSignal | undefined): Promise<void> {
    const revision = async (consistency: "stale" | "linearizable"): Promise<number> => {
      for (;;) {
        try {
          return (await this.#parts.log.read(
            { type: "revision" },
            this.#withDeadline({ consistency, signal }),
          )) as number;
        } catch (error) {
          // A watch waits for a leader without a time limit.
          if (!(error instanceof TimeoutError) || signal?.aborted) throw error;
        }
      }
    };
    if (from <= (await revision("stale"))) return;
    const current = await revision("linearizable");
    if (from > current) throw new WatchBehindError(path, from, current);
  }

  cache(folder: string): Cache {
    checkPath(folder);
    this.#parts.sessions.start();
    return this.#parts.caches.open(folder, this);
  }
}
