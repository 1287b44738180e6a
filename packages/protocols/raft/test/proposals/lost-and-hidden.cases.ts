import { getEventListeners } from "node:events";
import { type Cancel, type Clock, seededRandom, Waiting } from "@coterie/host";

import test from "ava";
import { Cores, commands, isKind } from "../support/cores.ts";

// Cases in which the loss of a rejection or of a give-up, not of an answer, would do harm.

test("a proposal that may be in a snapshot of its own term has an unknown outcome, and is not proposed again", (t) => {
  const cores = new Cores(["a", "b", "c"]);
  const leader = cores.elect("a");
  const id = cores.propose("b", "once");
  cores.settle(({ to }) => to !== "b");
  t.deepEqual(commands(leader), ["once"]);
  cores.drop();
  cores.takeSnapshot("a");
  leader.core.compact(leader.is.commitIndex);
  cores.installSnapshot("a", "b");
  t.deepEqual(
    cores.get("b").own.flatMap((effect) => (effect.type === "outcome-unknown" ? effect.ids : [])),
    [id],
  );
  cores.settle();
  for (const next of ["c", "b"]) {
    cores.elect(next);
    cores.propose(next, `of ${next}`);
    cores.settle();
  }
  t.deepEqual(commands(cores.get("c")), ["once", "of c", "of b"]);
});

test("the limit for uncommitted entries is the same after many lost leaderships", (t) => {
  const cores = new Cores(["a", "b", "c"], { uncommittedBytesMax: 500 });
  const rooms: number[] = [];
  for (let round = 0; round < 12; round++) {
    const id = round % 2 === 0 ? "a" : "b";
    const { is } = cores.elect(id);
    const from = is.log.lastIndex;
    for (let i = 0; i < 50; i++) cores.propose(id, `${round}/${i}`);
    rooms.push(cores.get(id).is.log.lastIndex - from);
    // All of these messages are lost, and the callers give up.
    cores.drop();
    cores.restart(id);
    cores.drain(id);
    cores.drop();
  }
  t.true(rooms[0]! > 3 && rooms[0]! < 50);
  t.deepEqual(new Set(rooms), new Set([rooms[0]]));
  cores.elect("c");
  cores.propose("c", "goes on");
  cores.settle();
  t.is(commands(cores.get("a")).at(-1), "goes on");
});

test("a lost rejection is repeated, and the leader finds the end of the follower's log", (t) => {
  const cores = new Cores(["a", "b", "c"]);
  cores.elect("a");
  cores.remember("b", [1, 1, 1], 1);
  cores.remember("c", [1, 1, 1], 1);
  cores.elect("b");
  for (let i = 0; i < 3; i++) {
    cores.timeout("b");
    cores.settle(isKind("appendRequest", "heartbeat"));
    cores.drop(isKind("appendResponse"));
    cores.settle();
  }
  cores.propose("b", "found");
  cores.timeout("b");
  cores.settle();
  t.is(commands(cores.get("a")).at(-1), "found");
});

test("no call leaves a listener on its caller's signal, however it ends", async (t) => {
  let now = 0;
  const wakes = new Set<{ readonly at: number; readonly fn: () => void }>();
  const clock: Clock = {
    now: () => now,
    wall: () => now,
    wake(at, fn): Cancel {
      const wake = { at, fn };
      wakes.add(wake);
      return () => void wakes.delete(wake);
    },
  };
  const waiting = new Waiting<number>(clock);
  const { signal } = new AbortController();
  const without = { timedOut: () => new Error("late"), aborted: () => {} };
  const ends = Array.from({ length: 30 }, (_, i) =>
    waiting.wait(i, { signal }, 1 + i, without).catch(() => -1),
  );
  t.is(getEventListeners(signal, "abort").length, 1);
  const chance = seededRandom("ends");
  for (let i = 0; i < 20; i++) {
    if (chance.float() < 0.5) waiting.answer(i, i);
    else waiting.refuse(i, new Error("no"));
  }
  t.is(getEventListeners(signal, "abort").length, 1);
  now = 25;
  for (const wake of [...wakes]) {
    wakes.delete(wake);
    wake.fn();
  }
  waiting.refuseAll(() => new Error("closed"));
  await Promise.all(ends);
  t.is(getEventListeners(signal, "abort").length, 0);
});
