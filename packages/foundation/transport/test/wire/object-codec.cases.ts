import { bytesCodec, createRpc, jsonCodec, memoryNetwork, objectCodec } from "@coterie/transport";
import test from "ava";
import { ManualClock } from "../support/manual-clock.ts";

const photo = objectCodec({ name: jsonCodec<string>(), data: bytesCodec });

test("an object with JSON, bytes and another object crosses a call unchanged", async (t) => {
  const album = objectCodec({ cover: photo, tags: jsonCodec<string[]>() });
  const echo = { name: "test/Echo", request: album, response: album };
  const transport = memoryNetwork().transport("a");
  t.teardown(() => transport[Symbol.asyncDispose]());
  const rpc = createRpc({ transport, clock: new ManualClock() });
  rpc.serve(echo, (request) => request);
  for (const size of [0, 3, 70_000]) {
    const message = { cover: { name: "sea", data: new Uint8Array(size).fill(255) }, tags: ["blue"] };
    await t.throwsAsync(rpc.call("a", echo, { ...message, tags: undefined as never }), {
      code: "ERR_UNENCODABLE_MESSAGE",
      message: /"tags" is undefined/,
    });
    t.deepEqual(await rpc.call("a", echo, message), message);
  }
});

test("codecs with more and with fewer fields read each other's objects", (t) => {
  const older = objectCodec({ name: jsonCodec<string>() });
  t.deepEqual(older.decode(photo.encode({ name: "sea", data: Uint8Array.of(1) }).finish()), { name: "sea" });
  t.deepEqual(photo.decode(older.encode({ name: "sea" }).finish()), { name: "sea", data: new Uint8Array(0) });
});

test("a field without a codec and a truncated object are rejected", (t) => {
  t.throws(() => objectCodec({ name: jsonCodec as never }), {
    code: "ERR_INVALID_OPTION",
    message: /"name"/,
  });
  const bytes = photo.encode({ name: "sea", data: Uint8Array.of(1, 2, 3) }).finish();
  t.throws(() => photo.decode(bytes.subarray(0, -1)));
});

test("an ArrayBuffer in place of bytes is rejected, and the link still works", async (t) => {
  const size = { name: "test/Size", request: photo, response: jsonCodec<number>() };
  const transport = memoryNetwork().transport("a");
  t.teardown(() => transport[Symbol.asyncDispose]());
  const rpc = createRpc({ transport, clock: new ManualClock() });
  rpc.serve(size, ({ data }) => data.length);
  const channel = transport.open("bytes", bytesCodec);
  for (const data of [new ArrayBuffer(3), new DataView(new ArrayBuffer(3)), new Float32Array(3)])
    t.throws(() => channel.send("a", data as never), { message: /Uint8Array/ });
  for (const data of [Buffer.alloc(3), new Uint8ClampedArray(3)])
    t.is(await rpc.call("a", size, { name: "sea", data: data as never }), 3);
});
