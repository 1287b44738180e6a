// Handlers that a later handle can suspend. To their program, they seem to wait for work meanwhile, because it may exit when they end.
import { errorText, type Host, isError, StoppedError } from "@coterie/node-kit";
import { handlerSignal } from "@coterie/node-kit/internal";
import type { Wait } from "@coterie/ports";
import type { Consumer } from "@coterie/queue";
import { ChangeWaiter } from "@coterie/service-kit/internal";
import type { Handlers } from "./handles.ts";

/** Wraps a consumer that has started. `start` begins another one like it. */
export function replaceableConsumer(
  name: string,
  first: Consumer,
  start: () => Consumer | Promise<Consumer>,
  handlers: Handlers,
): Consumer {
  const { promise: closed, resolve, reject } = Promise.withResolvers<void>();
  /** Those that were replaced may still run handlers. */
  const all = new Set<Consumer>();
  let current: Consumer | undefined = first;
  let wanted: Promise<Consumer> | undefined = Promise.resolve(first);
  const follow = (consumer: Consumer): void => {
    all.add(consumer);
    void consumer.closed
      .then(() => current === consumer && resolve(), reject)
      .then(() => {
        all.delete(consumer);
        if (current === consumer) remove();
      });
  };
  const resume = async (): Promise<void> => {
    const starting = Promise.resolve(start());
    wanted = starting;
    const consumer = await starting;
    if (wanted === starting) current = consumer;
    follow(consumer);
  };
  const suspend = async (): Promise<void> => {
    const starting = wanted;
    [current, wanted] = [undefined, undefined];
    await (await starting)?.close({ timeoutMs: Infinity });
  };
  const remove = handlers.add({ names: new Map([[name, start]]), suspend, resume, end: resolve });
  follow(first);
  const close = async (wait?: Wait): Promise<void> => {
    // First, so that no other handle resumes the consumer while it closes.
    remove();
    if (current === undefined) await wanted?.catch(() => {});
    await Promise.all([...all].map((consumer) => consumer.close(wait)));
    resolve();
  };
  return {
    closed,
    get running() {
      return [...all].reduce((sum, { running }) => sum + running, 0);
    },
    close,
    [Symbol.asyncDispose]: () => close(),
  };
}

/** Tells a loop when it may run. */
class Turns implements Disposable {
  readonly #host: Host;
  readonly #changes: ChangeWaiter;
  #turn: AbortController = new AbortController();
  readonly #remove: () => void;

  /** Loops with the same `code` do not replace each other. */
  constructor(name: string, code: unknown, handlers: Handlers, host: Host) {
    this.#host = host;
    this.#changes = new ChangeWaiter(host.clock);
    this.#remove = handlers.add({
      names: new Map([[name, code]]),
      suspend: async () => this.#turn.abort(new StoppedError(`A later handle has replaced ${name}.`)),
      resume: async () => {
        this.#turn = new AbortController();
        this.#changes.onChange();
      },
      end: () => this.#changes.stop(new StoppedError("The cluster was closed.")),
    });
  }

  /** Aborted when the loop is suspended. Each turn has its own signal. */
  get signal(): AbortSignal {
    return this.#turn.signal;
  }

  /** Waits while the loop is suspended. Throws `StoppedError`, the host's failure, or the signal's reason. */
  async next(signal?: AbortSignal): Promise<void> {
    const { failed } = this.#host;
    while (this.signal.aborted) {
      signal?.throwIfAborted();
      failed.throwIfAborted();
      this.#changes.check();
      await this.#changes.next([signal, failed]);
    }
  }

  [Symbol.dispose](): void {
    this.#remove();
  }
}

/** The messages for a `for await` over a queue. A suspended loop finishes its message, and takes no more. */
export function replaceableLoop<Message>(
  name: string,
  take: (wait: Wait) => Promise<Message>,
  handlers: Handlers,
  host: Host,
): Disposable & { get(): Promise<Message> } {
  const turns = new Turns(name, take, handlers, host);
  const get = async (): Promise<Message> => {
    for (;;) {
      await turns.next();
      const { signal } = turns;
      try {
        return await take({ signal });
      } catch (error) {
        if (!signal.aborted || error !== signal.reason) throw error;
      }
    }
  };
  return { get, [Symbol.dispose]: () => turns[Symbol.dispose]() };
}

const replaced: unique symbol = Symbol("replaced");

/** Like `lead`. A suspended call aborts its work, as if it had lost the leadership. */
export async function replaceableLead<Holding extends { readonly signal: AbortSignal }>(
  name: string,
  work: (holding: Holding) => unknown,
  lead: (work: (holding: Holding) => unknown) => Promise<unknown>,
  signal: AbortSignal | undefined,
  handlers: Handlers,
  host: Host,
): Promise<unknown> {
  using turns = new Turns(`the work of lead(${JSON.stringify(name)})`, work, handlers, host);
  const inTurn: typeof work = async (holding) => {
    const turn = turns.signal;
    if (turn.aborted) return replaced;
    try {
      const result = await work({ ...holding, signal: handlerSignal(holding.signal, turn) });
      return turn.aborted ? replaced : result;
    } catch (error) {
      if (!turn.aborted) throw error;
      if (
        error !== turn.reason &&
        !(isError(error) && (error.cause === turn.reason || error.name === "AbortError"))
      )
        host.warn(`The replaced work of lead(${JSON.stringify(name)}) has failed: ${errorText(error)}`);
      return replaced;
    }
  };
  for (;;) {
    const result = await lead(inTurn);
    if (result !== replaced) return result;
    await turns.next(signal);
  }
}
