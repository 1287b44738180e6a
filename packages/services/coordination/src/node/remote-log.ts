import type { Host, NodeId, Wait } from "@coterie/host";
import { LogClient, type LogStatus, type ProposeOptions, type ReadOptions } from "@coterie/log-engine";
import { ChangeWaiter } from "@coterie/service-kit";
import type { Answer, Command, Listener, Query, Question, Result } from "../core/machine.ts";
import type { News } from "../core/news.ts";
import { DeniedError } from "../errors.ts";
import type { CoordinationLog } from "../options.ts";
import { type ClientQuery, codecs } from "./client-requests.ts";
import type { LongPoll, Until } from "./long-poll.ts";

/** The log of a client that may not have the whole state. Members execute its commands and queries, and check its rights. */
export class RemoteLog implements CoordinationLog, LongPoll {
  readonly #host: Host;
  readonly #group: string;
  readonly #timeoutMs: number;
  readonly #client: LogClient;
  readonly #counts = { proposals: 0, reads: 0 };
  /** How many watches are requesting their first revision. Reads wait for these requests, and so return no older state. */
  #beginning = 0;
  readonly #begun: ChangeWaiter;

  constructor(host: Host, group: string, members: readonly NodeId[], timeoutMs: number) {
    this.#host = host;
    this.#group = group;
    this.#timeoutMs = timeoutMs;
    this.#client = new LogClient(host, group, members);
    this.#begun = new ChangeWaiter(host.clock);
  }

  async propose(
    command: Command,
    { timeoutMs = this.#timeoutMs, signal }: ProposeOptions = {},
  ): Promise<Result> {
    this.#counts.proposals++;
    return codecs.result.decode(
      await this.#client.order(codecs.command.encode(command), { timeoutMs, signal }),
    );
  }

  async read(query: Query, options: ReadOptions = {}): Promise<Answer> {
    const { consistency, maxStalenessMs, signal, timeoutMs = this.#timeoutMs } = options;
    this.#counts.reads++;
    const isFresh = consistency !== "stale" || maxStalenessMs !== undefined;
    const deadline = this.#host.clock.now() + timeoutMs;
    const request = { query, isFresh, waits: false };
    if (query.type !== "revision") {
      if (this.#beginning > 0) await this.#begun.next([signal], deadline);
      return this.#ask(request, { signal, deadline });
    }
    this.#beginning++;
    try {
      return await this.#ask(request, { signal, deadline });
    } finally {
      if (--this.#beginning === 0) this.#begun.onChange();
    }
  }

  async barrier({ signal, timeoutMs = this.#timeoutMs }: Wait = {}): Promise<void> {
    const deadline = this.#host.clock.now() + timeoutMs;
    await this.#ask({ query: { type: "revision" }, isFresh: true, waits: false }, { signal, deadline });
  }

  poll(query: Question, until: Until): Promise<Answer> {
    return this.#ask({ query, isFresh: false, waits: true }, until);
  }

  /** Does nothing, because members watch for changes. */
  onChange(): void {}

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
  listen(session: () => number | undefined, { granted, changed, awaited }: Listener): void {
    let after = 0;
    let told: readonly number[] = [];
    let asked = 0;
    const next = (): Uint8Array => {
      // There is no session 0. Without a session, the response only shows that the member is up.
      asked = session() ?? 0;
      const query: Question = { type: "news", session: asked, after, told };
      return codecs.query.encode({ query, isFresh: false, waits: true });
    };
    void this.#client.listen(next, (bytes) => {
      const news = codecs.answer.decode(bytes) as News | null;
      if (news === null) return;
      after = news.revision;
      told = news.held.map(([request]) => request);
      for (const [request, token] of news.held) granted({ session: asked, request, token });
      if (!news.isOutdated) return;
      changed(news.revision);
      awaited(asked);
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
