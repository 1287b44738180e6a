import { HoldingChannel } from "@coterie/node-kit";
import { ManualClock } from "@coterie/test-support";
import test from "ava";

/** Each message counts as 1 MiB. */
const bytesOf = () => 2 ** 20 - 128;
const range = (length) => Array.from({ length }, (_, i) => i);

/** A channel whose outbox takes `link.room` more messages. */
function open(options, Channel = HoldingChannel, sizeOf = bytesOf) {
  const [sent, warnings] = [[], []];
  const link = { room: 0, tries: 0, queuedBytes: 1, silentMs: 0 };
  const inner = {
    name: "news",
    send(_, message, options) {
      link.tries++;
      if (message !== "huge") return link.room > 0 && link.room-- > 0 && sent.push(message) > 0;
      options?.watcher?.tooLarge();
      return false;
    },
    [Symbol.dispose]() {},
  };
  const clock = new ManualClock();
  const host = { clock, transport: { link: () => link }, warn: (text) => warnings.push(text) };
  const drain = (room) => {
    link.room = room;
    return clock.pass(128);
  };
  return { channel: new Channel(host, inner, sizeOf, options), link, clock, sent, warnings, drain };
}

test("a holding channel drops what exceeds its limit, warns once, and lets nothing overtake", async (t) => {
  const { channel, link, sent, warnings, drain } = open();
  for (const message of range(129)) channel.send("b", message);
  link.room = 1;
  t.false(channel.send("b", 129));
  // Another channel may take the room first.
  for (const room of [0, 100, 100]) await drain(room);
  t.deepEqual([sent, channel.dropped, channel.heldBytes, warnings.length], [range(128), 2, 0, 1]);
  t.regex(warnings[0], /"news" drops messages for b, because 128 MiB/);
});

test("a holding channel counts what it drops for a silent peer, and warns unless that is expected", (t) => {
  for (const expectsAbsentPeers of [false, true]) {
    const { channel, link, clock, warnings } = open({ expectsAbsentPeers });
    t.true(channel.send("b", 0));
    link.silentMs = 3_001;
    clock.time = 3_001;
    t.false(channel.send("b", 1));
    t.deepEqual([channel.dropped, warnings.length], [1, expectsAbsentPeers ? 0 : 1]);
  }
});

test("a holding channel keeps the order if the outbox has just emptied", async (t) => {
  const { channel, link, sent, drain } = open();
  channel.send("b", 0);
  Object.assign(link, { queuedBytes: 0, room: 9 });
  channel.send("b", 1);
  await drain(9);
  t.deepEqual(sent, [0, 1]);
});

test("a holding channel lets go of a dead peer's messages", async (t) => {
  for (const [silentMs, queuedBytes, dropped] of [
    [29_000, 1, 0],
    [31_000, 1, 3],
    [8_000, 0, 3],
  ]) {
    const { channel, link, clock } = open();
    for (const message of range(3)) channel.send("b", message);
    Object.assign(link, { silentMs, queuedBytes });
    clock.time = silentMs;
    await clock.pass(100);
    t.deepEqual([channel.dropped, channel.hasBacklog("b")], [dropped, dropped === 0]);
  }
});

test("a holding channel that is closed counts the messages that it held", async (t) => {
  const { channel, sent, warnings, drain } = open();
  for (const message of range(3)) channel.send("b", message);
  channel[Symbol.dispose]();
  await drain(3);
  t.deepEqual([sent, channel.dropped, warnings.length], [[], 3, 1]);
});

test("a message that is too large for a busy link does not block later ones", async (t) => {
  const { channel, sent, drain } = open();
  for (const message of ["huge", 1]) channel.send("b", message);
  await drain(9);
  t.deepEqual([sent, channel.dropped], [[1], 1]);
});

test("a silent peer's link stays in use, and a dead peer counts as running only once it is heard", async (t) => {
  const { channel, link, clock } = open();
  channel.send("b", 0);
  clock.time = link.silentMs = 9_000;
  await clock.pass(200);
  t.true(link.tries > 1);
  clock.time = link.silentMs = 31_000;
  await clock.pass(100);
  t.deepEqual([channel.dropped, channel.send("b", 1), channel.heldBytes], [1, true, 0]);
  link.silentMs = 0;
  t.is(channel.heldBytes, 2 ** 20);
});

/** A message's first letter is its group. */
class Grouped extends HoldingChannel {
  groupOf(message) {
    return message[0];
  }
}

test("groups take turns by bytes, and each keeps its order", async (t) => {
  const { channel, sent, drain } = open({}, Grouped, (message) => (message[0] === "v" ? 100_000 : 872));
  const [video, chat] = ["v", "c"].map((group) => range(300).map((i) => group + i));
  for (const message of [...video, ...chat]) channel.send("b", message);
  for (const room of [1, 7, 600]) await drain(room);
  const of = (group) => sent.filter((message) => message[0] === group);
  t.deepEqual([of("v"), of("c"), channel.isHolding], [video, chat, false]);
  t.true(sent.indexOf("v1") < sent.indexOf("c299") && sent.indexOf("c299") < sent.indexOf("v4"));
});

test("groups that fill a holding channel do not shut out another, and the total stays bounded", async (t) => {
  const { channel, sent, drain } = open({}, Grouped, (message) => (message === "alarm" ? 10 : bytesOf()));
  for (const i of range(400)) channel.send("b", String.fromCharCode(200 + (i % 200)));
  t.true(channel.dropped > 0 && channel.heldBytes <= 132 * 2 ** 20);
  t.true(channel.send("b", "alarm"));
  await drain(1);
  t.deepEqual(sent, ["alarm"]);
});

test("a group's message that is held for 30 seconds warns once a minute, and is not dropped", async (t) => {
  for (const [Channel, counts] of [
    [Grouped, [0, 1, 1, 2]],
    [HoldingChannel, [0, 0, 0, 0]],
  ]) {
    const { channel, clock, sent, warnings, drain } = open({}, Channel);
    channel.send("b", "v0");
    clock.time = 20_000;
    // The backlog lasts, but its age is that of its oldest message.
    channel.send("b", "v1");
    await drain(1);
    for (const [i, time] of [49_500, 50_001, 109_500, 111_000].entries()) {
      clock.time = time;
      await drain(0);
      t.is(warnings.length, counts[i]);
    }
    await drain(1);
    t.deepEqual([sent, channel.dropped], [["v0", "v1"], 0]);
  }
});
