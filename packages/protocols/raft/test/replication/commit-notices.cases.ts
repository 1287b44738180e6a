import test from "ava";
import { Cores, commands, isKind } from "../support/cores.ts";

/** Commits a command, and returns the followers that got a heartbeat for it. */
function write(cores: Cores, at = "a", takesMs = 0.25): string[] {
  cores.propose(at, "x");
  cores.now += takesMs;
  cores.settle((envelope) => !isKind("heartbeat")(envelope));
  const told = cores.network.map(({ to }) => to);
  cores.settle();
  return told;
}

function afterStreak(): Cores {
  const cores = new Cores(["a", "b", "c"]);
  cores.elect("a");
  for (let i = 0; i < 20; i++) write(cores);
  return cores;
}

test("followers learn of each commit at once while writes are 1 ms apart", (t) => {
  const cores = new Cores(["a", "b", "c"]);
  cores.elect("a");
  for (let i = 0; i < 40; i++) {
    cores.now += 1;
    t.deepEqual(write(cores), ["b", "c"]);
  }
});

test("followers learn of each commit at once while the clock stands still", (t) => {
  const cores = new Cores(["a", "b", "c"]);
  cores.elect("a");
  for (let i = 0; i < 40; i++) t.deepEqual(write(cores, "a", 0), ["b", "c"]);
});

test("in a streak of quick writes, the next request carries the commit index", (t) => {
  const cores = afterStreak();
  t.deepEqual(write(cores), []);
  t.is(cores.get("b").is.commitIndex, cores.get("a").is.commitIndex - 1);
});

test("the last commit of a streak reaches the followers after 1 ms, and later commits at once", (t) => {
  const cores = afterStreak();
  const { now } = cores;
  cores.timeout("a");
  cores.settle();
  t.is(cores.now, now + 1);
  for (const id of ["b", "c"]) t.is(commands(cores.get(id)).length, 20);
  t.true(cores.get("a").core.deadline > cores.now + 1);
  t.deepEqual(write(cores), ["b", "c"]);
});

test("in a streak, a follower learns of the commit of its own command at once", (t) => {
  t.deepEqual(write(afterStreak(), "b"), ["b"]);
});
