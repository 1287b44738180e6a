import { HoldingChannel } from "@coterie/node-kit";
import { idle, ManualClock } from "@coterie/test-support";
import test from "ava";

/** Each message counts as 1 MiB. */
const bytesOf = () => 2 ** 20 - 128;
const range = (length) => Array.from({ length }, (_, i) => i);

/** A channel whose outbox takes `link.room` more messages. */
function open(options) {
  const [sent, warnings] = [[], []];
  const link = { room: 0, queuedBytes: 1, silentMs: 0, wake() {} };
  const inner = {
    name: "news",
    send: (_, message) => link.room > 0 && link.room-- > 0 && sent.push(message) > 0,
    drained: () => new Promise((wake) => Object.assign(link, { wake })),
    [Symbol.dispose]() {},
  };
  const clock = new ManualClock();
  const host = { clock, transport: { link: () => link }, warn: (text) => warnings.push(text) };
  const drain = (room) => {
    link.room = room;
    link.wake();
    return idle();
  };
  return { channel: new HoldingChannel(host, inner, bytesOf, options), link, clock, sent, warnings, drain };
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

test("a holding channel that is closed counts the messages that it held", async (t) => {
  const { channel, sent, warnings, drain } = open();
  for (const message of range(3)) channel.send("b", message);
  channel[Symbol.dispose]();
  await drain(3);
  t.deepEqual([sent, channel.dropped, warnings.length], [[], 3, 1]);
});
