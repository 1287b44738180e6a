import type { Call, Caller } from "@coterie/client-protocol/internal/gateway";
import type { Command, Put, Result } from "../core/commands.ts";
import type { MessageNews } from "../core/history/life.ts";
import { limits } from "../core/limits.ts";
import type { PutBatch } from "../core/put-batch.ts";
import type { NewsListener } from "../node/history/outcomes.ts";
import type { Watchers } from "../node/history/watchers.ts";
import type { PutCommand } from "../node/put-commands.ts";
import type { Permissions } from "./permissions.ts";
import type { OutcomesPage } from "./protocol.ts";

/** An answer ends at this size, or at `limits.stepMax` messages. */
const answerBytes = 1_048_576;
/** Beyond this size, a feed keeps only ids, and reads their news from the state when its client polls. */
const unsentBytesMax = 8_388_608;
/** With more unsent ids than this, the client does not poll, and its feed begins again. */
const unsentMax = 1_000_000;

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
  readonly #followed: Set<number> = new Set();
  /** Undefined: the news must be read from the state. */
  readonly #unsent: Map<number, MessageNews | undefined> = new Map();
  #bytes = 0;
  #isNew = true;
  #wake: (() => void) | undefined;
  #error: Error | undefined;

  constructor(watchers: Watchers, permissions: Permissions, caller: Caller) {
    this.#watchers = watchers;
    this.#permissions = permissions;
    this.#caller = caller;
    caller.closed.addEventListener("abort", () => this.#reset());
  }

  #reset(): void {
    for (const id of this.#followed) this.#forget(id);
    this.#unsent.clear();
    this.#bytes = 0;
    this.#isNew = true;
  }

  #forget(id: number): void {
    if (this.#followed.delete(id)) this.#watchers.listeners.delete(id, this);
  }

  follow(id: number): void {
    if (this.#caller.closed.aborted) return;
    this.#followed.add(id);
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
    for (;;) {
      signal.throwIfAborted();
      if (this.#error) throw this.#error;
      const page = this.#take();
      if (page.isNew || page.news.length + page.denied.length > 0) return page;
      await new Promise<void>((resolve) => {
        this.#wake = wake = resolve;
      });
    }
  }

  #take(): OutcomesPage {
    const page = { isNew: this.#isNew, news: [] as MessageNews[], denied: [] as number[] };
    let bytes = 0;
    this.#isNew = false;
    for (const [id, known] of this.#unsent) {
      if (page.news.length + page.denied.length === limits.stepMax || bytes >= answerBytes) break;
      this.#unsent.delete(id);
      this.#bytes -= sizeOf(known);
      const news = known ?? this.#watchers.newsOf(id);
      // The state is being repaired. The watchers report again afterwards.
      if (news === undefined) this.#watchers.listeners.add(id, this);
      else if (news.outcome !== null && !this.#permissions.allows(this.#caller, news.queue, "read")) {
        this.#forget(id);
        page.denied.push(id);
      } else if (news.outcome !== undefined || news.progress) {
        if (news.outcome !== undefined) this.#forget(id);
        page.news.push(this.#shown(news));
        bytes += sizeOf(news);
      }
    }
    return page;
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
