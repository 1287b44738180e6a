import type { Command, Ending, Put, Result } from "../../src/core/commands.ts";
import { Machine } from "../../src/core/machine.ts";
import type { Message } from "../../src/core/message.ts";
import type { QueueSettings } from "../../src/core/settings/settings.ts";

const defaults: QueueSettings = {
  attemptsMax: 3,
  backoffMs: 100,
  backoffMsMax: 300,
  holdMsMax: Number.POSITIVE_INFINITY,
  ttlMs: Number.POSITIVE_INFINITY,
  bytesMax: 1_000_000,
  deadLetters: "q.dead",
  rememberMs: 1_000,
};

const encoder = new TextEncoder();
const decoder = new TextDecoder();

/** The state machine alone, with a queue `q`, in log time that the test sets. */
export class Scene {
  machine: Machine = new Machine();
  time = 0;
  /** What was handed out and not settled, as `text#attempt>consumer`, in order. */
  readonly handed: Message[] = [];
  #index = 0;

  constructor(settings: Partial<QueueSettings> = {}) {
    this.listen();
    this.open("q", settings);
  }

  listen(): void {
    this.machine.onDelivered = (message) => this.handed.push(message);
  }

  do(command: Command): Result {
    return this.machine.apply(command, { index: ++this.#index, time: this.time });
  }

  open(queue: string, settings: Partial<QueueSettings> = {}): void {
    this.do({ type: "open-queue", queue, settings, defaults });
  }

  put(text: string, options: Omit<Put, "body"> = {}, queue = "q"): Result {
    return this.do({ type: "put", queue, messages: [{ body: encoder.encode(text), ...options }] });
  }

  /** Lets time pass, and a tick say so. */
  pass(ms: number): void {
    this.time += ms;
    this.do({ type: "tick" });
  }

  session(client: string, leaseMs = 1_000_000, epoch = 1): number {
    return (this.do({ type: "open", client, epoch, leaseMs }) as { values: number[] }).values[0]!;
  }

  consume(session: number, prefetch: number, queue = "q", consumer = 1): Result {
    const wants = Number.POSITIVE_INFINITY;
    return this.do({ type: "consume", session, consumer, queue, prefetch, wants, mayWait: true });
  }

  /** Continues with a copy that was restored from a snapshot. */
  async restore(): Promise<void> {
    const chunks = [...this.machine.snapshot()];
    this.machine = new Machine();
    this.listen();
    await this.machine.restore(
      (async function* () {
        yield* chunks;
      })(),
    );
  }

  /** What was handed out since this was asked last: `text` by `session`. */
  taken(): string[] {
    return this.handed.splice(0).map((message) => `${textOf(message)}>${message.session}`);
  }

  /** Ends a delivery. */
  end(text: string, how: Ending["how"] = "acknowledged", more: Partial<Ending> = {}): Result {
    const message = this.held.find((held) => textOf(held) === text)!;
    const { id, attempt, session } = message;
    return this.do({ type: "settle", session, endings: [{ id, attempt, how, ...more }] });
  }

  get held(): Message[] {
    return [...this.machine.state.messages.values()].filter(({ session }) => session !== 0);
  }

  /** What waits in a queue, in the order in which it would come. */
  waiting(queue = "q"): string[] {
    return this.machine.state.queues.get(queue)?.waiting(1_000).map(textOf) ?? [];
  }
}

export function textOf({ body }: Pick<Message, "body">): string {
  return decoder.decode(Buffer.from(body, "latin1"));
}
