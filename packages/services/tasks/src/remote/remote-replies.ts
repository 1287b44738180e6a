import { keepPolling, type Link } from "@coterie/client-protocol/internal";
import { type Deadline, endsWithin } from "@coterie/host";
import type { Content, Reply, ReplyRoute, ReplyTo } from "../replies.ts";
import { clientRepliesQueue } from "../reply-queues.ts";
import type { RepliesPage } from "./reply-index.ts";

const retryMs = 500;
/** A reply that a client does not acknowledge expires. */
const acknowledgeMs = 1_000;

/** The replies of a client. It has no queue of its own, and polls its gateway while calls wait. */
export class RemoteReplies implements ReplyRoute {
  readonly #link: Link;
  #onReply: (reply: Reply) => void = () => {};
  #polling: AbortController | undefined;
  /** The number of the last reply's message, and of the last one that the gateway knows to be received. */
  #last = 0;
  #acknowledged = 0;
  #acknowledging: Promise<unknown> | undefined;

  constructor(link: Link) {
    this.#link = link;
  }

  get address(): Omit<ReplyTo, "call"> {
    return { queue: clientRepliesQueue, epoch: this.#link.id };
  }

  /** The link has its id, because the caller has opened the task's queue. */
  async listen(onReply: (reply: Reply) => void): Promise<void> {
    this.#onReply = onReply;
  }

  setWaiting(isWaiting: boolean): void {
    if (isWaiting === (this.#polling !== undefined)) return;
    this.#polling?.abort();
    const polling = isWaiting ? new AbortController() : undefined;
    this.#polling = polling;
    if (polling) this.#poll(polling.signal);
    else this.#acknowledge();
  }

  #poll(signal: AbortSignal): void {
    const release = this.#link.hold();
    void keepPolling(this.#link, {
      signal,
      retryMs,
      poll: (options) => this.#link.call<RepliesPage>("tasks.replies", this.#last, options),
      take: ({ last, replies }) => {
        this.#last = last;
        for (const reply of replies) this.#onReply(reply);
      },
    }).finally(release);
  }

  #acknowledge(): void {
    if (this.#acknowledged === this.#last) return;
    this.#acknowledged = this.#last;
    this.#acknowledging = this.#link
      .call("tasks.acknowledge", this.#last, { timeoutMs: acknowledgeMs, isUrgent: true })
      .catch(() => {});
  }

  async send(to: ReplyTo, content: Content, task: string, id?: number): Promise<void> {
    const options = { isChange: true, isPatient: true, isBackground: "progress" in content };
    await this.#link.call("tasks.reply", { to, content, task, id }, options);
  }

  async close(time: Deadline): Promise<void> {
    this.setWaiting(false);
    if (this.#acknowledging) await endsWithin(this.#link.clock, this.#acknowledging, time.left);
  }
}
