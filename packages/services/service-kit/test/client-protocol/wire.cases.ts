import test from "ava";
import { kinds, messagesIn } from "../../src/client-protocol/frames.ts";
import { Wire } from "../../src/client-protocol/wire.ts";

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
  const parcel = { kind, value: new Uint8Array(bytes), lane: "side" };
  wire.probe(now);
  for (; now < 9_000; now += 40) {
    for (; receipts[0] <= now; receipts.shift()) wire.receive({ kind: kinds.receipt, number: now });
    wire.send({ ...parcel, number: now }, now);
  }
  return wire.queuedBytes;
}

test("brief answers keep up on a long link whose queue other traffic has caused", (t) => {
  t.true(queuedBehindOthers(kinds.call, 300) > 0);
  t.is(queuedBehindOthers(kinds.result, 300), 0);
  t.is(queuedBehindOthers(kinds.error, 300), 0);
});
