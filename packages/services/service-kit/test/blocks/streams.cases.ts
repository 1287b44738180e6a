import { sleepUntil } from "@coterie/node-kit";
import { ManualClock } from "@coterie/test-support";
import test from "ava";
import { abortableStream, ChunkWriter, eventStream, type StreamEvent } from "../../src/blocks/index.ts";

function setUp(send: () => Promise<void> = async () => {}) {
  const clock = new ManualClock();
  const batches: number[][] = [];
  const writer = new ChunkWriter<number>(clock, (chunks) => {
    batches.push(chunks);
    return send();
  });
  return { clock, batches, writer };
}

test("the first chunk is sent at once, later ones in batches, and the rest at close", async (t) => {
  const { clock, batches, writer } = setUp();
  for (let i = 0; i < 8; i++) {
    void writer.write(i, 1);
    await clock.pass(30);
  }
  t.deepEqual(batches, [[0], [1, 2, 3], [4, 5, 6]]);
  await writer.close();
  t.deepEqual(batches.at(-1), [7]);
  t.is(clock.alarms.size, 0);
  t.throws(() => writer.write(8, 1), { message: /after its attempt had ended/ });
});

test("a full buffer asks the writer to wait, and refuses a writer that does not", async (t) => {
  const sent = Promise.withResolvers<void>();
  const { clock, batches, writer } = setUp(() => sent.promise);
  t.throws(() => writer.write(0, 65_537), { name: "OptionError" });
  let written = 0;
  for (let i = 0; i < 255; i++) void writer.write(i, 65_536).then(() => written++);
  t.throws(() => writer.write(255, 65_536), { name: "BusyError" });
  await clock.pass(1_000);
  t.deepEqual([written, batches.length], [0, 1]);
  sent.resolve();
  await writer.close();
  t.is(written, 255);
  t.deepEqual(batches.flat(), [...Array(255).keys()]);
});

test("after a failed send, nothing more is sent", async (t) => {
  const error = new Error("no majority");
  const { batches, writer } = setUp(() => Promise.reject(error));
  await Promise.all([0, 1, 2].map((i) => writer.write(i, 60_000)));
  t.throws(() => writer.write(3, 1), { is: error });
  await t.throwsAsync(writer.close(), { is: error });
  t.deepEqual(batches, [[0]]);
});

test("server-sent events carry cursors, and end with a message", async (t) => {
  async function* events(): AsyncIterable<StreamEvent> {
    yield { type: "chunk", value: "a\nb", cursor: "1" };
  }
  const response = eventStream(events());
  t.is(response.headers.get("content-type"), "text/event-stream");
  t.is(
    await response.text(),
    ':\n\nid: 1\ndata: {"type":"chunk","value":"a\\nb","cursor":"1"}\n\ndata: {"type":"end"}\n\n',
  );
});

test("an idle connection gets comments, which do not pile up, and then the status", async (t) => {
  const clock = new ManualClock();
  async function* read(signal: AbortSignal): AsyncIterable<StreamEvent> {
    await sleepUntil(clock, 100_000, signal);
    yield { type: "chunk", value: 5n, cursor: "1" };
    return "failed";
  }
  const stream = abortableStream(read, undefined, clock);
  const reader = eventStream(stream).body!.getReader();
  const texts: string[] = [];
  for (const times of [1, 1, 4, 1, 0, 0]) {
    texts.push(Buffer.from((await reader.read()).value ?? []).toString());
    await clock.pass(1);
    for (let i = 0; i < times; i++) await clock.pass(15_000);
  }
  t.regex(texts.join(""), /^(:\n\n){4}id: 1\n.*"5".*\n\ndata: {"type":"end","status":"failed"}\n\n$/);
  t.deepEqual([stream.status, clock.alarms.size], ["failed", 0]);
});

test("a browser gets only a status, and reconnects after an error that may pass", async (t) => {
  const sent = (next: () => Promise<IteratorResult<StreamEvent>>) =>
    eventStream({ [Symbol.asyncIterator]: () => ({ next }) }).text();
  t.notRegex(await sent(async () => ({ done: true, value: "secret" })), /secret/);
  await t.throwsAsync(sent(() => Promise.reject(new Error("closed"))));
});

test("a browser that disconnects stops a reader that waits", async (t) => {
  const clock = new ManualClock();
  const events = abortableStream(async function* (signal): AsyncIterable<StreamEvent> {
    await sleepUntil(clock, 1_000, signal);
    yield { type: "gap", cursor: "1" };
  });
  const reader = eventStream(events).body!.getReader();
  await reader.read();
  await clock.pass(1);
  t.is(clock.alarms.size, 1);
  await reader.cancel();
  t.is(clock.alarms.size, 0);
});
