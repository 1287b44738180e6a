import test from "ava";
import { FairQueue } from "../src/internal.ts";

function begin() {
  let now = 0;
  const refused = [];
  const queue = new FairQueue(({ name }) => refused.push(name));
  const add = (name, limitMs = 10_000, client = undefined, cost = 1) => {
    const call = { name, client, cost, since: now, deadline: now + limitMs, limitMs };
    queue.add(call, now);
    return call;
  };
  const pass = (ms, isWorking = true) => {
    for (const end = now + ms; now < end; now += 100) if (isWorking) queue.completed(500, now);
  };
  const drain = () => {
    const names = [];
    for (let call = queue.next(now); call; call = queue.next(now)) {
      queue.take(call, now);
      names.push(call.name);
    }
    return names.join(" ");
  };
  const expire = (call) => queue.delete(call) && queue.missed(call, now);
  return { add, pass, drain, expire, refused };
}

test("callers take turns by cost, and each keeps its order", (t) => {
  const { add, drain } = begin();
  const [large, small] = [{}, {}];
  for (const name of "ABC") add(name, 10_000, large, 50_000);
  for (const name of "abc") add(name, 10_000, small, 5_000);
  t.is(drain(), "A a b B c C");
});

test("a miss sheds only the old and equally impatient calls of its caller, until it is calm", (t) => {
  const { add, pass, drain, expire, refused } = begin();
  const [first, other] = [add("first", 5_000), {}];
  pass(4_000);
  add("old", 5_000);
  add("patient", 6_000);
  add("urgent", Infinity);
  for (const name of "xy") add(name, 5_000, other);
  pass(1_000);
  for (const name of "ab") add(name, 5_000);
  t.true(expire(first));
  t.deepEqual([drain(), refused], ["patient urgent a b x y", ["old"]]);
  pass(1_600);
  for (const name of "cd") add(name, 5_000);
  pass(4_000);
  t.is(drain(), "c d");
});

test("a timeout during or just after an outage sheds nothing", (t) => {
  for (const workingMs of [0, 1_000]) {
    const { add, pass, drain, expire } = begin();
    pass(100);
    const first = add("first");
    pass(5_000, false);
    for (const name of "ab") add(name);
    pass(5_000 - workingMs, false);
    pass(workingMs);
    t.deepEqual([expire(first), drain()], [false, "a b"]);
  }
});

test("a call that has nearly used up its time gives way only to younger calls", (t) => {
  for (const hasYounger of [false, true]) {
    const { add, pass, drain } = begin();
    for (const name of "ab") add(name);
    pass(9_800);
    if (hasYounger) add("young");
    t.is(drain(), hasYounger ? "young" : "a b");
  }
});
