import type { LogStatus, ReadOptions } from "@coterie/log-engine";
import { Deadline, StoppedError, TimeoutError } from "@coterie/node-kit";
import type { Wait } from "@coterie/ports";
import { keepPolling, type Link, RemoteLog } from "@coterie/service-kit/internal/remote";
import type { ClientUpdate } from "../core/client-updates.ts";
import type { Answer, Command, Listener, Query, Question, Result } from "../core/machine.ts";
import { urgencyOf } from "../core/overload.ts";
import { anySignal } from "../node/any-signal.ts";
import type { LongPoll, Until } from "../node/clients/long-poll.ts";
import { UpdateReader } from "../node/clients/update-reader.ts";
import { WatchStarts } from "../node/clients/watch-starts.ts";
import type { CoordinationLog } from "../options.ts";
import { EphemeralFiles } from "./ephemeral-files.ts";

/** The argument of the method `poll`. */
export interface Poll {
  readonly query: Question;
  /** The highest index that the client has seen. */
  readonly seen: number;
}

/** The pause after a poll for news has failed. Meanwhile, renewals report the granted locks. */
const retryMs = 1_000;

/** These commands may be applied twice. A session that is opened twice has no locks, and ends with its lease. */
const isOfSession = ({ type }: Command): boolean =>
  type === "open" || type === "keep-alive" || type === "close";

/** The log of a gateway's client. It follows the client's commands to know its session and its ephemeral files. */
export class ClientLog implements CoordinationLog, LongPoll {
  readonly #link: Link;
  readonly #log: RemoteLog<Command, Result, Query, Answer>;
  readonly #timeoutMs: number;
  readonly #starts: WatchStarts;
  readonly #files: EphemeralFiles;
  /** Ends the polls of the client's callers. */
  readonly #polls: Set<AbortController> = new Set();
  #listener: Listener | undefined;
  #session: { readonly id: number; readonly closed: AbortController } | undefined;
  /** The writes of ephemeral files that have no result yet. */
  #writing = 0;
  #failure: Error | undefined;
  #isClosed = false;

  constructor(link: Link, timeoutMs: number) {
    this.#link = link;
    this.#log = new RemoteLog(link, {
      service: "coordination",
      timeoutMs,
      isRepeatable: isOfSession,
      urgencyOf,
    });
    this.#timeoutMs = timeoutMs;
    this.#starts = new WatchStarts(link.clock);
    this.#files = new EphemeralFiles(() => link.hold());
  }

  /** Whether the client may have ephemeral files. */
  get needsSession(): boolean {
    return this.#writing > 0 || this.#files.size > 0;
  }

  /** Reports granted locks, outdated caches and the end of the session. */
  listen(listener: Listener): void {
    this.#listener = listener;
  }

  async propose(command: Command, wait: Wait = {}): Promise<Result> {
    if (isOfSession(command)) return this.#proposeForSession(command, wait);
    this.#demandOpen();
    const session = command.type === "write" || command.type === "together" ? command.session : null;
    if (session !== null) this.#writing++;
    let result: Result | undefined;
    let mayCommit = true;
    try {
      // A command that is sent again after a failover may have been applied long before.
      result = await this.#log.propose(
        command,
        this.#starts.arePending ? await this.#afterStarts(wait) : wait,
      );
      return result;
    } catch (error) {
      mayCommit = (error as { readonly mayCommit?: boolean } | undefined)?.mayCommit !== false;
      throw error;
    } finally {
      if (session !== null) this.#writing--;
      if (mayCommit && (session === null || session === this.#session?.id))
        this.#files.onEnded(command, result);
    }
  }

  async #proposeForSession(command: Command, wait: Wait): Promise<Result> {
    if (command.type === "close" && command.session === this.#session?.id) this.forgetSession();
    const result = await this.#log.propose(command, { ...wait, isBackground: true });
    if (command.type === "open" && "session" in result) {
      this.forgetSession();
      this.#session = { id: result.session, closed: new AbortController() };
      void this.#followNews(result.session, this.#session.closed.signal);
    }
    return result;
  }

  forgetSession(): void {
    this.#session?.closed.abort();
    this.#session = undefined;
    this.#files.clear();
  }

  async #followNews(session: number, signal: AbortSignal): Promise<void> {
    const listener = this.#listener!;
    const reader = new UpdateReader(listener);
    await keepPolling(this.#link, {
      signal,
      retryMs,
      poll: (options) => {
        const poll: Poll = { query: reader.next(session), seen: this.#log.seen };
        return this.#log.call<ClientUpdate | null>("poll", poll, options);
      },
      take: (news, stop) => (news === null || news.isRevoked ? stop() : reader.take(news)),
    });
    // The renewal that follows fails, and so ends the work under the session's locks.
    if (!signal.aborted) listener.revoked?.(session);
  }

  async read(query: Query, options: ReadOptions = {}): Promise<Answer> {
    this.#demandOpen();
    if (query.type === "revision") return this.#starts.add(this.#log.read(query, options));
    if (!this.#starts.arePending) return this.#log.read(query, options);
    return this.#log.read(query, { ...options, ...(await this.#afterStarts(options)) });
  }

  /** Returns what is left of the wait. */
  async #afterStarts({ signal, timeoutMs = this.#timeoutMs }: Wait): Promise<Wait> {
    const { clock } = this.#link;
    const deadline = new Deadline(clock, { signal, timeoutMs }, timeoutMs);
    await this.#starts.ended({ signal, deadline: clock.now() + timeoutMs });
    return deadline.left;
  }

  async barrier(wait?: Wait): Promise<void> {
    this.#demandOpen();
    await this.#log.barrier(wait);
  }

  async poll(query: Question, { signal, deadline }: Until): Promise<Answer> {
    if (this.#failure) throw this.#failure;
    const { clock } = this.#link;
    const own = new AbortController();
    using stop = anySignal(signal, own.signal);
    this.#polls.add(own);
    try {
      for (;;)
        try {
          const poll: Poll = { query, seen: this.#log.seen };
          const timeoutMs = Math.max(0, deadline - clock.now());
          return await this.#log.call("poll", poll, { signal: stop.signal, timeoutMs, isPoll: true });
        } catch (error) {
          // The gateway has not caught up with this client, because there is no majority.
          if (!(error instanceof TimeoutError) || stop.signal.aborted || clock.now() >= deadline) throw error;
        }
    } finally {
      this.#polls.delete(own);
    }
  }

  stop(error: Error): void {
    this.#failure ??= error;
    this.forgetSession();
    for (const poll of this.#polls) poll.abort(error);
  }

  #demandOpen(): void {
    if (this.#isClosed) throw new StoppedError("The coordination service was closed on this client.");
  }

  status(): LogStatus {
    return this.#log.status();
  }

  metrics(): Readonly<Record<string, number>> {
    return this.#log.metrics();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true;
    this.forgetSession();
  }
}
