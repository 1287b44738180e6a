import { seededRandom } from "@coterie/host";
import test from "ava";
import { Call } from "../../src/grpc/call.ts";

const headBytes = 9;
const settings = { messageBytesMax: 1_000, certificate: undefined };

/** The messages in a stream of bytes, each after a zero byte and its length. */
function messagesOf(chunks) {
  const all = Buffer.concat(chunks);
  const messages = [];
  for (let at = 0; at < all.length;) {
    const length = all.readUInt32BE(at + 1);
    messages.push(all.toString("latin1", at + 5, at + 5 + length));
    at += 5 + length;
  }
  return messages;
}

test("messages of any size arrive in order within the client's windows, and a full call holds up no other", async (t) => {
  const random = seededRandom(1);
  const connection = {
    window: 500,
    initialWindow: 100,
    frameBytesMax: 64,
    isFull: false,
    enqueue() {},
    removeCall() {},
    send(frame) {
      const stream = frame.readUInt32BE(5);
      const length = frame.readUIntBE(0, 3);
      if (frame[3] !== 0) return ended.add(stream);
      t.true(length <= this.frameBytesMax);
      received[stream].push(frame.subarray(headBytes));
      room[stream] -= length;
      t.true(room[stream] >= 0);
    },
  };
  const received = { 1: [], 3: [] };
  const room = { 1: 100, 3: 100 };
  const ended = new Set();
  const calls = {
    1: new Call(connection, 1, new Map(), settings),
    3: new Call(connection, 3, new Map(), settings),
  };
  const sent = { 1: [], 3: [] };
  let waiting = 0;
  const write = (stream, length) => {
    const message = String.fromCharCode(97 + (sent[stream].length % 26)).repeat(length);
    sent[stream].push(message);
    const written = calls[stream].write(Buffer.from(message));
    if (written === undefined) return;
    waiting++;
    void written.then(() => waiting--);
  };
  const grow = (stream, bytes) => {
    room[stream] += bytes;
    calls[stream].growWindow(bytes);
  };
  // The client does not read the first call at first.
  for (let i = 0; i < 300; i++) {
    if (i < 20) write(1, 50);
    write(3, random.between(0, 200));
    connection.window += 300;
    grow(3, 300);
    if (i === 200) t.true(messagesOf(received[3]).length > 150);
  }
  t.true(Buffer.concat(received[1]).length === 100);
  for (const stream of [1, 3]) {
    connection.window += 100_000;
    calls[stream].close();
    grow(stream, 100_000);
    t.deepEqual(messagesOf(received[stream]), sent[stream]);
    t.true(calls[stream].isClosed);
  }
  await undefined;
  t.is(waiting, 0);
});

test("messages are received whole, however they are divided, and a cancelled call leaves no waiting writer", async (t) => {
  const random = seededRandom(2);
  const silent = {
    window: 0,
    initialWindow: 0,
    frameBytesMax: 64,
    isFull: false,
    send() {},
    removeCall() {},
  };
  const call = new Call(silent, 1, new Map(), settings);
  const received = [];
  let ends = 0;
  call.listen(
    (message) => received.push(message.toString()),
    () => ends++,
  );
  const sent = Array.from({ length: 50 }, (_, i) => `${i}`.repeat(random.between(0, 300)));
  const stream = Buffer.concat(
    sent.flatMap((message) => {
      const head = Buffer.alloc(5);
      head.writeUInt32BE(message.length, 1);
      return [head, Buffer.from(message)];
    }),
  );
  for (let at = 0; at < stream.length;) {
    const length = random.between(1, random.float() < 0.5 ? 4 : 900);
    const chunk = stream.subarray(at, at + length);
    call.receive(chunk, chunk.length);
    at += length;
  }
  t.deepEqual(received, sent);
  const written = [call.write(Buffer.from("a")), call.write(Buffer.from("b"))];
  let closed = 0;
  call.onClosed = () => closed++;
  call.cancel();
  await Promise.all(written);
  t.is(call.write(Buffer.from("c")), undefined);
  t.deepEqual([ends, closed, call.isClosed], [1, 1, true]);
});
