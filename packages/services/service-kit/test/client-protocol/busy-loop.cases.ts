import test from "ava";
import { kinds, messagesIn } from "../../src/client-protocol/frames.ts";
import { Wire } from "../../src/client-protocol/wire.ts";

/** Two ends of a fast link. The returned function sends a value, and counts the turns of the event loop until it has arrived. */
function connection() {
  let [now, number] = [0, 0];
  const clock = { now: () => now, wall: () => now, wake: () => () => {} };
  const [sender, receiver] = [[], []].map((frames) => {
    const carrier = { send: (frame) => frames.push(Uint8Array.from(frame)) };
    const wire = Object.assign(new Wire(clock, carrier, { bytesMax: 1e7, refuse() {} }), { isPaced: true });
    return { wire, frames };
  });
  const carry = (from, to) => {
    from.wire.flush();
    const messages = from.frames.splice(0).flatMap((frame) => messagesIn(frame));
    return messages.flatMap((message) => to.wire.receive(message) ?? []);
  };
  return (bytes, turnMs) => {
    sender.wire.send({ kind: kinds.call, number: ++number, value: new Uint8Array(bytes), lane: "main" }, now);
    for (let turns = 1; ; turns++) {
      const [whole] = carry(sender, receiver);
      now += turnMs;
      carry(receiver, sender);
      if (whole || turns === 100) return turns;
    }
  };
}

for (const [earlierMs, turnMs] of [
  [1, 200],
  [50, 200],
  [100, 1_000],
])
  test(`an event loop whose turns grow from ${earlierMs} to ${turnMs} ms is not taken for a thin link`, (t) => {
    const send = connection();
    for (let i = 0; i < 6; i++) send(20_000, earlierMs);
    const turns = send(2_000_000, turnMs);
    t.true(turns <= 8, `${turns} turns`);
  });
