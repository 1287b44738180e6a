import test from "ava";
import { kinds, messagesIn } from "../src/frames.ts";
import { Wire } from "../src/wire.ts";

/** Queues 200 calls on a link of 100 bytes a millisecond, whose receipts come back only once a second. */
function upload(timeoutMs) {
  let now = 0;
  const clock = { now: () => now, wall: () => now, wake: () => () => {} };
  const [calls, receipts] = [[], []];
  let freeAt = 0;
  const send = (frame) => {
    for (const { kind, value, timeoutMs: leftMs } of messagesIn(frame)) {
      freeAt = Math.max(freeAt, now) + value.length / 100;
      if (kind === kinds.probe) receipts.push(freeAt + 900);
      if (kind === kinds.call) calls.push({ sentAt: now, endsAt: freeAt + leftMs });
    }
  };
  const owner = {
    bytesMax: 0,
    sending: ({ refuseAt }) => refuseAt - now,
    refuse() {},
  };
  const wire = Object.assign(new Wire(clock, { send }, owner), { isPaced: true });
  const parcel = { kind: kinds.call, value: new Uint8Array(10_000), lane: "main", refuseAt: timeoutMs };
  for (let number = 1; number <= 200; number++) wire.send({ ...parcel, number }, now);
  while (wire.queuedBytes > 0 && now < timeoutMs) {
    wire.flush();
    now += 1_000;
    for (; receipts[0] <= now; receipts.shift()) wire.receive({ kind: kinds.receipt, number: 0 });
  }
  return { calls: calls.filter(({ sentAt }) => sentAt > 12_000), deadline: parcel.refuseAt };
}

test("the node's time limit for a call that has waited does not outlast the caller's", (t) => {
  const { calls, deadline } = upload(60_000);
  t.true(calls.length > 0);
  t.true(Math.max(...calls.map(({ endsAt }) => endsAt)) <= deadline);
});

/** Sends 25 parcels a second. The round trip is one second at first. Other traffic then adds a queue of two seconds. */
function queuedBehindOthers(kind, bytes) {
  let now = 0;
  const clock = { now: () => now, wall: () => now, wake: () => () => {} };
  const receipts = [];
  const send = (frame) => {
    for (const message of messagesIn(frame))
      if (message.kind === kinds.probe) receipts.push(now + (now === 0 ? 1_000 : 3_000));
  };
  const wire = Object.assign(new Wire(clock, { send }, { bytesMax: 0, refuse() {} }), { isPaced: true });
  const parcel = { kind, value: new Uint8Array(bytes), lane: "side", refuseAt: Number.POSITIVE_INFINITY };
  wire.probe(now);
  for (; now < 9_000; now += 40) {
    for (; receipts[0] <= now; receipts.shift()) wire.receive({ kind: kinds.receipt, number: 0 });
    wire.send({ ...parcel, number: now }, now);
  }
  return wire.queuedBytes;
}

test("brief answers keep up on a long link whose queue other traffic has caused", (t) => {
  t.true(queuedBehindOthers(kinds.call, 300) > 0);
  t.is(queuedBehindOthers(kinds.result, 300), 0);
  t.is(queuedBehindOthers(kinds.error, 300), 0);
});
