import type { Cancel } from "@coterie/ports";
import { values } from "@coterie/state-machine";
import { pooledBytesOf } from "../../core/body.ts";
import type { MessageNews, StoredOutcome } from "../../core/history/life.ts";
import { awaited } from "../puts/put-commands.ts";
import { shownReason } from "../retries/lost-attempts.ts";
import { causeOf } from "../retries/stored-error.ts";
import type { MessageLife } from "./types.ts";

/** The methods may be called while a command is applied, and must not throw. */
export interface NewsListener {
  onNews(news: MessageNews): void;
  onError(error: Error): void;
}

/** Where the news comes from: this node's state, or a client's gateway. */
export interface NewsSource {
  /** `wasPut`: this process has just put the message with `Outcomes.putOptions`. */
  follow(id: number, listener: NewsListener, wasPut: boolean): Cancel;
}

export interface MessageOutcome
  extends Pick<MessageLife, "id" | "queue" | "state" | "attempt" | "result" | "reason" | "cause"> {
  readonly hasChildren?: boolean;
}

/** The methods may be called while a command is applied, and must not throw. */
export interface OutcomeListener {
  /** Null if the message is gone, and the group does not know how it has ended. */
  onOutcome(outcome: MessageOutcome | null): void;
  onError(error: Error): void;
  readonly onProgress?: ((progress: unknown) => void) | undefined;
}

const codec = values<unknown>();

/** Tells callers how their messages end, on a node and in a client. */
export class Outcomes {
  /** With these options, the group keeps the outcome of a message for its caller, whatever the queue's `keepMs` is. */
  readonly putOptions: object = { [awaited]: true };
  readonly #source: NewsSource;

  constructor(source: NewsSource) {
    this.#source = source;
  }

  /** The caller must cancel, also after the outcome. */
  follow(id: number, { onOutcome, onError, onProgress }: OutcomeListener, wasPut: boolean): Cancel {
    let latest: Uint8Array | undefined;
    const onNews = ({ queue, progress, mayRepeat, outcome }: MessageNews): void => {
      try {
        if (onProgress && progress && !(mayRepeat && latest && Buffer.compare(latest, progress) === 0)) {
          latest = progress;
          onProgress(codec.decode(progress));
        }
        if (outcome !== undefined) onOutcome(outcome && decoded(id, queue, outcome));
      } catch (error) {
        // A client may have sent a result that cannot be decoded.
        onError(error as Error);
      }
    };
    return this.#source.follow(id, { onNews, onError }, wasPut);
  }
}

function decoded(id: number, queue: string, outcome: StoredOutcome): MessageOutcome {
  const { state, attempt, result, reason, error, hasChildren = false } = outcome;
  return {
    id,
    queue,
    state,
    attempt,
    hasChildren,
    result: result === "" ? undefined : codec.decode(pooledBytesOf(result)),
    reason: reason ? shownReason(reason) : undefined,
    ...causeOf(error),
  };
}

/** The listeners of each message. */
export class NewsListeners {
  readonly byId: Map<number, Set<NewsListener>> = new Map();

  add(id: number, listener: NewsListener): void {
    this.byId.set(id, (this.byId.get(id) ?? new Set<NewsListener>()).add(listener));
  }

  delete(id: number, listener: NewsListener): void {
    const listeners = this.byId.get(id);
    if (listeners?.delete(listener) && listeners.size === 0) this.byId.delete(id);
  }

  /** An outcome is the last news. */
  tell(news: MessageNews): void {
    const listeners = this.byId.get(news.id);
    if (listeners === undefined) return;
    if (news.outcome !== undefined) this.byId.delete(news.id);
    for (const listener of listeners) listener.onNews(news);
    // The map's former tables would keep the callers in memory until a full garbage collection.
    if (news.outcome !== undefined) listeners.clear();
  }

  fail(error: () => Error, ids: Iterable<number> = this.byId.keys()): void {
    for (const id of ids) {
      for (const listener of this.byId.get(id) ?? []) listener.onError(error());
      this.byId.delete(id);
    }
  }
}
