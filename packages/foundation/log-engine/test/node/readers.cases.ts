import { idle, outcomeOf } from "@coterie/test-support";
import test from "ava";
import * as errors from "../../src/errors.ts";
import { Readers } from "../../src/node/readers.ts";

/** Callers on a clock, a core and a state machine that the test controls. */
class Scene {
  now = 0;
  wakes = new Set();
  ticket = 1;
  forgotten = [];
  whenRestored = [];
  applier = {
    position: { index: 5 },
    isRestoring: false,
    whenApplied: (_index, answer) => void this.whenRestored.push(answer),
  };
  clock = {
    now: () => this.now,
    wake: (at, fn) => {
      const wake = { at, fn };
      this.wakes.add(wake);
      return () => this.wakes.delete(wake);
    },
  };
  readers = new Readers(
    {
      host: { clock: this.clock },
      protocol: { errors },
      options: { group: "g" },
      limits: { timeoutMs: 100, pendingMax: 3 },
    },
    {
      core: {
        read: () => this.ticket,
        forgetRead: (ticket) => this.forgotten.push(ticket),
        leaseIndex: () => this.leaseIndex,
        freshAt: (applied) => (applied === 5 ? this.freshAt : undefined),
        inspection: { leader: "a" },
      },
      applier: this.applier,
      touch: () => {},
    },
  );

  pass(ms) {
    this.now += ms;
    for (const wake of [...this.wakes]) if (wake.at <= this.now && this.wakes.delete(wake)) wake.fn();
  }
}

test("callers that give up do not affect those that share their ticket, and the last one cancels the read", async (t) => {
  const scene = new Scene();
  const { readers } = scene;
  const abort = new AbortController();
  const aborted = readers.barrier({ signal: abort.signal });
  const late = readers.barrier({ timeoutMs: 10 });
  const served = readers.barrier({});
  await t.throwsAsync(readers.barrier({}), { instanceOf: errors.BusyError });
  abort.abort(new Error("enough"));
  await t.throwsAsync(aborted, { message: "enough" });
  scene.pass(10);
  await t.throwsAsync(late, { instanceOf: errors.TimeoutError });
  t.deepEqual(scene.forgotten, []);
  readers.answer(1);
  await served;
  scene.ticket = 2;
  const lonely = readers.barrier({ timeoutMs: 10 });
  scene.pass(10);
  await t.throwsAsync(lonely, { instanceOf: errors.TimeoutError });
  t.deepEqual([scene.forgotten, readers.size], [[2], 0]);
});

test("a stale read waits while a snapshot is being restored, and can be interrupted", async (t) => {
  const scene = new Scene();
  const { readers, applier } = scene;
  await readers.ready({ consistency: "stale" });
  applier.isRestoring = true;
  const abort = new AbortController();
  const aborted = readers.ready({ consistency: "stale", signal: abort.signal });
  const late = readers.ready({ consistency: "stale", timeoutMs: 10 });
  abort.abort(new Error("enough"));
  await t.throwsAsync(aborted, { message: "enough" });
  scene.pass(10);
  await t.throwsAsync(late, { instanceOf: errors.TimeoutError });
  const served = readers.ready({ consistency: "stale" });
  applier.isRestoring = false;
  for (const answer of scene.whenRestored.splice(0)) answer();
  await served;
  applier.isRestoring = true;
  const stopped = readers.ready({ consistency: "stale" });
  readers.refuseAll(() => new errors.StoppedError(false));
  await t.throwsAsync(stopped, { instanceOf: errors.StoppedError });
  t.is(readers.size, 0);
});

test("a read needs no round trip only with a lease whose index is applied, or within its bound of staleness", async (t) => {
  const stale = (maxStalenessMs, more) => ({ consistency: "stale", maxStalenessMs, ...more });
  const lease = { consistency: "lease" };
  for (const [options, state, atOnce, atLast] of [
    [{}, { leaseIndex: 5 }, "pending", "TimeoutError"],
    [lease, { leaseIndex: 5 }, "done", "done"],
    [lease, { leaseIndex: 6 }, "pending", "TimeoutError"],
    [lease, {}, "pending", "TimeoutError"],
    [lease, { leaseIndex: 5, isRestoring: true }, "pending", "TimeoutError"],
    [stale(10), { freshAt: -10 }, "done", "done"],
    [stale(10), { freshAt: -11 }, "pending", "StaleError"],
    [stale(10), {}, "pending", "StaleError"],
    [stale(10, { timeoutMs: 0 }), { freshAt: -11 }, "StaleError", "StaleError"],
    [stale(10), { freshAt: -11, isAnswered: true }, "pending", "done"],
  ]) {
    const scene = Object.assign(new Scene(), state);
    scene.applier.isRestoring = state.isRestoring;
    const read = outcomeOf(scene.readers.ready(options));
    await idle();
    const first = read.is;
    if (state.isAnswered) scene.readers.answer(1);
    scene.pass(100);
    await idle();
    t.deepEqual([first, read.is], [atOnce, atLast], JSON.stringify([options, state]));
  }
});
