// What a connection does while its client reads slowly, or sends faster than the server works.
import { Duplex } from "node:stream";
import test from "ava";
import { Calls } from "../../src/calls.ts";
import { Connection } from "../../src/grpc/connection.ts";
import {
  FrameReader,
  flags,
  frameOf,
  numbersFrame,
  settingIds,
  settingsFrame,
  frameTypes as types,
} from "../../src/grpc/frames.ts";
import { writeHeaders } from "../../src/grpc/headers.ts";
import { CallCounts } from "../../src/monitoring/call-counts.ts";

const mebibyte = 1 << 20;
const turn = () => new Promise(setImmediate);
const raw = { encode: (bytes) => ({ finish: () => bytes }), decode: () => undefined };
const emptyMessage = Buffer.alloc(5);

/** A client with large windows. It reads only in `read`. */
function connect() {
  const calls = new Calls(new CallCounts(), () => true, {});
  const reader = new FrameReader(1 << 24);
  const heard = [];
  let unread: (() => void) | undefined;
  const write = (chunk, _, done) => {
    unread = () => {
      for (const { type, stream, flags: flag, payload } of reader.read(chunk))
        heard.push({
          type,
          stream,
          bytes: payload.length,
          isLast: type === types.headers && flag & flags.end,
        });
      done();
    };
  };
  const socket = new Duplex({ read() {}, write });
  new Connection(socket, { messageBytesMax: mebibyte, certificate: undefined, serve: calls.serve });
  const send = (frame) => socket.emit("data", frame);
  send(Buffer.from("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"));
  send(settingsFrame([[settingIds.initialWindow, 1 << 30]]));
  send(numbersFrame(types.window, 0, 1 << 30));
  return {
    calls,
    socket,
    heard,
    send,
    async open(stream, path) {
      send(frameOf(types.headers, flags.endHeaders, stream, writeHeaders({ ":path": path })));
      send(frameOf(types.data, 0, stream, emptyMessage));
      await turn();
    },
    async read(writes = Number.POSITIVE_INFINITY) {
      await turn();
      for (let i = 0; i < writes && unread; i++) {
        const next = unread;
        unread = undefined;
        next();
        await turn();
      }
    },
    bytesOf: (id) =>
      heard.reduce(
        (sum, { type, stream, bytes }) => sum + (type === types.data && stream === id ? bytes : 0),
        0,
      ),
  };
}

test("a small response overtakes a large one", async (t) => {
  const { calls, open, read, bytesOf } = connect();
  calls.unary("list", raw, raw, async () => Buffer.alloc(2 * mebibyte));
  calls.unary("renew", raw, raw, async () => Buffer.alloc(1));
  await open(1, "list");
  await open(3, "renew");
  await read(5);
  t.deepEqual([bytesOf(3), bytesOf(1) < mebibyte / 2], [6, true]);
  await read();
  t.is(bytesOf(1), 2 * mebibyte + 5);
});

test("large reads wait for a slow client one at a time, while small reads and writes go on", async (t) => {
  const { calls, socket, send, open, read, bytesOf } = connect();
  const sizes = [64 * mebibyte + 1];
  let reads = 0;
  const list = async () => Buffer.alloc(sizes[reads++] ?? 20_000);
  calls.unary("list", raw, raw, list, () => true);
  calls.unary(
    "get",
    raw,
    raw,
    async () => Buffer.alloc(1),
    () => true,
  );
  calls.unary("delete", raw, raw, async () => Buffer.alloc(20_000));
  for (const [i, path] of ["list", "list", "list", "list", "get", "delete"].entries())
    await open(2 * i + 1, path);
  await read(10);
  t.false(socket.destroyed);
  t.deepEqual([reads, ...[3, 5, 7, 9, 11].map(bytesOf)], [4, 0, 0, 0, 6, 20_005]);
  for (const stream of [5, 1]) send(numbersFrame(types.reset, stream, 8));
  await read();
  t.deepEqual([reads, ...[3, 5, 7].map(bytesOf)], [6, 20_005, 0, 20_005]);
});

test("a burst of requests in a stream is slowed down, and only a client that ignores its window is refused", async (t) => {
  for (const isIgnoring of [false, true]) {
    const { calls, heard, send, open, read } = connect();
    const { promise: released, resolve: release } = Promise.withResolvers();
    let count = 0;
    calls.stream("slow", raw, raw, async ({ requests }) => {
      for await (const _ of requests) if (count++ === 0) await released;
    });
    await open(1, "slow");
    const message = Buffer.alloc(50);
    message.writeUInt32BE(45, 1);
    const frame = frameOf(types.data, 0, 1, Buffer.concat(Array(320).fill(message)));
    for (let i = 0; i < (isIgnoring ? 66 : 65); i++) send(frame);
    await read();
    const state = () => [
      heard.some(({ isLast }) => isLast),
      heard.some(({ type, stream }) => type === types.window && stream === 1),
    ];
    t.deepEqual(state(), [isIgnoring, false]);
    if (isIgnoring) continue;
    release();
    await read();
    t.deepEqual([count, ...state()], [1 + 65 * 320, false, true]);
  }
});
