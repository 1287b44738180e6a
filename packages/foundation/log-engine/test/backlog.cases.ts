import test from "ava";
import { Backlog } from "../src/overload/backlog.ts";

/** A backlog with a full window. It has measured ten calls a second, an idle latency of 800 ms and a latency of 2 s. */
function measured(waiting) {
  let now = 0;
  const clock = { now: () => now, pass: (ms) => (now += ms), wake() {} };
  const [started, refused] = [[], []];
  let isOpen = false;
  const backlog = new Backlog(clock, {
    running: () => 5,
    baseMs: () => 800,
    fits: () => isOpen,
    start: ({ timeoutMs }) => started.push(timeoutMs),
    refuse: ({ timeoutMs }) => refused.push(timeoutMs),
  });
  const call = (timeoutMs, client) => ({ cost: 1, since: clock.now(), timeoutMs, client });
  for (let i = 0; i < waiting; i++) backlog.add(call(60_000));
  for (let i = 0; i < 40; i++) {
    clock.pass(100);
    backlog.completed(1, clock.now() - 2_000, clock.now());
  }
  const admits = (...parts) => backlog.refusalOf(call(...parts)) === undefined;
  const overload = (...parts) => Array.from({ length: 10 }, () => admits(...parts));
  const open = () => {
    isOpen = true;
    backlog.advance();
  };
  return { clock, backlog, call, admits, overload, open, started, refused };
}

test("an overloading client does not count as patient when its own queue leaves its calls more time", (t) => {
  const { admits, overload } = measured(40);
  const [client, bystander] = [{}, {}];
  t.false(overload(4_000, client).includes(true));
  t.deepEqual([admits(9_000, client), admits(9_000, bystander), admits(60_000, client)], [false, true, true]);
});

test("an overload lasts through one round without a refusal", (t) => {
  const { clock, admits, overload } = measured(40);
  overload(4_000);
  clock.pass(2_500);
  t.false(admits(5_000));
  clock.pass(3_100);
  t.true(admits(5_000));
});

test("during overload, the line may hold the calls of one round", (t) => {
  const { backlog, call, admits } = measured(6);
  for (let i = 0; i < 10; i++) backlog.abandoned({ ...call(10_000), since: -20_000 }, call().since);
  t.true(admits(10_000));
  for (let i = 0; i < 3; i++) backlog.add(call(10_000));
  t.false(admits(10_000));
});

test("a call does not start with less time than the last one has needed", (t) => {
  const { backlog, call, open, started, refused } = measured(1);
  for (const timeoutMs of [1_900, 2_100]) backlog.add(call(timeoutMs));
  open();
  t.deepEqual({ started, refused }, { started: [60_000, 2_100], refused: [1_900] });
});
