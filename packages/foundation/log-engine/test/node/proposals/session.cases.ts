import type { Clock } from "@coterie/host";
import {
  encodeCommand,
  type LoggedCommand,
  type Outcome,
  Replica,
  SessionExpiredError,
} from "@coterie/state-machine";
import { outcomeOf } from "@coterie/test-support";
import test from "ava";
import * as fc from "fast-check";
import { type Command, Registers } from "../../../src/contract/registers.ts";
import {
  BusyError,
  OptionError,
  OutcomeUnknownError,
  StoppedError,
  TimeoutError,
} from "../../../src/errors.ts";
import { Session } from "../../../src/node/proposals/session.ts";
import type { OnceOptions } from "../../../src/options.ts";

const answersMax = 8;
/** Concurrent commands. */
const flying = 4;
const limits = { timeoutMs: 1_000, pendingMax: 100, pendingBytesMax: 10_000 };

/** A log that applies proposals when, and in the order in which, the test says. */
class SlowLog {
  readonly machine: Registers = new Registers();
  readonly replica = new Replica<Command, boolean, string, number | null>(this.machine, { answersMax });
  readonly proposed: {
    readonly once: OnceOptions;
    readonly command: Uint8Array;
    readonly end: (outcome: Outcome<boolean> | Error) => void;
  }[] = [];
  readonly session: Session<Command, boolean>;
  #index = 1;
  #now = 0;
  #wakes: { readonly at: number; readonly call: () => void }[] = [];
  readonly clock = {
    now: () => this.#now,
    wake: (at: number, call: () => void) => {
      const wake = { at, call };
      this.#wakes.push(wake);
      return () => {
        this.#wakes = this.#wakes.filter((other) => other !== wake);
      };
    },
  } as Clock;

  constructor() {
    this.#apply({ kind: "open" });
    this.session = new Session<Command, boolean>(1, {
      encode: (command) => this.machine.commands.encode(command),
      propose: (command, { once }) =>
        new Promise((resolve, reject) => {
          const end = (outcome: Outcome<boolean> | Error): void => {
            if (outcome instanceof Error) reject(outcome);
            else if (outcome.type === "refused") reject(outcome.error);
            else if (outcome.type === "result") resolve(outcome.result);
          };
          this.proposed.push({ once: once!, command, end });
        }),
      close: async () => {},
      clock: this.clock,
      limits,
      answersMax: this.replica.answersMax,
      busy: (what) => new BusyError(what),
      timedOut: (timeoutMs, mayCommit = false) => new TimeoutError("A proposal", timeoutMs, null, mayCommit),
    });
  }

  #apply(command: LoggedCommand): Outcome<boolean> {
    return this.replica.apply(encodeCommand(command), { index: this.#index++, time: 0 });
  }

  /** Applies one of the pending proposals. Its answer arrives or is lost. */
  async applyOne(which: number, isLost = false): Promise<void> {
    const [{ once, command, end }] = this.proposed.splice(which % this.proposed.length, 1) as [
      (typeof this.proposed)[number],
    ];
    const outcome = this.#apply({ kind: "once", ...once, command });
    end(isLost ? new TimeoutError("A proposal", 1, null, true) : outcome);
    await settled();
  }

  advance(ms: number): void {
    this.#now += ms;
    const due = this.#wakes.filter(({ at }) => at <= this.#now);
    this.#wakes = this.#wakes.filter(({ at }) => at > this.#now);
    for (const { call } of due) call();
  }
}

const settled = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

test("commands that are applied in any order are all applied, however many wait", async (t) => {
  await fc.assert(
    fc.property(fc.array(fc.nat(), { minLength: 1, maxLength: 40 }), async (order) => {
      const log = new SlowLog();
      const answers = order.map((_, i) => log.session.propose({ key: `k${i}`, value: i }));
      for (const which of order) await log.applyOne(which);
      t.true((await Promise.all(answers)).every(Boolean));
      t.true(order.every((_, i) => log.machine.query(`k${i}`) === i));
    }),
  );
});

test("unanswered commands without a waiting caller are given up when later ones need the room", async (t) => {
  const log = new SlowLog();
  const first = log.session.propose({ key: "first", value: 1 });
  await log.applyOne(0, true);
  await t.throwsAsync(first, { instanceOf: TimeoutError });
  const retried = log.session.retry(1, { key: "first", value: 1 });
  await log.applyOne(0);
  t.true(await retried);
  const lost = log.session.propose({ key: "lost", value: 1 });
  await log.applyOne(0, true);
  await t.throwsAsync(lost, { instanceOf: TimeoutError });
  log.advance(0);
  for (let i = 0; i < 3 * answersMax; i++) {
    const answer = log.session.propose({ key: "x", value: i });
    await log.applyOne(0);
    t.true(await answer);
  }
});

test("a command that waits for an earlier one ends by its deadline or signal, without effect", async (t) => {
  const log = new SlowLog();
  const sent = Array.from({ length: flying }, (_, i) => log.session.propose({ key: "x", value: i }));
  const late = log.session.propose({ key: "late", value: 1 }, { timeoutMs: 10 });
  const controller = new AbortController();
  const aborted = log.session.propose({ key: "aborted", value: 1 }, { signal: controller.signal });
  const next = log.session.propose({ key: "next", value: 1 });
  const retry = t.throwsAsync(log.session.retry(flying + 1, { key: "late", value: 1 }));
  log.advance(10);
  controller.abort(new Error("enough"));
  t.false((await t.throwsAsync(late, { instanceOf: TimeoutError }))!.mayCommit);
  await t.throwsAsync(aborted, { message: "enough" });
  t.like(await retry, { mayCommit: true, cause: { name: "BusyError" } }, "the first call was still waiting");
  for (let i = 0; i <= flying; i++) await log.applyOne(0);
  t.true((await Promise.all([...sent, next])).every(Boolean));
  t.is(log.machine.query("late"), null);
  t.is(log.machine.query("aborted"), null);
});

test("the number of waiting commands is limited like that of pending proposals", async (t) => {
  const log = new SlowLog();
  const calls = Array.from({ length: flying + limits.pendingMax }, (_, i) =>
    log.session.propose({ key: "x", value: i }),
  );
  const error = await t.throwsAsync(log.session.propose({ key: "x", value: -1 }), { instanceOf: BusyError });
  t.false(error!.mayCommit);
  for (const _ of calls) await log.applyOne(0);
  t.true((await Promise.all(calls)).every(Boolean));
});

test("a command with an unknown outcome is repeated, and is given up only if no attempt can have taken effect", async (t) => {
  const [unknown, busy] = [new OutcomeUnknownError(), new BusyError("It")];
  for (const [ends, expected, answered] of [
    [[unknown, { type: "result", result: true }], true, 1],
    [[busy], busy, 1],
    [[unknown, busy], unknown, 0],
    [[unknown, new SessionExpiredError(1)], unknown, 0],
  ]) {
    const { session, proposed } = new SlowLog();
    const call = session.propose({ key: "x", value: 1 }).catch((error) => error);
    for (const end of ends) {
      await new Promise(setImmediate);
      t.is(proposed[0].once.sequence, 1);
      proposed.shift().end(end);
    }
    t.is(await call, expected);
    void session.propose({ key: "x", value: 2 });
    await new Promise(setImmediate);
    t.like(proposed[0].once, { sequence: 2, answered });
  }
});

test("a call that was refused without a number cannot be retried with the number of another", async (t) => {
  const log = new SlowLog();
  const { session } = log;
  const calls = Array.from({ length: flying + limits.pendingMax }, (_, value) =>
    session.propose({ key: "x", value }),
  );
  t.is(session.sequence, calls.length);
  const command = { key: "refused", value: 1 };
  await t.throwsAsync(session.propose(command), { instanceOf: BusyError });
  t.is(session.sequence, 0);
  await t.throwsAsync(session.retry(0, command), { instanceOf: BusyError });
  for (const _ of calls) await log.applyOne(0);
  await t.throwsAsync(session.retry(0, command), { name: "OptionError" });
  void session.propose(command);
  t.is(session.sequence, calls.length + 1);
});

test("a new command does not overtake one that has just stopped waiting", async (t) => {
  for (let ticks = 0; ticks < 8; ticks++) {
    const { session, proposed } = new SlowLog();
    for (let value = 0; value <= flying; value++) void session.propose({ key: "x", value });
    for (const { end } of proposed.splice(0)) end({ type: "result", result: true });
    for (let i = 0; i < ticks; i++) await null;
    void session.propose({ key: "x", value: -1 });
    await settled();
    t.is(proposed.map(({ once }) => once.sequence).join(), "5,6");
  }
});

test("a retry without an effect leaves the outcome of the first call open", async (t) => {
  const timeout = (mayCommit: boolean): Error => new TimeoutError("A proposal", 1, null, mayCommit);
  for (const [first, second, name, mayCommit, answered] of [
    [timeout(true), timeout(false), "TimeoutError", true, 0],
    [timeout(true), new BusyError("It"), "TimeoutError", true, 0],
    [timeout(true), new StoppedError(false), "StoppedError", true, 0],
    [timeout(false), timeout(false), "TimeoutError", false, 1],
    [timeout(false), new BusyError("It"), "BusyError", false, 1],
  ] as const) {
    const log = new SlowLog();
    const { session, proposed } = log;
    const command = { key: "x", value: 1 };
    const call = session.propose(command).catch(() => session.retry(1, command));
    proposed.shift()!.end(first);
    await settled();
    proposed.shift()!.end(second);
    const failure = t.throwsAsync(
      call,
      name === second.name ? { instanceOf: second.constructor } : undefined,
    );
    await settled();
    log.advance(10);
    t.like(await failure, { name, mayCommit });
    void session.propose(command);
    t.is(proposed[0]!.once.answered, answered);
  }
});

test("an immediate retry gets its result, although later commands wait for room", async (t) => {
  const log = new SlowLog();
  const command = { key: "first", value: 1 };
  const first = log.session.propose(command).catch(() => log.session.retry(1, command));
  const later = Array.from({ length: 3 * answersMax }, (_, value) =>
    log.session.propose({ key: "x", value }),
  );
  await log.applyOne(0, true);
  log.advance(0);
  // The retry is applied as late as possible.
  while (log.proposed.length > 0)
    await log.applyOne(
      Math.max(
        0,
        log.proposed.findIndex(({ once }) => once.sequence > 1),
      ),
    );
  t.true((await Promise.all([first, ...later])).every(Boolean));
});

test("a retry that has waited never denies an effect, also after the session has given up its command", async (t) => {
  const command = { key: "x", value: 1 };
  for (const refusal of [new TimeoutError("A proposal", 1, null, false), new BusyError("It")]) {
    const log = new SlowLog();
    log.session.propose(command).catch(() => {});
    await log.applyOne(0, true);
    log.advance(0);
    for (let i = 0; i < flying; i++) void log.session.propose(command);
    t.is(log.proposed.at(-1)!.once.answered, 1);
    const retry = log.session.retry(1, command);
    log.advance(1);
    log.proposed.pop()!.end(refusal);
    const failure = t.throwsAsync(retry);
    await settled();
    log.advance(10);
    t.like(await failure, { name: "TimeoutError", mayCommit: true });
  }
});

test("a call does not deny an effect while a retry of its command runs", async (t) => {
  const { session, proposed } = new SlowLog();
  const command = { key: "x", value: 1 };
  const first = session.propose(command);
  void session.retry(1, command);
  proposed[0]!.end(new TimeoutError("A proposal", 1, null, false));
  t.like(await t.throwsAsync(first), { mayCommit: true });
});

test("a retry that cannot be encoded denies no effect, and leaves the process a turn", async (t) => {
  const log = new SlowLog();
  log.session.propose({ key: "x", value: 1 }).catch(() => {});
  await log.applyOne(0, true);
  const mistake = new OptionError("No");
  const retry = outcomeOf(
    log.session.retry(1, {
      value: 1,
      get key(): string {
        throw mistake;
      },
    }),
  );
  await settled();
  t.is(retry.is, "pending");
  log.advance(10);
  await settled();
  t.like(retry.error, { code: mistake.code, mayCommit: true, cause: mistake });
});
