import type { Cancel, Clock } from "@coterie/ports";
import type { Call, Caller } from "@coterie/service-kit/internal/gateway";
import type { Command, Put, Result } from "../../core/commands.ts";
import type { MessageNews } from "../../core/history/life.ts";
import { limits } from "../../core/limits.ts";
import type { PutBatch } from "../../core/puts/put-batch.ts";
import type { NewsListener } from "../../node/history/outcomes.ts";
import type { Watchers } from "../../node/history/watchers.ts";
import type { PutCommand } from "../../node/puts/put-commands.ts";
import type { OutcomesPage } from "../protocol.ts";
import type { Permissions } from "./permissions.ts";

/** An answer ends at this size, or at `limits.stepMax` messages. */
const answerBytes = 1_048_576;
/** Beyond this size, a feed keeps only ids, and reads their news from the state when its client polls. */
const unsentBytesMax = 8_388_608;
/** With more unsent ids than this, the client does not poll, and its feed begins again. */
const unsentMax = 1_000_000;
/** Which answers wait for further outcomes, and for how long: see `#holdMs`. */
const held = { countMin: 4, countMax: 256, shareMin: 1 / 12, msMax: 20 };

interface Page extends OutcomesPage {
  isNew: boolean;
  readonly news: MessageNews[];
  readonly denied: number[];
}

/** A page that has not left yet. */
interface Answer {
  readonly page: Page;
  bytes: number;
  outcomes: number;
  /** Since when the feed has followed the oldest message with an outcome, and its id. */
  since: number;
  firstId: number;
}

const sizeOf = (news: MessageNews | undefined): number => {
  if (news === undefined) return 0;
  const { result = "", reason = "", error = "" } = news.outcome ?? {};
  return 100 + (news.progress?.length ?? 0) + result.length + reason.length + error.length;
};

/** The messages that a client awaits on one connection. The state has their outcomes, so any gateway can begin a new feed. */
export class OutcomeFeed implements NewsListener {
  readonly #watchers: Watchers;
  readonly #permissions: Permissions;
  readonly #caller: Caller;
  readonly #clock: Clock;
  /** Since when each message is followed. */
  readonly #followed: Map<number, number> = new Map();
  /** Undefined: the news must be read from the state. */
  readonly #unsent: Map<number, MessageNews | undefined> = new Map();
  #bytes = 0;
  #isNew = true;
  #wake: (() => void) | undefined;
  #error: Error | undefined;

  constructor(watchers: Watchers, permissions: Permissions, caller: Caller, clock: Clock) {
    this.#clock = clock;
    this.#watchers = watchers;
    this.#permissions = permissions;
    this.#caller = caller;
    caller.closed.addEventListener("abort", () => this.#reset());
  }

  #reset(): void {
    for (const id of this.#followed.keys()) this.#forget(id);
    this.#unsent.clear();
    this.#bytes = 0;
    this.#isNew = true;
  }

  #forget(id: number): void {
    if (this.#followed.delete(id)) this.#watchers.listeners.delete(id, this);
  }

  follow(id: number): void {
    if (this.#caller.closed.aborted) return;
    this.#followed.set(id, this.#clock.now());
    this.#watchers.listeners.add(id, this);
    if (!this.#unsent.has(id)) this.#add(id, undefined);
  }

  onNews(news: MessageNews): void {
    const earlier = this.#unsent.get(news.id);
    // The last progress comes with the outcome.
    const all = earlier?.progress && !news.progress ? { ...earlier, ...news } : news;
    this.#bytes -= sizeOf(earlier);
    this.#add(news.id, this.#bytes < unsentBytesMax ? all : undefined);
  }

  #add(id: number, news: MessageNews | undefined): void {
    this.#bytes += sizeOf(news);
    if (this.#unsent.set(id, news).size > unsentMax) this.#reset();
    this.#wake?.();
  }

  onError(error: Error): void {
    this.#error = error;
    this.#wake?.();
  }

  async poll({ signal }: Call): Promise<OutcomesPage> {
    let wake = (): void => {};
    signal.addEventListener("abort", () => wake());
    const page: Page = { isNew: false, news: [], denied: [] };
    const answer: Answer = { page, bytes: 0, outcomes: 0, since: 0, firstId: Infinity };
    let cancelHold: Cancel | undefined;
    let isDue = false;
    try {
      for (;;) {
        signal.throwIfAborted();
        if (this.#error && cancelHold) return page;
        if (this.#error) throw this.#error;
        const before = answer.outcomes;
        this.#fill(answer);
        if (page.isNew || page.denied.length > 0 || isDue) return page;
        if (page.news.length > 0) {
          const ms = this.#holdMs(answer, answer.outcomes - before);
          if (ms === 0) return page;
          cancelHold ??= this.#clock.wake(this.#clock.now() + ms, () => {
            isDue = true;
            wake();
          });
        }
        await new Promise<void>((resolve) => {
          this.#wake = wake = resolve;
        });
      }
    } finally {
      cancelHold?.();
    }
  }

  /**
   * Several workers share the messages of a batch. If each worker's outcomes left at once, their callers would put ever smaller
   * batches. So many outcomes wait for the messages that were put with them or after them, at most as long as they have taken.
   */
  #holdMs({ page, bytes, outcomes, since, firstId }: Answer, added: number): number {
    if (page.news.length >= held.countMax || bytes >= answerBytes) return 0;
    // If messages end a few at a time, their handlers take different times, and waiting would only slow the callers down.
    const many = Math.max(held.countMin, held.shareMin * (outcomes + this.#followed.size));
    if ((added || outcomes) < many) return 0;
    if (![...this.#followed.keys()].some((id) => id > firstId)) return 0;
    return Math.min(held.msMax, this.#clock.now() - since);
  }

  #fill(answer: Answer): void {
    const { page } = answer;
    page.isNew = this.#isNew;
    this.#isNew = false;
    for (const [id, known] of this.#unsent) {
      if (page.news.length + page.denied.length === limits.stepMax || answer.bytes >= answerBytes) break;
      this.#unsent.delete(id);
      this.#bytes -= sizeOf(known);
      const news = known ?? this.#watchers.newsOf(id);
      // The state is being repaired. The watchers report again afterwards.
      if (news === undefined) this.#watchers.listeners.add(id, this);
      else if (news.outcome !== null && !this.#permissions.allows(this.#caller, news.queue, "read")) {
        this.#forget(id);
        page.denied.push(id);
      } else if (news.outcome !== undefined || news.progress) {
        if (news.outcome !== undefined) {
          answer.outcomes++;
          if (id < answer.firstId) [answer.firstId, answer.since] = [id, this.#followed.get(id) ?? 0];
          this.#forget(id);
        }
        page.news.push(this.#shown(news));
        answer.bytes += sizeOf(news);
      }
    }
  }

  /** An outcome that the history does not show is only for its caller, and for clients that could have done the work. */
  #shown(news: MessageNews): MessageNews {
    const { id, queue, onlyFor = this.#caller.id } = news;
    const mayHave = onlyFor === this.#caller.id || this.#permissions.allows(this.#caller, queue, "consume");
    return mayHave ? news : { id, queue, outcome: null };
  }
}

/** The ids of the awaited messages that a command has put. The gateway follows them, which saves the client a call. */
export function awaitedIn(command: Command | PutCommand | PutBatch, result: Result): readonly number[] {
  if (result.refused !== undefined) return [];
  const puts = putsIn(command);
  return result.values.filter((id, i) => id > 0 && puts[i]?.awaitedBy !== undefined);
}

function putsIn(command: Command | PutCommand | PutBatch): readonly (Put | null)[] {
  if (command.type === "put") return command.messages;
  if (command.type === "put-batch") return command.puts;
  return command.type === "put-flows" ? command.flows.flat() : [];
}
