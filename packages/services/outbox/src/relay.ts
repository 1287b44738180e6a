import {
  endsWithin,
  guarded,
  type Host,
  StoppedError,
  TimeoutError,
  withoutContext,
} from "@coterie/node-kit";
import { hookOf, type Poller } from "@coterie/node-kit/internal";
import { type Chosen, chooseOptions, OptionError } from "@coterie/options";
import type { Wait } from "@coterie/ports";
import { ChangeWaiter } from "@coterie/service-kit/internal";
import { Destination, isUnreachable, type Services } from "./destination.ts";
import { OutboxDeliveryError, OutboxDuplicateError } from "./errors.ts";
import { type RelayOptions, relayTable } from "./options.ts";
import type { Row, Table } from "./table.ts";

/** Moves committed rows from the table into their queues. Any number of relays may run on one table. */
export interface Relay extends AsyncDisposable {
  metrics(): Readonly<Record<string, number>>;
  /** Finishes the batch under way, within `timeoutMs` (default: 5,000), and stops. Other relays deliver the rest. */
  close(wait?: Wait): Promise<void>;
}

/** The first pause after a row was written or delivered. It doubles up to `pollMs`. */
const pauseMsMin = 4;
const warnEveryMs = 60_000;
const busyMsMax = 10_000;
const closeMs = 5_000;

export class TableRelay implements Relay {
  readonly #host: Host;
  readonly #table: Table;
  readonly #destination: Destination;
  readonly #options: Chosen<RelayOptions>;
  /** Reports that this process has written a row, which may not be committed yet. */
  readonly #written: ChangeWaiter;
  readonly #pauses: ChangeWaiter;
  readonly #closing: AbortController = new AbortController();
  readonly #interrupted: AbortController = new AbortController();
  readonly #running: Promise<void>;
  /** Statements that record the outcomes of the last batch. They are repeated until they succeed. */
  #outcomes: string[] = [];
  /** Whether the last batch could not reach the queues. */
  #isCutOff = false;
  /** Since when each attempt has found the database busy. */
  #busySince: number | undefined;
  #warnedAt: number = Number.NEGATIVE_INFINITY;
  /** The calls of a test cluster that wait for the next look. */
  readonly #catchingUp: (() => void)[] = [];
  #hasNews = false;
  #isBackingOff = false;
  readonly #counts = {
    polls: 0,
    delivered: 0,
    postponed: 0,
    failed: 0,
    possibleDuplicates: 0,
    databaseErrors: 0,
  };

  /** Throws `OptionError`. */
  constructor(host: Host, table: Table, services: Services, options: RelayOptions, onStopped: () => void) {
    if (typeof host?.clock?.now !== "function")
      throw new OptionError(
        "The first argument of relay must be a host, such as cluster.host. Is an await missing?",
      );
    this.#host = host;
    this.#table = table;
    this.#options = chooseOptions("relay", options, relayTable);
    this.#destination = new Destination(services, host.clock, this.#options.rememberMs);
    this.#written = new ChangeWaiter(host.clock);
    this.#pauses = new ChangeWaiter(host.clock);
    const unmeasure = host.measure("outbox", () => this.metrics());
    const poller: Poller = {
      title: "the outbox's relay",
      hasNews: () => this.#hasNews,
      catchUp: () => this.#catchUp(),
    };
    const { pollers } = hookOf(host);
    pollers?.add(poller);
    this.#running = withoutContext(() => this.#run()).finally(() => {
      pollers?.delete(poller);
      this.#onCaughtUp();
      unmeasure?.();
      onStopped();
    });
  }

  onWritten(): void {
    this.#hasNews = true;
    this.#written.onChange();
  }

  async #catchUp(): Promise<void> {
    this.#hasNews = false;
    // Only the test's clock can end a back-off.
    if (this.#isBackingOff) return;
    this.#written.onChange();
    await new Promise<void>((resolve) => this.#catchingUp.push(resolve));
  }

  #onCaughtUp(): void {
    for (const resolve of this.#catchingUp.splice(0)) resolve();
  }

  async #run(): Promise<void> {
    const { clock, failed } = this.#host;
    const { pollMs, retryMs } = this.#options;
    const ends = [this.#closing.signal, failed];
    const pause = (ms: number): Promise<void> => this.#pauses.next(ends, clock.now() + ms);
    const backOff = async (ms: number): Promise<void> => {
      this.#isBackingOff = true;
      this.#onCaughtUp();
      await pause(ms);
      this.#isBackingOff = false;
    };
    // The caller may be about to begin a transaction.
    await pause(0);
    for (let pauseMs = pauseMsMin; !ends.some(({ aborted }) => aborted);) {
      const seen = this.#written.count;
      try {
        if (await this.#relayBatch()) {
          pauseMs = pauseMsMin;
          // Lets other relays claim the rows first. Otherwise a node without a majority would keep them to itself.
          if (this.#isCutOff) await backOff(retryMs + 2 * pollMs);
          continue;
        }
      } catch (error) {
        this.#counts.databaseErrors++;
        this.#report(error as Error);
        await backOff(retryMs);
      }
      if (this.#written.count === seen) this.#onCaughtUp();
      await this.#written.next(ends, clock.now() + Math.min(pauseMs, pollMs), seen);
      if (this.#written.count === seen) pauseMs = Math.min(2 * pauseMs, pollMs);
      else {
        // Gives the writer time to commit, and lets many writes share one look.
        await pause(pauseMsMin);
        pauseMs = pauseMsMin;
      }
    }
    if (!this.#interrupted.signal.aborted) await this.#record().catch((error) => this.#report(error));
  }

  /** Returns whether there was work. Throws the database's errors. */
  async #relayBatch(): Promise<boolean> {
    const { batchMax, leaseMs } = this.#options;
    this.#isCutOff = false;
    if (!(await this.#record())) return this.#onBusy();
    this.#counts.polls++;
    const hasMoved = await this.#table.blockedKeys.sweep(leaseMs);
    // Counted from before the claim, so that a relay that was suspended does not put rows that it has lost.
    const deadline = this.#host.clock.now() + leaseMs;
    const rows = await this.#table.claim(batchMax, leaseMs);
    if (rows === undefined) return this.#onBusy();
    this.#busySince = undefined;
    if (this.#interrupted.signal.aborted) return false;
    if (rows === "only marked") return true;
    if (rows.length === 0) return hasMoved;
    await this.#deliver(rows, deadline);
    return !this.#interrupted.signal.aborted && (await this.#record());
  }

  /** Throws if the database has been busy for long. */
  #onBusy(): false {
    const now = this.#host.clock.now();
    this.#busySince ??= now;
    const busyMs = Math.round(now - this.#busySince);
    if (busyMs < busyMsMax) return false;
    this.#busySince = undefined;
    throw new TimeoutError(
      `The database has been busy for ${busyMs} ms, so no rows are delivered. Look for a long transaction. The relay keeps trying.`,
    );
  }

  /** Puts the rows of each key one after another, and all others at once. */
  async #deliver(rows: readonly Row[], deadline: number): Promise<void> {
    const { clock } = this.#host;
    const table = this.#table;
    const left = (): Wait => ({
      signal: this.#interrupted.signal,
      timeoutMs: Math.max(1, Math.floor(deadline - clock.now())),
    });
    const untried = new Set(rows);
    const delivered: Row[] = [];
    const postponed: { readonly row: Row; readonly error: Error }[] = [];
    const deliverInOrder = async (ofKey: readonly Row[]): Promise<void> => {
      for (const row of ofKey) {
        if (clock.now() >= deadline || this.#closing.signal.aborted) return;
        untried.delete(row);
        const outcome = await this.#destination.deliver(row, left);
        this.#counts[outcome.is]++;
        if (outcome.is === "delivered") {
          delivered.push(row);
          if (row.attempts > 1 && row.triedMs > outcome.rememberMs) {
            this.#counts.possibleDuplicates++;
            this.#report(new OutboxDuplicateError(row.id, row.queue, outcome.rememberMs));
          }
          continue;
        }
        this.#report(new OutboxDeliveryError(row.id, row.queue, outcome.is === "failed", outcome.error));
        if (outcome.is === "postponed") return void postponed.push({ row, error: outcome.error });
        return void this.#outcomes.push(table.failed(row, outcome.error));
      }
    };
    const byKey = Map.groupBy(rows, ({ id, queue, options: { key } }) =>
      key === undefined ? id : JSON.stringify([queue, key]),
    );
    await Promise.all([...byKey.values()].map(deliverInOrder));
    this.#isCutOff = delivered.length === 0 && postponed.some(({ error }) => isUnreachable(error));
    if (delivered.length > 0) this.#outcomes.unshift(table.delivered(delivered));
    for (const same of Map.groupBy(postponed, ({ error }) => error.message).values())
      this.#outcomes.push(
        table.postponed(
          same.map(({ row }) => row),
          same[0]!.error,
          this.#options.retryMs,
        ),
      );
    if (untried.size > 0) this.#outcomes.push(table.released([...untried]));
  }

  /** Returns false if the database is busy. */
  async #record(): Promise<boolean> {
    for (; this.#outcomes.length > 0; this.#outcomes.shift())
      if (!(await this.#table.write(this.#outcomes[0]!, this.#options.leaseMs))) return false;
    return true;
  }

  #report(error: Error): void {
    const { onError } = this.#options;
    if (this.#interrupted.signal.aborted) return;
    if (onError !== null) return guarded("onError", () => onError(error));
    const now = this.#host.clock.now();
    if (now - this.#warnedAt < warnEveryMs) return;
    this.#warnedAt = now;
    this.#host.warn(`The outbox's relay: ${error.message}`);
  }

  metrics(): Readonly<Record<string, number>> {
    return { ...this.#counts };
  }

  async close({ signal, timeoutMs = closeMs }: Wait = {}): Promise<void> {
    this.#closing.abort();
    await endsWithin(this.#host.clock, this.#running, { signal, timeoutMs });
    this.#interrupted.abort(new StoppedError("The relay was closed."));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}
