import { type Clock, StoppedError } from "@coterie/host";
import { ChangeWaiter } from "@coterie/service-kit";
import { changedSince } from "../core/history.ts";
import { limits } from "../core/limits.ts";
import type { Grant } from "../core/locks.ts";
import type { Answer, Query } from "../core/machine.ts";
import { withFolders } from "../core/path.ts";
import type { State } from "../core/state.ts";
import type { Observer } from "../node/coordination.ts";
import { continueAfter, isUnchanged } from "../node/long-poll.ts";
import type { CoordinationLog } from "../options.ts";

/** What a poll waits for: news of a session, changes in a folder, or caches that catch up. */
type Topic = number | string | typeof caches;
const caches: unique symbol = Symbol("caches");

/** The polls of a gateway's clients. A command wakes only the polls that it concerns. */
export class Polls implements Observer {
  readonly #log: CoordinationLog;
  readonly #clock: Clock;
  readonly #topics: Map<Topic, { readonly waiter: ChangeWaiter; polls: number }> = new Map();
  /** The revision up to which the watches were woken. Unknown at first. */
  #revision = -1;
  /** The changes since all watches were last woken. */
  #changes = 0;
  #settled = 0;
  #isStopped = false;

  constructor(log: CoordinationLog, clock: Clock) {
    this.#log = log;
    this.#clock = clock;
  }

  /** Resolves with the answer to a query once it has something new. */
  async answer(query: Query, signal: AbortSignal): Promise<Answer> {
    const key = query.type === "news" ? query.session : query.type === "changes" ? query.path : caches;
    const topic = this.#topics.get(key) ?? { waiter: new ChangeWaiter(this.#clock), polls: 0 };
    this.#topics.set(key, topic);
    topic.polls++;
    try {
      for (let next = query, isLast = false; ; ) {
        signal.throwIfAborted();
        if (this.#isStopped) throw new StoppedError("The coordination service has stopped on this node.");
        const { count } = topic.waiter;
        const answer = await this.#log.read(next, { consistency: "stale" });
        if (isLast || !isUnchanged(next, answer) || isDue(query, answer)) return answer;
        next = continueAfter(next, answer);
        await topic.waiter.next([signal], undefined, count);
        // The client's rate bounds only its calls. So only a session's one poll for news may wait again.
        isLast = query.type !== "news" || topic.polls > 1;
      }
    } finally {
      if (--topic.polls === 0) this.#topics.delete(key);
    }
  }

  /** Lets the polls of a topic read the state again. */
  wake(topic: Topic): void {
    this.#topics.get(topic)?.waiter.onChange();
  }

  granted({ session }: Grant): void {
    this.wake(session);
  }

  awaited(session: number): void {
    this.wake(session);
  }

  revoked(session: number): void {
    this.wake(session);
  }

  /** Compares revisions, and so also finds the changes that have come with a snapshot. */
  applied(state: State): void {
    const after = this.#revision;
    if (this.#settled !== state.settled || after !== state.revision) this.wake(caches);
    this.#settled = state.settled;
    this.#revision = state.revision;
    if (this.#topics.size === 0 || after === state.revision) return;
    const paths = after < state.forgotten ? undefined : changedSince(state, after).map(({ path }) => path);
    this.#changes += paths?.length ?? 0;
    if (paths !== undefined && this.#changes < progressStep())
      for (const folder of withFolders(paths)) this.wake(folder);
    else {
      this.#changes = 0;
      for (const key of this.#topics.keys()) if (typeof key === "string") this.wake(key);
    }
  }

  stopped(): void {
    this.#isStopped = true;
    for (const key of this.#topics.keys()) this.wake(key);
  }
}

/** A quiet watch learns its position after this many revisions. Otherwise the group would forget the revision where it resumes. */
const progressStep = (): number => limits.changesMax / 4;

/** Whether the client needs an answer that has no changes: its session is over, or its watch should move on. */
function isDue(query: Query, answer: Answer): boolean {
  if (answer === null) return true;
  if (typeof answer !== "object") return false;
  if (query.type === "changes" && "upTo" in answer) return answer.upTo - query.after >= progressStep();
  return "isRevoked" in answer;
}
