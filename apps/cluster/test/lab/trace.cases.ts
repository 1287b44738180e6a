import { jsonCodec } from "@coterie/host";
import test from "ava";
import { withLinkFaults } from "../../src/lab/node/link-faults.ts";
import { endHeight, type Line } from "../../src/lab/page/drawing/diagram.ts";
import { burstAround, endOf, type Message, messagesOf, relation } from "../../src/lab/page/story/messages.ts";
import type { ClusterTrace, TraceEvent } from "../../src/lab/trace/event.ts";
import { Trace } from "../../src/lab/trace/trace.ts";
import { hosts } from "../support/hosts.ts";

const vote = { body: { $case: "voteRequest", value: { preVote: false } } };
const channel = "raft/kv";

test("messages are recorded at the sender and at the receiver, and their clocks order them", async (t) => {
  const [a, b] = await hosts(t, ["a", "b"]);
  const [atA, atB] = [a!, b!].map((host) => new Trace(host, () => true));
  const [fromA, fromB] = [atA!, atB!].map(({ host }) =>
    host.transport.open(channel, jsonCodec<typeof vote>()),
  );
  const answered = new Promise((resolve) => fromA!.receive(resolve));
  fromB!.receive(() => fromB!.send("a", vote));
  fromA!.send("b", vote);
  await answered;

  const messages = messagesOf({
    events: [...atA!.events("election"), ...atB!.events("election")],
    coverage: {},
  });
  t.deepEqual(
    messages.map(({ from, to, what }) => `${from} to ${to}: ${what}`),
    ["a to b: vote for me", "b to a: vote for me"],
  );
  const [asked, answer] = messages as [Message, Message];
  t.true(asked.arrivedAt! >= asked.sentAt);
  t.deepEqual(
    [relation(asked, answer), relation(answer, asked), relation(asked, asked)],
    ["before", "after", "same"],
  );
});

test("nodes with and without tracing understand each other", async (t) => {
  const [a, b] = await hosts(t, ["a", "b"]);
  const trace = new Trace(a!, () => true);
  const [traced, plain] = [trace.host, b!].map((host) =>
    host.transport.open(channel, jsonCodec<typeof vote>()),
  );
  const heard = new Promise((resolve) => traced!.receive((_, message) => resolve(message)));
  plain!.receive((from, message) => plain!.send(from, message));
  traced!.send("b", vote);
  t.deepEqual(await heard, vote);
  t.is(trace.events("election").length, 1, "a message without a clock is not recorded");
});

test("a delayed message arrives as it was when it was sent", async (t) => {
  const [a, b] = await hosts(t, ["a", "b"]);
  let delayMs = 50;
  const faults = { isCut: () => false, delayMs: () => delayMs };
  const slow = withLinkFaults(a!, faults).transport.open("numbers", jsonCodec<{ number: number }>());
  const heard: number[] = [];
  const all = new Promise<void>((resolve) =>
    b!.transport.open("numbers", jsonCodec<{ number: number }>()).receive((_, { number }) => {
      if (heard.push(number) === 2) resolve();
    }),
  );
  const message = { number: 1 };
  slow.send("b", message);
  message.number = 2;
  delayMs = 0;
  slow.send("b", message);
  await all;
  t.deepEqual(heard, [2, 1], "the second one was not delayed");
});

test("messages that follow each other without a pause are one scene", (t) => {
  const messages = [0, 10, 20, 500, 510, 1_000].map((sentAt) => ({ sentAt }) as Message);
  const around = (at: number, countMax = 9) =>
    burstAround(messages, at, { pauseMs: 100, countMax }).map(({ sentAt }) => sentAt);
  t.deepEqual(around(505), [500, 510]);
  t.deepEqual(around(15), [0, 10, 20]);
  t.deepEqual(around(15, 2), [10, 20]);
  t.deepEqual(around(Number.POSITIVE_INFINITY), [1_000]);
  t.deepEqual(burstAround([], 5, { pauseMs: 1, countMax: 1 }), []);
});

test("a message counts as lost only if its receiver's record covers the time of sending", (t) => {
  const events = [1, 5, 9].map((at) => ({ id: `a ${at}`, from: "a", to: "b", at }) as TraceEvent);
  const lost = (coverage: ClusterTrace["coverage"]) =>
    messagesOf({ events, coverage }).map(({ isLost }) => isLost);
  t.deepEqual(lost({ b: { since: 2, until: 8 } }), [false, true, false]);
  t.deepEqual(lost({ b: { since: 2 } }), [false, true, true]);
  t.deepEqual(lost({ a: { since: 0 } }), [false, false, false]);
});

test("a late arrival does not stretch a scene", (t) => {
  const messages = [5_000, 35, undefined].map((arrivedAt, i) => ({ sentAt: 10 * i, arrivedAt }) as Message);
  t.is(endOf(messages), 35);
});

test("the cross of a lost message is not on a third node's row", (t) => {
  const line = { from: "a", to: "c", sentAt: 0, endAt: 1, reach: 0.5, isLost: true } as Line;
  t.is(endHeight(line, 0, 100, 50), 25);
  t.is(endHeight(line, 0, 150, 50), 75);
  t.is(endHeight({ ...line, isLost: false }, 0, 100, 50), 50, "a message in transit passes the row");
});
