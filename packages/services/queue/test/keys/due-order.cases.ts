import test from "ava";
import { Scene } from "../support/scene.ts";

/** `puts` has the text, the delay and the `dueOrder` of each message. */
function start(puts, version = 13) {
  const scene = new Scene();
  scene.do({ type: "upgrade", version });
  const put = (text, delayMs, dueOrder) => {
    const message = { body: Buffer.from(text), key: "k", isAside: true, delayMs, dueOrder };
    scene.do({ type: "put", version: 10, queue: "q", messages: [message] });
  };
  for (const one of puts) put(...one);
  /** The messages that have joined their key after this time, beginning with the one that has its turn. */
  const joinedAfter = (ms) => {
    scene.pass(ms);
    const joined = [...scene.machine.state.messages.values()].filter(({ isAside }) => !isAside);
    return joined
      .sort((a, b) => a.isBehind - b.isBehind)
      .map(({ body }) => body)
      .join("");
  };
  return { scene, joinedAfter };
}

test("since version 13, a message waits for one of its key that is due before it, also after a snapshot", async (t) => {
  const puts = [
    ["a", 105, 100],
    ["b", 102, 100],
    ["c", 0, 100],
  ];
  t.is(start(puts, 12).joinedAfter(105), "cab");
  const { scene, joinedAfter } = start(puts);
  await scene.restore();
  t.deepEqual([joinedAfter(104), joinedAfter(1)], ["", "abc"]);
});

test("a later put that is due earlier goes first", (t) => {
  const { joinedAfter } = start([
    ["a", 102, 101],
    ["b", 105, 100],
  ]);
  t.deepEqual([joinedAfter(104), joinedAfter(1), joinedAfter(1)], ["", "b", "ba"]);
});

test("a wrong clock makes no message early, and holds back only those with its very date", (t) => {
  t.is(
    start([
      ["a", 600_000, 1],
      ["b", 100, 2],
    ]).joinedAfter(100),
    "b",
  );
  t.is(
    start([
      ["a", 600_000, 1],
      ["b", 100, 1],
    ]).joinedAfter(100),
    "",
  );
});

test("a message that is rescheduled to now waits for no other", (t) => {
  const { scene, joinedAfter } = start([
    ["a", 100, 100],
    ["b", 100, 100],
  ]);
  scene.do({ type: "reschedule", version: 2, queue: "q", ids: [2], delayMs: 0 });
  t.is(joinedAfter(0), "b");
});
