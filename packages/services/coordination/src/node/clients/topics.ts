import type { Clock } from "@coterie/ports";
import { ChangeWaiter } from "@coterie/service-kit/internal";
import { changedSince } from "../../core/history.ts";
import type { Grant } from "../../core/locks.ts";
import type { Answer, Listener, Query } from "../../core/machine.ts";
import { withFolders } from "../../core/path.ts";
import type { State } from "../../core/state.ts";

/** What polls learn from the node's state machine. */
export interface Observer extends Partial<Omit<Listener, "changed">> {
  /** The service has stopped on this node. */
  readonly stopped?: (error: Error) => void;
}

/** What a poll waits for: news of a session, changes in a folder, or caches that catch up. */
type Key = number | string | typeof caches;
const caches: unique symbol = Symbol("caches");

interface Topic {
  readonly waiter: ChangeWaiter;
  polls: number;
  /** Set when the topic is woken, which happens only once: the last revision that did not concern it. */
  quietUpTo?: number;
}

/** One poll's wait for its topic. */
export interface Interest extends Disposable {
  /** Resolves once a command has concerned the topic, at the deadline, or when the signal is aborted. */
  woken(signal: AbortSignal | undefined, deadline?: number): Promise<void>;
  /** Whether other polls wait for the same topic. */
  isShared(): boolean;
  /** Moves a watch's empty answer past the later changes of other files. So the watch neither reads them nor falls behind. */
  skipOthers(answer: Answer): Answer;
}

/** Wakes only the polls that a command concerns, so that its cost does not depend on the number of other polls. */
export class Topics implements Observer {
  readonly #clock: Clock;
  readonly #topics: Map<Key, Topic> = new Map();
  /** The revision up to which the watches were woken. Unknown at first. */
  #revision = -1;
  #settled = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Call this before reading the state, so that no change is missed. */
  interestIn(query: Query): Interest {
    const key = query.type === "news" ? query.session : query.type === "changes" ? query.path : caches;
    const topic = this.#topics.get(key) ?? { waiter: new ChangeWaiter(this.#clock), polls: 0 };
    this.#topics.set(key, topic);
    topic.polls++;
    return {
      woken: (signal, deadline) => topic.waiter.next([signal], deadline, 0),
      isShared: () => topic.polls > 1,
      skipOthers: (answer) =>
        typeof answer === "object" && answer !== null && "upTo" in answer
          ? { ...answer, upTo: Math.max(answer.upTo, topic.quietUpTo ?? this.#revision) }
          : answer,
      [Symbol.dispose]: () => {
        if (--topic.polls === 0 && topic.quietUpTo === undefined) this.#topics.delete(key);
      },
    };
  }

  /** Lets the polls of a topic read the state again. */
  wake(key: Key): void {
    const topic = this.#topics.get(key);
    if (topic === undefined) return;
    this.#topics.delete(key);
    topic.quietUpTo = this.#revision;
    topic.waiter.onChange();
  }

  wakeWatches(): void {
    for (const key of this.#topics.keys()) if (typeof key === "string") this.wake(key);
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
    if (after < state.forgotten) this.wakeWatches();
    else if (this.#topics.size > 0 && after !== state.revision)
      for (const folder of withFolders(changedSince(state, after).map(({ path }) => path))) this.wake(folder);
    this.#settled = state.settled;
    this.#revision = state.revision;
  }

  stopped(_error: Error): void {
    for (const key of this.#topics.keys()) this.wake(key);
  }
}
