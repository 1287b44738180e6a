import type { ProposeOptions, ReplicatedLog, Session } from "@coterie/log-engine";
import { reserveShare, TimeoutError } from "@coterie/node-kit";
import { OptionError } from "@coterie/options";
import type { Clock, Wait } from "@coterie/ports";
import { Admission, ChangeWaiter } from "@coterie/service-kit/internal";
import { SessionExpiredError } from "@coterie/state-machine";
import type { Answer, Command, Put, Query, Refusal, Result } from "../../core/commands.ts";
import { tagBytesOf } from "../../core/history/life.ts";
import { idBytes } from "../../core/ids/remembered-ids.ts";
import { limits } from "../../core/limits.ts";
import type { BatchResult, PutBatch } from "../../core/puts/put-batch.ts";
import { isTooLarge, QueueFullError, valuesOf } from "../../errors.ts";
import { checkPut, type Flow, type PutOptions, type QueuesLog } from "../../options.ts";
import type { ProducerView } from "../views.ts";
import { batchBytesMax, PutBatcher, type SinglePut } from "./put-batcher.ts";
import { afterWait, type CallTime, flowPutsOf, type PutCommand, putsOf } from "./put-commands.ts";
import { needsOrder, PutOrder, type Ticket } from "./put-order.ts";
import type { Lack } from "./wait-for-room.ts";

/** How many puts this node passes to the log at a time, and their size. The others wait here. */
const running = { countMax: 2_048, bytesMax: 8_388_608 };
/** A waiting put takes about 3 KB in addition to its body. */
const waitingMax = 500_000;
/** A batch counts as one waiting put, so the puts in batches have a limit of their own. */
const batchedMax = 50_000;
const noneAdded: BatchResult = { values: [] };

/** The remaining time of a put. */
type LeftWait = Wait & Pick<ProposeOptions, "timeLimit"> & { readonly timeoutMs: number };

type SessionsLog = ReplicatedLog<Command, Result, Query, Answer>;

/** A call that adds messages. */
interface Call {
  /** The queue or subject, for errors. */
  readonly name: string;
  readonly command: PutCommand;
  readonly messages: readonly (Put & { readonly queue?: string })[];
  /** Whether the call comes from running work. */
  readonly usesReserve: boolean;
}

/**
 * Puts messages through a session of the log, so that each put takes effect once, even if leaders change or responses are lost.
 * If a queue is full, puts wait for room, first come, first served.
 */
export class Producer {
  readonly #log: QueuesLog;
  readonly #view: ProducerView;
  readonly #clock: Clock;
  readonly #timeoutMs: number;
  readonly #admission: Admission;
  readonly #order: PutOrder<Call>;
  readonly #batcher: PutBatcher = new PutBatcher(
    (puts) => void this.#putBatch(puts),
    (flush) => this.#view.afterCollecting(flush),
  );
  /** How many calls have their own command, and how many puts are in batches. */
  #open = 0;
  #batched = 0;
  #session: Session<Command, Result> | undefined;
  #isOpening = false;
  /** Reports that an attempt to open the session has ended. */
  readonly #opened: ChangeWaiter;
  /** Called just before a put is proposed. Commands that the callback proposes travel with the put. */
  onPropose: () => void = () => {};
  /** Called if a put has added nothing, because its id belongs to a cancelled message. */
  onCancelledId: (queue: string, id: string, number: number) => void = () => {};

  constructor(log: QueuesLog, view: ProducerView, clock: Clock, timeoutMs: number) {
    this.#log = log;
    this.#view = view;
    this.#clock = clock;
    this.#timeoutMs = timeoutMs;
    const timedOut = (ms: number): Error =>
      new TimeoutError(
        `The put was not sent within ${Math.round(ms)} ms: is a majority of the voters up? Nothing was added.`,
        { mayCommit: false },
      );
    this.#admission = new Admission(clock, {
      ...running,
      waitingMax,
      timeoutMs,
      timedOut,
      refusesEarly: true,
    });
    this.#order = new PutOrder(clock, {
      timeoutMs,
      waitingMax,
      timedOut,
      spareBytesFor: ({ command }) => view.spareBytesFor?.(command),
      send: (call, options, ticket, waitedMs) =>
        this.#sendNow({ ...call, command: afterWait(call.command, waitedMs) }, options, ticket),
    });
    this.#opened = new ChangeWaiter(clock);
  }

  /** Resolves with the messages' numbers once a majority has them on disk. */
  put(queue: string, all: readonly unknown[], options: PutOptions): Promise<readonly number[]> {
    const at = this.#wall();
    const messages = putsOf(all, options, this.#timeOf(at));
    return this.#send(putCall(queue, messages, at, reserveShare() > 0), options);
  }

  #send(call: Call, options: PutOptions): Promise<readonly number[]> {
    const { messages } = call;
    return messages.some(needsOrder)
      ? this.#order.run(call, bytesOf(messages), options)
      : this.#sendNow(call, options);
  }

  #sendNow(call: Call, options: PutOptions, ticket?: Ticket): Promise<readonly number[]> {
    const { command, usesReserve } = call;
    const bytes = bytesOf(call.messages);
    if (command.type === "put" && command.messages.length === 1 && bytes < batchBytesMax && this.#mayBatch) {
      const { queue, messages } = command;
      this.#batched++;
      const message = Object.assign(messages[0]!, usesReserve ? { queue, usesReserve } : { queue });
      return this.#batcher.add(message, bytes, options, ticket);
    }
    this.#batcher.flush();
    // Before the log plans its write or the link its frame, so that the puts that follow this one are part of it.
    this.#batcher.planFlush();
    return this.#whenThereIsRoom(call, options, this.#clock.now(), ticket);
  }

  /** On a node, a lone put goes at once. */
  get #mayBatch(): boolean {
    const collects = this.#view.collectsFirst === true || this.#open + this.#batched > 0;
    return collects && this.#batched < batchedMax;
  }

  /** Sends the puts that are being collected, so that the next command does not overtake them. */
  flush(): void {
    this.#order.flush();
    this.#batcher.flush();
  }

  /** A put that the batch does not add continues alone: it waits for room, or gets its own error. */
  async #putBatch(puts: readonly SinglePut[]): Promise<void> {
    const since = this.#clock.now();
    const messages = puts.map(({ message }) => message);
    const batch: PutBatch = { type: "put-batch", version: 10, puts: messages, at: this.#wall() };
    const { options: shared } = puts[0]!;
    const attempt = (deadline: number): Promise<Result> => {
      const command = afterWait(this.#view.withoutLacking?.(batch) ?? batch, this.#clock.now() - since);
      return this.#propose(command as unknown as Command, messages, () => this.#left(shared, deadline));
    };
    const onError = (error: Error & { readonly mayCommit?: boolean }): BatchResult =>
      !error?.mayCommit && (error instanceof OptionError || isTooLarge(error))
        ? noneAdded
        : advise(error, shared.timeoutMs ?? this.#timeoutMs);
    try {
      const isAlone = puts.length === 1;
      const result = isAlone
        ? noneAdded
        : await this.#admission.run(attempt, bytesOf(messages), shared).catch(onError);
      const { values, refusals } = result as BatchResult;
      for (const [i, { message, options, ticket, resolve }] of puts.entries()) {
        if (values[i]) {
          ticket?.onResult(result);
          this.#checkId(message.queue, message, values[i], result);
          resolve([values[i]]);
        } else {
          const { queue, usesReserve = false, ...put } = message;
          const call = putCall(queue, [put], batch.at, usesReserve);
          resolve(this.#whenThereIsRoom(call, this.#after(since, options), since, ticket, refusals?.get(i)));
        }
      }
    } catch (error) {
      for (const { reject } of puts) reject(error);
    }
    this.#batched -= puts.length;
  }

  #left({ signal, timeoutMs }: Wait, deadline: number): LeftWait {
    const timeLimit = { ms: timeoutMs ?? this.#timeoutMs, isRenewed: timeoutMs === undefined };
    return { signal, timeoutMs: Math.max(0, deadline - this.#clock.now()), timeLimit };
  }

  #after(since: number, options: PutOptions): PutOptions {
    const { timeoutMs } = options;
    return timeoutMs === undefined
      ? options
      : { ...options, timeoutMs: Math.max(0, since + timeoutMs - this.#clock.now()) };
  }

  /** Puts one message into all queues that subscribe to its subject. */
  publish(subject: string, body: unknown, options: PutOptions): Promise<readonly number[]> {
    const at = this.#wall();
    const message = { ...putsOf([body], options, this.#timeOf(at))[0]!, subject };
    const command = { type: "publish", version: 10, message, at } as const;
    return this.#send(
      { name: subject, command, messages: [message], usesReserve: reserveShare() > 0 },
      options,
    );
  }

  /** `nameHere` returns the name that a queue has in this cluster. */
  async putFlows(
    all: readonly Flow[],
    options: PutOptions,
    nameHere: (queue: string) => string,
  ): Promise<readonly number[]> {
    checkPut(options);
    const at = this.#wall();
    const flows = flowPutsOf(all, this.#timeOf(at)).map((flow) =>
      flow.map((put) => ({ ...put, queue: nameHere(put.queue) })),
    );
    const messages = flows.flat();
    const command = { type: "put-flows", version: 3, flows, at } as const;
    const { signal, timeoutMs = this.#timeoutMs } = options;
    const deadline = this.#clock.now() + timeoutMs;
    this.#view.checkBeforePut?.(flows);
    const call = { name: messages[0]!.queue, command, messages, usesReserve: reserveShare() > 0 };
    const numbers = await this.#send(call, options);
    await this.#view.checkAfterPut?.(flows, numbers, {
      signal,
      timeoutMs: Math.max(0, deadline - this.#clock.now()),
    });
    return numbers;
  }

  #timeOf(wall: number): CallTime {
    return { wall, isTrusted: this.#view.hasWallClock };
  }

  #wall(): number {
    return Math.round(this.#clock.wall());
  }

  /** The delays of the messages count from `since`. `refusal` is the result of a first attempt in a batch. */
  async #whenThereIsRoom(
    call: Call,
    options: PutOptions,
    since: number,
    ticket: Ticket | undefined,
    refusal?: Refusal,
  ): Promise<readonly number[]> {
    const { timeoutMs = this.#timeoutMs, whenFull } = options;
    const { name, messages, usesReserve } = call;
    const command = usesReserve ? { ...call.command, usesReserve } : call.command;
    let deadline = this.#clock.now() + timeoutMs;
    const left = (): LeftWait => this.#left(options, deadline);
    // An answer takes as many microtasks as that of a batch, so refused puts begin to wait in their order.
    const attempt = (until: number): Promise<Result | Lack> => {
      deadline = until;
      const lack = this.#view.lackFor?.(command);
      if (lack) return Promise.resolve(lack);
      const current = afterWait(command, this.#clock.now() - since);
      return this.#propose(current as Command, messages, left);
    };
    const onError = (error: Error): Lack => {
      // The next put may use the room that this one has waited for.
      this.#view.room.onChange?.();
      return this.#view.lackIn?.(error) ?? advise(error, timeoutMs);
    };
    this.#open++;
    try {
      for (let wait: Wait = options, known = refusal; ; wait = left(), known = undefined) {
        const result = known ?? (await this.#admission.run(attempt, bytesOf(messages), wait).catch(onError));
        const lack = "lacks" in result ? result : lackOf(result, call);
        if (lack === undefined) {
          if ("values" in result) ticket?.onResult(result);
          const numbers = valuesOf(result as Result, name);
          // The copies of a published message share one put.
          for (const [i, number] of numbers.entries())
            this.#checkId(name, messages[i] ?? messages[0]!, number, result);
          return numbers;
        }
        if (whenFull === "refuse") throw new QueueFullError(lack.queue, lack.lacks, lack.limit);
        ticket?.onLack(lack);
        await this.#view.room.wait({ ...lack, usesReserve }, left());
      }
    } finally {
      this.#open--;
    }
  }

  #checkId(name: string, put: Call["messages"][number], number: number, result: object): void {
    // An owner repeats its put on purpose.
    if (put.id === undefined || put.replace || "owns" in put) return;
    const { cancelledPuts } = result as { readonly cancelledPuts?: readonly number[] };
    if (this.#view.wasCancelled?.(number) ?? cancelledPuts?.includes(number))
      this.onCancelledId(put.queue ?? name, put.id, number);
  }

  async #propose(command: Command, messages: readonly Put[], left: () => LeftWait): Promise<Result> {
    const log = this.#log;
    this.onPropose();
    // A node without a vote has no log sessions. If a response is lost, the put may have taken effect, and the error says so.
    // A client's log uses a session by itself.
    // Later puts would overtake one that waits for a silent member.
    if (!hasSessions(log))
      return log.propose(command, { ...left(), endsAtSilence: messages.some(needsOrder) });
    for (;;) {
      const session = this.#session ?? (await this.#openSession(log, left));
      try {
        return await session.propose(command, left());
      } catch (error) {
        // The session had expired before it got this command, because it was idle for too long.
        if (!(error instanceof SessionExpiredError)) throw error;
        if (this.#session === session) this.#session = undefined;
      }
    }
  }

  /** Opens one session for all puts. If the put that is opening it gives up, the next put tries again. */
  async #openSession(log: SessionsLog, left: () => LeftWait): Promise<Session<Command, Result>> {
    while (this.#isOpening) {
      const { signal, timeoutMs } = left();
      if (timeoutMs === 0)
        throw new TimeoutError("The log has opened no session in time. Nothing was added.");
      await this.#opened.next([signal], this.#clock.now() + timeoutMs);
      signal?.throwIfAborted();
    }
    if (this.#session) return this.#session;
    this.#isOpening = true;
    try {
      this.#session = await log.openSession(left());
      return this.#session;
    } finally {
      this.#isOpening = false;
      this.#opened.onChange();
    }
  }

  close(error: () => Error): void {
    this.#order.close(error);
    this.#batcher.flush();
    this.#admission.close(error);
    this.#view.room.close(error);
  }
}

function putCall(queue: string, messages: readonly Put[], at: number, usesReserve: boolean): Call {
  return { name: queue, command: { type: "put", version: 10, queue, messages, at }, messages, usesReserve };
}

function bytesOf(messages: readonly Put[]): number {
  return messages.reduce(
    (sum, { body, tags }) => sum + body.length + limits.messageBytes + tagBytesOf(tags),
    0,
  );
}

/** Undefined unless the call was refused for lack of room, and would fit into an empty queue. */
function lackOf(result: Result, { name, messages, usesReserve }: Call): Lack | undefined {
  if (result.refused !== "full" || (result.what !== "queue" && result.what !== "group")) return undefined;
  const { what, limit, queue = name } = result;
  let bytes = bytesOf(messages.filter((put) => what === "group" || (put.queue ?? queue) === queue));
  if (what === "group") for (const { id } of messages) bytes += id === undefined ? 0 : idBytes(id);
  const mayFit = bytes <= limit || (usesReserve && what === "group");
  return mayFit ? { lacks: what, queue, limit, bytes } : undefined;
}

/** Replaces the advice in a log error, which is about commands, not messages. The error keeps its class and its code. */
function advise(error: Error & { readonly mayCommit?: boolean }, timeoutMs: number): never {
  if (error.name !== "TimeoutError" || !error.mayCommit) throw error;
  const { message, stack } = error;
  error.message = `The put was not confirmed within ${Math.round(timeoutMs)} ms: is a majority of the voters up? It may have taken effect. With the option \`id\`, you can safely repeat the call.`;
  if (stack !== undefined) error.stack = stack.replace(message, () => error.message);
  throw error;
}

export function hasSessions(log: QueuesLog): log is SessionsLog {
  return "openSession" in log;
}
