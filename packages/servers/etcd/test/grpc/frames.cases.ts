// A connection frame by frame, on a socket in memory.
import { EventEmitter } from "node:events";
import test from "ava";
import { Connection } from "../../src/grpc/connection.ts";
import {
  FrameReader,
  flags,
  frameOf,
  frameTypes,
  numbersFrame,
  settingIds,
  settingsFrame,
} from "../../src/grpc/frames.ts";
import { HeaderReader, writeHeaders } from "../../src/grpc/headers.ts";

const names = Object.keys(frameTypes);
const block = writeHeaders({ ":path": "/p" });
const open = (stream, more = 0) => frameOf(frameTypes.headers, flags.endHeaders | more, stream, block);
const data = (stream, bytes, flag = 0) => frameOf(frameTypes.data, flag, stream, Buffer.from(bytes));
const message = (text) => [0, 0, 0, 0, text.length, ...Buffer.from(text)];
const ping = frameOf(frameTypes.ping, 0, 0, Buffer.alloc(8, 7));

async function connect() {
  const reader = new FrameReader(2 ** 24);
  const [frames, calls, events] = [[], [], []];
  const socket = Object.assign(new EventEmitter(), {
    writable: true,
    write: (bytes) => frames.push(...reader.read(bytes)),
    end: () => (socket.writable = false),
    destroy: () => socket.emit("close"),
    resume() {},
  });
  const serve = (call) => {
    const number = calls.push(call);
    call.listen(
      (bytes) => events.push(`${number} ${bytes}`),
      () => events.push(`${number} ends`),
    );
  };
  new Connection(socket, { messageBytesMax: 2 ** 24, certificate: undefined, serve });
  /** Sends chunks, and returns the frames of the server as `type stream`, with a length or the numbers in them. */
  const send = async (...chunks) => {
    for (const chunk of chunks) socket.emit("data", Buffer.from(chunk));
    await new Promise(setImmediate);
    return frames.splice(0).map(({ type, stream, payload }) => {
      const name = names[type];
      if (name === "headers")
        return `${name} ${stream} ${new HeaderReader().read(payload).get("grpc-status") ?? "-"}`;
      const isNumbers = ["window", "reset", "goAway"].includes(name);
      return `${name} ${stream} ${isNumbers ? payload.readUInt32BE(payload.length - 4) : payload.length}`;
    });
  };
  const greeting = await send("PRI * HTTP/2.0\r\n", "\r\nSM\r\n\r\n");
  return { socket, calls, events, send, greeting };
}

test("a server announces its settings, and answers settings and pings but not their acknowledgements", async (t) => {
  const { send, greeting } = await connect();
  t.deepEqual(greeting, ["settings 0 18", `window 0 ${2 ** 24 - 65_535}`]);
  const ignored = [frameTypes.ping, frameTypes.settings, frameTypes.priority, frameTypes.goAway].map((type) =>
    frameOf(type, flags.ack, 0, Buffer.alloc(8)),
  );
  t.deepEqual(await send(...ignored, ping, settingsFrame([])), ["ping 0 8", "settings 0 0"]);
});

test("calls arrive in any pieces, with padding and continued headers, and a finished stream is not opened again", async (t) => {
  const first = [2, 0, 0, 0, 0, 0, ...block.subarray(0, 3), 0, 0];
  const bytes = Buffer.concat([
    frameOf(frameTypes.headers, flags.padded | flags.priority, 1, Buffer.from(first)),
    frameOf(frameTypes.continuation, flags.endHeaders, 1, block.subarray(3)),
    open(3, flags.end),
    data(1, [1, ...message("a"), ...message("b"), 0], flags.padded),
    open(5),
    numbersFrame(frameTypes.reset, 5, 8),
    open(5),
    data(5, message("late"), flags.end),
    data(1, message("c"), flags.end),
  ]);
  for (const size of [1, 10, bytes.length]) {
    const { calls, events, send } = await connect();
    const pieces = Array.from({ length: Math.ceil(bytes.length / size) }, (_, i) =>
      bytes.subarray(i * size, (i + 1) * size),
    );
    t.deepEqual(await send(...pieces), []);
    t.deepEqual(events, ["2 ends", "1 a", "1 b", "3 ends", "1 c", "1 ends"]);
    t.deepEqual(
      calls.map(({ headers }) => headers.get(":path")),
      ["/p", "/p", "/p"],
    );
  }
});

test("each violation of the protocol ends the connection with GOAWAY, and later frames are ignored", async (t) => {
  const begun = frameOf(frameTypes.headers, 0, 3, block);
  const more = (length) => frameOf(frameTypes.continuation, 0, 3, Buffer.alloc(length));
  const violations = [
    [begun, ping],
    [more(1)],
    [begun, ...Array(100).fill(more(0))],
    [begun, ...Array(4).fill(more(16_384))],
    [open(2)],
    [data(1, Buffer.alloc(16_385))],
    [data(1, [2, 0], flags.padded)],
    [numbersFrame(frameTypes.window, 0, 2 ** 31 - 65_535)],
  ];
  for (const frames of violations) {
    const { socket, events, send } = await connect();
    t.deepEqual(await send(open(1), ...frames, ping), ["goAway 0 1"]);
    t.false(socket.writable);
    socket.emit("close");
    t.deepEqual(events, ["1 ends"]);
  }
});

test("a client can send more than the windows hold, also on a stream that was refused", async (t) => {
  const { events, send } = await connect();
  t.deepEqual(await send(open(1), open(3), data(3, [1, 0, 0, 0, 0])), [
    "headers 3 -",
    "headers 3 12",
    "reset 3 0",
  ]);
  const full = (stream, count) => Array(count).fill(data(stream, Buffer.alloc(16_384, 0)));
  t.deepEqual(await send(data(1, [0, 0, 255, 0, 0]), ...full(1, 40)), [`window 1 ${32 * 16_384 + 5}`]);
  t.deepEqual(await send(...full(3, 500)), [`window 0 ${2 ** 23 + 10}`]);
  t.deepEqual(events, []);
});

test("a response waits for both windows, follows new settings, and its status comes last", async (t) => {
  const { calls, send } = await connect();
  await send(
    open(1, flags.end),
    settingsFrame([
      [settingIds.initialWindow, 10],
      [settingIds.frameBytesMax, 40_000],
    ]),
  );
  calls[0].write(new Uint8Array(100_000 - 5));
  calls[0].close();
  t.deepEqual(await send(), ["headers 1 -", "data 1 10"]);
  t.deepEqual(await send(settingsFrame([[settingIds.initialWindow, 30]])), ["data 1 20", "settings 0 0"]);
  t.deepEqual(await send(numbersFrame(frameTypes.window, 1, 200_000)), ["data 1 40000", "data 1 25505"]);
  t.deepEqual(await send(numbersFrame(frameTypes.window, 0, 200_000)), ["data 1 34465", "headers 1 0"]);
});

test("a writer waits while the socket is full, and a client that reads nothing is disconnected", async (t) => {
  const { socket, calls, events, send } = await connect();
  await send(open(1));
  socket.writableNeedDrain = true;
  void calls[0].write(new Uint8Array(1)).then(() => events.push("room"));
  await send(numbersFrame(frameTypes.window, 1, 1));
  t.deepEqual(events, []);
  socket.writableNeedDrain = false;
  socket.emit("drain");
  socket.writableLength = 2 ** 26 + 1;
  await undefined;
  await send(ping);
  t.deepEqual(events, ["room", "1 ends"]);
});

test("a stream over the limit is refused, and a finished call makes room", async (t) => {
  const { calls, send } = await connect();
  t.deepEqual(
    await send(Buffer.concat(Array.from({ length: 10_001 }, (_, i) => open(2 * i + 1, flags.end)))),
    ["reset 20001 7"],
  );
  calls[0].close();
  await send(open(20_003));
  t.is(calls.length, 10_001);
});

test("headers of any length and byte are read as written, up to the limit", (t) => {
  const read = (bytes) => Object.fromEntries(new HeaderReader().read(Buffer.from(bytes)));
  for (const length of [0, 126, 127, 254, 255, 65_536 - 33]) {
    const headers = { a: "\xe4".repeat(length) };
    t.deepEqual(read(writeHeaders(headers)), headers);
  }
  t.deepEqual(read(writeHeaders({ ":status": "404", b: "200" })), { ":status": "404", b: "200" });
  t.deepEqual(read([0x90, 0xbd]), { "accept-encoding": "gzip, deflate", "www-authenticate": "" });
  const kept = [0x40, 1, 0x61, 1, 0x62];
  t.deepEqual(read([0x3f, 3, ...kept, 0xbe]), { a: "b" }, "an entry that fills the table");
  const tooLong = writeHeaders({ a: "x".repeat(65_536 - 32) });
  const invalid = [
    tooLong,
    [0x80],
    [0xbe],
    [0x3f, 2, ...kept, 0xbe],
    [...kept, 0x20, 0xbe],
    [0x3f, 0xe2, 0x1f],
    [0],
    [0, 1, 0x61, 2, 0x62],
    [0x3f, 128, 128, 128, 128, 0],
    // Huffman's code with padding of zeros, with too much padding, and with the end of a string.
    ...[[0x18], [0x1f, 0xff], [0xff, 0xff, 0xff, 0xff]].map((text) => [0x01, 0x80 + text.length, ...text]),
  ];
  for (const bytes of invalid) t.throws(() => read(bytes), { instanceOf: RangeError });
});
