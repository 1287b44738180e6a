// However a stream ends, its source is closed, and neither end keeps anything.
import { outcomeOf } from "@coterie/test-support";
import { createStreams } from "@coterie/transport";
import test from "ava";
import { StreamKind } from "../../../node-kit/src/gen/stream.ts";
import { HandNetwork, settled } from "../support/hand-network.ts";

const limits = { windowBytes: 100, chunkBytes: 50, silenceMs: 100, resumesMax: 1, outgoingMax: 2 };

/** Each of the 1,000 bytes is the number of its piece. */
function* piecesFrom(offset, pieceBytes) {
  for (let at = offset - (offset % pieceBytes); at < 1_000; at += pieceBytes)
    yield new Uint8Array(pieceBytes).fill(at / pieceBytes).subarray(Math.max(0, offset - at));
}

/** The node w offers these pieces. */
function open(pieceBytes = 50) {
  const network = new HandNetwork(0);
  const start = (id) => createStreams(network.host(id), limits);
  const [reader, writer] = [start("r"), start("w")];
  const sources = [];
  writer.offer("x", function* (offset, { signal }) {
    const source = { signal, isClosed: false };
    sources.push(source);
    try {
      yield* piecesFrom(offset, pieceBytes);
    } finally {
      source.isClosed = true;
    }
  });
  const read = async (stream) => {
    const pieces = [];
    for await (const piece of stream) pieces.push(piece[0]);
    return pieces;
  };
  return { network, clock: network.clock, start, reader, writer, sources, read };
}

const all = Array.from({ length: 20 }, (_, i) => i);

const endings = {
  "the reader stops": ({ stream }) => stream.return(),
  "the reader's signal is aborted": ({ stop, stream, read }) => {
    stop.abort();
    return read(stream).catch(() => {});
  },
  "the writer is closed": ({ writer }) => writer[Symbol.dispose](),
  "the reader is silent": ({ clock }) => clock.pass(100),
};
for (const [name, end] of Object.entries(endings))
  test(`a writer that waits for credit closes its source at once if ${name}`, async (t) => {
    for (const pieceBytes of [50, 1_000]) {
      const nodes = open(pieceBytes);
      const { network, reader, writer, sources, clock } = nodes;
      const stop = new AbortController();
      const stream = reader.fetch("w", "x", { signal: stop.signal });
      await Promise.all([stream.next(), network.calm()]);
      t.like(sources, [{ isClosed: false }]);
      await end({ ...nodes, stop, stream });
      await network.calm();
      t.like(sources, [{ isClosed: true, signal: { aborted: true } }]);
      t.is(writer.metrics().streamsWritten, 0);
      t.false(network.sent.some(({ message }) => message.kind === StreamKind.END || message.offset > 200));
      await stream.return();
      t.is(clock.waiting, 0);
    }
  });

test("a source that ends because the reader has stopped does not count as complete", async (t) => {
  const { network, clock, reader, writer, read } = open();
  let signal: AbortSignal;
  writer.offer("polite", function* (offset, request) {
    ({ signal } = request);
    for (const piece of piecesFrom(offset, 50)) {
      if (signal.aborted) return;
      yield piece;
    }
  });
  const stream = reader.fetch("w", "polite");
  await Promise.all([stream.next(), network.calm()]);
  clock.pass(100);
  const rest = outcomeOf(read(stream));
  await network.calm();
  clock.pass(100);
  await network.calm();
  t.deepEqual(rest.value, all.slice(1));
  t.true(signal.aborted, "the source learns that a complete stream is over");
});

test("a source is not asked for more if the reader has stopped while it fetched a piece", async (t) => {
  const { network, reader, writer } = open();
  const slow = Promise.withResolvers();
  let asked = 0;
  writer.offer("slow", async function* () {
    for (; asked < 20; asked++) yield asked === 1 ? await slow.promise : Uint8Array.of(asked);
  });
  const stream = reader.fetch("w", "slow");
  await Promise.all([stream.next(), network.calm()]);
  await stream.return();
  await network.calm();
  slow.resolve(Uint8Array.of(1));
  await network.calm();
  t.is(asked, 1);
  t.false(network.sent.some(({ message }) => message.kind === StreamKind.END));
});

test("closing fails a waiting reader and later ones", async (t) => {
  const { clock, reader, read } = open();
  const waiting = read(reader.fetch("w", "x"));
  reader[Symbol.dispose]();
  for (const reading of [waiting, read(reader.fetch("w", "x"))])
    await t.throwsAsync(reading, { code: "ERR_TRANSPORT_CLOSED" });
  t.deepEqual([clock.waiting, reader.metrics().streamsRead], [0, 0]);
  await t.throwsAsync(
    read(open().reader.fetch("w", "x", { signal: AbortSignal.abort(new Error("early")) })),
    {
      message: "early",
    },
  );
});

test("a writer with a full outbox goes on when there is room, without a resumption", async (t) => {
  const { network, reader, sources, read } = open();
  const reading = outcomeOf(read(reader.fetch("w", "x")));
  network.clog();
  network.deliver({ count: 1 });
  await settled();
  await network.calm();
  t.deepEqual([reading.value, sources.length], [all, 1]);
});

test("a credit that arrives late does not take back a later one", async (t) => {
  const { network, reader } = open();
  const stream = reader.fetch("w", "x");
  await Promise.all([stream.next(), network.calm()]);
  await stream.next();
  void stream.next();
  await settled();
  t.is(network.flying.reverse().length, 2);
  await network.calm();
  t.is(network.sent.findLast(({ from }) => from === "w").message.offset, 150);
});

test("a resumed stream frees the place of its earlier attempt", async (t) => {
  const { network, reader, sources, read } = open();
  const reading = outcomeOf(read(reader.fetch("w", "x")));
  for (let round = 0; round < 100 && reading.is === "pending"; round++) {
    const data = network.flying.filter(({ from }) => from === "w");
    if (data.length === 2 && round % 4 === 3) network.lose({ which: network.flying.indexOf(data[0]) });
    network.deliver({ count: Infinity });
    await settled();
  }
  t.deepEqual(reading.value, all);
  t.true(sources.length > limits.outgoingMax && sources.every(({ isClosed }) => isClosed));
});

test("a reader takes no bytes from another node, nor those for its earlier process", async (t) => {
  const { network, clock, start, reader, read } = open();
  const old = outcomeOf(read(reader.fetch("w", "x", { offset: 950 })));
  network.deliver({ count: 1 });
  await settled();
  const forTheOld = network.flying.splice(0);
  reader[Symbol.dispose]();
  clock.pass(1);
  const reading = outcomeOf(read(start("r").fetch("w", "x", { offset: 950 })));
  const { codec } = network.flying[0];
  const { message } = network.sent.at(-1);
  const data = { ...message, kind: StreamKind.DATA, data: Uint8Array.of(99) };
  network.flying = [...forTheOld, { from: "c", to: "r", codec, bytes: codec.encode(data).finish() }];
  await network.calm();
  t.deepEqual([old.is === "pending", reading.is], [false, "pending"]);
  clock.pass(100);
  await network.calm();
  t.deepEqual(reading.value, [19]);
});

test("an offer that is ended twice does not end the next one, and limits are checked", async (t) => {
  const { network, reader, writer, read } = open();
  const first = writer.offer("y", () => [Uint8Array.of(1)]);
  first[Symbol.dispose]();
  writer.offer("y", () => [new Uint8Array(0), Uint8Array.of(2)]);
  first[Symbol.dispose]();
  const [pieces] = await Promise.all([read(reader.fetch("w", "y")), network.calm()]);
  t.deepEqual(pieces, [2]);
  for (const wrong of [{ windowBytes: 99 }, { silenceMs: Number.NaN }, { outgoingMax: 0 }])
    t.throws(() => createStreams(network.host("c"), { ...limits, ...wrong }), { code: "ERR_INVALID_OPTION" });
});

test("an abort ends reading at once, whatever has arrived, and stops the source of a reader that pauses", async (t) => {
  for (const offset of [0, 900]) {
    const { network, clock, reader, sources } = open();
    const stop = new AbortController();
    const stream = reader.fetch("w", "x", { offset, signal: stop.signal });
    await Promise.all([stream.next(), network.calm()]);
    stop.abort();
    await network.calm();
    t.deepEqual([sources[0].isClosed, clock.waiting], [true, 0]);
    t.is(await stream.next().catch((reason) => reason), stop.signal.reason);
  }
});

test("an abort after the last piece of a complete stream does not fail it", async (t) => {
  const { network, reader } = open();
  const stop = new AbortController();
  const stream = reader.fetch("w", "x", { offset: 950, signal: stop.signal });
  const [{ value }] = await Promise.all([stream.next(), network.calm()]);
  stop.abort();
  t.deepEqual([value.length, (await stream.next()).done], [50, true]);
});

test("a closed reader stops its sources, and a closed writer also those of a duplicated request", async (t) => {
  for (const closed of ["reader", "writer"]) {
    const nodes = open();
    const { network, sources } = nodes;
    outcomeOf(nodes.reader.fetch("w", "x").next());
    network.flying.push(network.flying[0]);
    network.deliver({ count: 2 });
    await settled();
    network.flying = [];
    await nodes[closed].close();
    await network.calm();
    t.true(
      sources.every(({ isClosed }) => isClosed),
      closed,
    );
  }
});

test("a stream arrives through any window, whatever the writer's chunkBytes", async (t) => {
  for (const windowBytes of [2, 30, 70]) {
    const { network, writer } = open();
    const bytes = Uint8Array.from({ length: 200 }, (_, i) => i);
    writer.offer("y", (offset) => [bytes.subarray(offset, 30), bytes.subarray(Math.max(offset, 30))]);
    const reader = createStreams(network.host("r"), { windowBytes, chunkBytes: 1 });
    const reading = outcomeOf(Array.fromAsync(reader.fetch("w", "y")));
    await network.calm();
    t.deepEqual(Buffer.concat(reading.value ?? []), Buffer.from(bytes));
  }
});

for (const ending of ["silence", "close"])
  test(`a writer waits for room while its link delivers, and closes its source after ${ending}`, async (t) => {
    const { network, clock, reader } = open();
    const link = { deliveredBytes: 0 };
    const { transport } = network.host("v");
    const writer = createStreams({ clock, transport: { ...transport, link: () => link } }, limits);
    let isClosed = false;
    writer.offer("x", function* () {
      try {
        yield new Uint8Array(50);
      } finally {
        isClosed = true;
      }
    });
    outcomeOf(reader.fetch("v", "x").next());
    network.clog();
    network.deliver({ count: 1 });
    await settled();
    for (let i = 0; i < 5; i++) {
      link.deliveredBytes++;
      clock.pass(100);
      await settled();
    }
    t.false(isClosed);
    if (ending === "close") writer[Symbol.dispose]();
    else clock.pass(100);
    await settled();
    t.deepEqual([isClosed, writer.metrics().streamsWritten], [true, 0]);
  });

test("a resumed stream gives the same bytes, or fails before it gives a wrong one", async (t) => {
  const file = Uint8Array.from({ length: 250 }, (_, i) => i);
  for (const [again, remoteCode] of [
    [(offset) => file.subarray(offset), undefined],
    [(offset) => Array.from(file.subarray(offset), (byte) => Uint8Array.of(byte)), undefined],
    [() => file, "ERR_SOURCE_CHANGED"],
    [(offset) => file.toReversed().subarray(offset), "ERR_SOURCE_CHANGED"],
    [(offset) => file.subarray(offset, offset + 1), "ERR_SOURCE_CHANGED"],
  ])
    for (const lostAt of [5, 60]) {
      const { network, clock, reader, writer } = open();
      const offsets = [];
      writer.offer("file", async function* (offset) {
        if (offsets.push(offset) > 1) return yield* [again(offset)].flat();
        yield file.subarray(0, lostAt);
        await new Promise(() => {});
      });
      const got = [];
      const reading = (async () => {
        for await (const piece of reader.fetch("w", "file")) {
          got.push(...piece);
          piece.fill(0);
        }
      })().catch((error) => error);
      for (let i = 0; i < 20; i++) {
        await network.calm();
        clock.pass(100);
      }
      t.is((await reading)?.remoteCode, remoteCode);
      t.deepEqual(got, [...file.subarray(0, remoteCode ? lostAt : undefined)]);
      t.true(offsets[1] > 0, "a source that cannot resume must be able to refuse");
    }
});
