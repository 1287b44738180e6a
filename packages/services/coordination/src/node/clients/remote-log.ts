import { LogClient, type LogStatus, type ProposeOptions, type ReadOptions } from "@coterie/log-engine";
import { Deadline, type Host } from "@coterie/node-kit";
import type { NodeId, Wait } from "@coterie/ports";
import type { ClientUpdate } from "../../core/client-updates.ts";
import type { Answer, Command, Listener, Query, Question, Result } from "../../core/machine.ts";
import { urgencyOf } from "../../core/overload.ts";
import { DeniedError } from "../../errors.ts";
import type { CoordinationLog } from "../../options.ts";
import { type ClientQuery, codecs } from "./client-requests.ts";
import type { LongPoll, Until } from "./long-poll.ts";
import { UpdateReader } from "./update-reader.ts";
import { WatchStarts } from "./watch-starts.ts";

/** The log of a client that may not have the whole state. Members execute its commands and queries, and check its rights. */
export class RemoteLog implements CoordinationLog, LongPoll {
  readonly #host: Host;
  readonly #group: string;
  readonly #timeoutMs: number;
  readonly #client: LogClient;
  readonly #counts = { proposals: 0, reads: 0 };
  readonly #starts: WatchStarts;

  constructor(host: Host, group: string, members: readonly NodeId[], timeoutMs: number) {
    this.#host = host;
    this.#group = group;
    this.#timeoutMs = timeoutMs;
    this.#client = new LogClient(host, group, members);
    this.#starts = new WatchStarts(host.clock);
  }

  async propose(
    command: Command,
    { timeoutMs = this.#timeoutMs, signal, endsAtSilence }: ProposeOptions = {},
  ): Promise<Result> {
    this.#counts.proposals++;
    const isUrgent = urgencyOf(command) === "first";
    const within = { timeoutMs, signal, endsAtSilence: endsAtSilence || isUrgent, isUrgent };
    return codecs.result.decode(await this.#client.order(codecs.command.encode(command), within));
  }

  async read(query: Query, options: ReadOptions = {}): Promise<Answer> {
    const { consistency, maxStalenessMs, signal, timeoutMs = this.#timeoutMs } = options;
    this.#counts.reads++;
    const isFresh = consistency !== "stale" || maxStalenessMs !== undefined;
    const deadline = new Deadline(this.#host.clock, { timeoutMs }).at;
    const request = { query, isFresh, waits: false };
    if (query.type === "revision") return this.#starts.add(this.#ask(request, { signal, deadline }));
    if (this.#starts.arePending) await this.#starts.ended({ signal, deadline });
    return this.#ask(request, { signal, deadline });
  }

  async barrier({ signal, timeoutMs = this.#timeoutMs }: Wait = {}): Promise<void> {
    const deadline = new Deadline(this.#host.clock, { timeoutMs }).at;
    await this.#ask({ query: { type: "revision" }, isFresh: true, waits: false }, { signal, deadline });
  }

  poll(query: Question, until: Until): Promise<Answer> {
    return this.#ask({ query, isFresh: false, waits: true }, until);
  }

  /** Does nothing, because the client's own calls fail when it is closed. */
  stop(): void {}

  async #ask(request: ClientQuery, { signal, deadline }: Until): Promise<Answer> {
    const timeoutMs = deadline - this.#host.clock.now();
    const answer = codecs.answer.decode(
      await this.#client.ask(codecs.query.encode(request), { signal, timeoutMs }),
    );
    if (answer !== null && typeof answer === "object" && "refused" in answer)
      throw new DeniedError(answer.right, answer.path);
    return answer;
  }

  /** Reports granted locks and outdated caches, which members see in their own copies of the state. */
  listen(session: () => number | undefined, listener: Listener): void {
    const reader = new UpdateReader(listener);
    // There is no session 0. Without a session, the response only shows that the member is up.
    const next = (): Uint8Array =>
      codecs.query.encode({ query: reader.next(session() ?? 0), isFresh: false, waits: true });
    void this.#client.listen(next, (bytes) => {
      const news = codecs.answer.decode(bytes) as ClientUpdate | null;
      if (news !== null) reader.take(news);
    });
  }

  status(): LogStatus {
    const { leader, seen } = this.#client;
    return {
      id: this.#host.id,
      group: this.#group,
      leader,
      commitIndex: seen,
      appliedIndex: seen,
      lastIndex: seen,
      snapshotIndex: 0,
    };
  }

  metrics(): Readonly<Record<string, number>> {
    const { proposals, reads } = this.#counts;
    const { seen, moves } = this.#client;
    return { applied_index: seen, proposals_total: proposals, reads_total: reads, moves_total: moves };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#client[Symbol.dispose]();
  }
}
