import { reserveShare } from "@coterie/node-kit";
import type { Wait } from "@coterie/ports";
import { Batcher } from "@coterie/service-kit/internal";
import {
  type BatchResult,
  batchLimits,
  batchOf,
  fitsBatches,
  isFailure,
  isShortPut,
  type ShortPut,
  sizeOfWrite,
  transactionFor,
  unbounded,
  type Write,
  type WriteResult,
} from "../../core/batch.ts";
import { batchVersion, type Command, type Done, type Transaction } from "../../core/commands.ts";
import { done, errorOf } from "../../errors.ts";
import type { Base, Put, Written } from "../base.ts";
import { type BatchedCall, inBatches } from "./batched-calls.ts";

interface WriteCall extends BatchedCall<number | Done> {
  /** A function proposes a command that cannot be part of a batch. */
  readonly write: Write | (() => Promise<Done>);
  readonly reserveShare: number;
}

/** Proposes the commands of a store in the order of their calls. The small writes of one turn share a command. */
export class Writer {
  readonly #base: Base;
  readonly #batcher: Batcher<WriteCall> = new Batcher({ send: (calls) => this.#send(calls) });
  /** The calls that the base has not got yet. */
  #held = 0;

  constructor(base: Base) {
    this.#base = base;
  }

  /** How many writes may share a command; 0 if the log or the gateway takes no batches. */
  get #countMax(): number {
    if (this.#base.offer) return this.#base.offer.writesMax;
    return fitsBatches(this.#base.commandBytesMax) ? batchLimits.count : 0;
  }

  /** Resolves with the revision. */
  put(put: ShortPut, wait: Wait): Promise<number> {
    return this.#add(put, wait) as Promise<number>;
  }

  transact(transaction: Transaction, wait: Wait, needsAnswers: boolean): Promise<Done> {
    if (needsAnswers || this.#countMax === 0) return this.#add(transaction, wait) as Promise<Done>;
    const command = commandFor(transaction, reserveShare());
    return this.propose({ ...command, omitsAnswers: true, version: batchVersion }, wait);
  }

  propose(command: Command, wait: Wait = {}, target: Pick<Base, "propose"> = this.#base): Promise<Done> {
    const propose = async (): Promise<Done> =>
      done(await target.propose(command, wait), this.#base.explainFull);
    return this.#held === 0 || command.type === "renew"
      ? propose()
      : (this.#add(propose, wait) as Promise<Done>);
  }

  /** Resolves once the base has all calls. Undefined if it has them already. */
  get sending(): Promise<void> | undefined {
    return this.#held > 0 ? this.#batcher.sent() : undefined;
  }

  #add(write: WriteCall["write"], options: Wait): Promise<number | Done> {
    const share = reserveShare();
    if (this.#held === 0 && this.#countMax === 0 && !this.#base.offer?.isAwaited)
      return this.#sendAlone(write, options, share);
    const size = typeof write === "function" ? unbounded : sizeOfWrite(write);
    this.#held++;
    return new Promise((resolve, reject) =>
      this.#batcher.add({ write, options, reserveShare: share, size, resolve, reject }),
    );
  }

  /** Does not wait for the results, because the log limits what is in flight. */
  async #send(calls: readonly WriteCall[]): Promise<void> {
    const { offer } = this.#base;
    if (offer?.isAwaited && calls.length > 1 && calls.every(isPatient)) await offer.wait();
    this.#held -= calls.length;
    for (const batch of inBatches(calls, this.#countMax)) {
      const { write, options, reserveShare, resolve, reject } = batch[0]!;
      if (batch.length > 1) void this.#sendTogether(batch);
      else this.#sendAlone(write, options, reserveShare).then(resolve, reject);
    }
  }

  async #sendAlone(write: WriteCall["write"], wait: Wait, share: number): Promise<number | Done> {
    if (typeof write === "function") return write();
    const [base, command] = [this.#base, commandFor(transactionFor(write), share)];
    if (!isShortPut(write)) return done(await base.propose(command, wait), base.explainFull);
    const result =
      base.put && share === 0 ? base.put(command.do[0] as Put, wait) : base.propose(command, wait);
    return done<Written>(await result, base.explainFull).revision;
  }

  async #sendTogether(calls: readonly WriteCall[]): Promise<void> {
    const { options, reserveShare } = calls[0]!;
    const batch = batchOf(
      calls.map(({ write }) => write as Write),
      reserveShare,
    );
    try {
      const each = this.#base.proposeEach?.(batch, options);
      if (each)
        return void each.map((result, i) => result.then((one) => settle(calls[i]!, one!, this.#base)));
      const { results } = done(await this.#base.propose(batch as unknown as Command, options)) as BatchResult;
      for (let i = 0; i < calls.length; i++) settle(calls[i]!, results[i]!, this.#base);
    } catch (error) {
      for (const { reject } of calls) reject(error);
    }
  }
}

function settle({ resolve, reject }: WriteCall, result: NonNullable<WriteResult>, base: Base): void {
  if (isFailure(result)) reject(result.error);
  else if (typeof result === "number" || result.refused === undefined) resolve(result);
  else reject(errorOf(result, base.explainFull));
}

const isPatient = ({ options }: WriteCall): boolean => !options.signal && options.timeoutMs === undefined;

function commandFor(
  transaction: Transaction,
  reserveShare: number,
): Extract<Command, { type: "transaction" }> {
  const command = {
    type: "transaction",
    if: transaction.if,
    do: transaction.do,
    else: transaction.else,
  } as const;
  return reserveShare === 0 ? command : { ...command, reserveShare };
}
