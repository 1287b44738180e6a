import type { Socket } from "node:net";
import { PassThrough } from "node:stream";
import { seededRandom } from "@coterie/host";
import test from "ava";
import type { Frame } from "../src/gen/mpi.ts";
import { Outgoing } from "../src/local-transport/outgoing.ts";
import { RecordReader } from "../src/local-transport/records.ts";

function frame(number: number, payload: Uint8Array, synchronous: boolean): Frame {
  const value = { message: 2 ** 40 + number, context: "é", tag: 7, length: payload.length, payload };
  const envelope = { ...value, comesInPieces: false, synchronous, format: 1 };
  return { number, arrived: 3, taken: 2 ** 33, kind: { $case: "envelope", value: envelope } };
}

test("without shared memory, frames arrive complete and in order, however the socket splits them", async (t) => {
  const random = seededRandom(1);
  const frames = [0, 1, 300, 8_192, 8_193, 70_000, 200_000, 5].map((length, i) =>
    frame(i + 1, new Uint8Array(length).fill(i + 1), i % 2 === 0),
  );
  const arrived: Frame[] = [];
  const reader = new RecordReader({
    arrived: (one) => arrived.push(one),
    released: () => t.fail("nothing is shared"),
    readShared: () => t.fail("nothing is shared"),
  });
  const socket = new PassThrough();
  const outgoing = new Outgoing(0, undefined);
  // Before the other process has connected.
  outgoing.send(frames[0]!);
  outgoing.join(socket as unknown as Socket, false);
  for (const one of frames.slice(1)) outgoing.send(structuredClone(one));
  for await (const chunk of socket as AsyncIterable<Buffer>) {
    for (let at = 0; at < chunk.length; ) {
      const length = random.between(1, random.float() < 0.5 ? 9 : 50_000);
      reader.feed(Buffer.from(chunk.subarray(at, at + length)));
      at += length;
    }
    if (arrived.length === frames.length) break;
  }
  t.deepEqual(arrived, frames);
});
