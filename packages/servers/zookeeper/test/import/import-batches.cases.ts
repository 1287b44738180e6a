import { getEventListeners, once } from "node:events";
import { createServer } from "node:net";
import test from "ava";
import { code, op } from "../../src/core/codes.ts";
import { importTree } from "../../src/import/import-tree.ts";
import { readTree } from "../../src/import/read-tree.ts";
import { Frames, frameOf } from "../../src/jute/frames.ts";
import { JuteReader } from "../../src/jute/reader.ts";
import { JuteWriter } from "../../src/jute/writer.ts";

const statBytes = 68;

/** The reply of a server whose root has `count` children. Nodes have 10,000 bytes, unless `sizes` has their path. */
function recordOf(type, path, count, sizes = {}) {
  const record = new JuteWriter();
  if (type === op.getData)
    return record.buffer(new Uint8Array(sizes[path] ?? 10_000)).raw(new Uint8Array(statBytes));
  if (type === op.getAcl) return record.int(0);
  record.int(path === "/" ? count : 0);
  for (let i = 0; path === "/" && i < count; i++) record.text(`${i}`);
  return record;
}

/** Starts such a server on loopback. `closed` resolves when the last client has left. Each reply adds `step` to `zxid`. */
async function source(t, count, sizes) {
  const started = { address: "", closed: undefined, zxid: 7, step: 0 };
  const server = createServer({ noDelay: true }, (socket) => {
    const frames = new Frames(1_000);
    let isGreeted = false;
    started.closed = new Promise((resolve) => socket.on("error", () => {}).on("close", resolve));
    socket.on("data", (chunk) => {
      frames.add(chunk);
      for (let frame = frames.next(); frame; frame = frames.next()) {
        const request = new JuteReader(frame);
        started.zxid += started.step;
        const reply = new JuteWriter().int(request.int()).long(started.zxid).int(0);
        if (isGreeted) reply.raw(recordOf(request.int(), request.text(), count, sizes).finish());
        isGreeted = true;
        socket.write(frameOf(reply.finish()));
      }
    });
  });
  t.teardown(() => server.close());
  await once(server.listen(0, "127.0.0.1"), "listening");
  return Object.assign(started, { address: `127.0.0.1:${server.address().port}` });
}

test.serial(
  "a large tree is imported in full entries, each node once, and nothing is left behind",
  async (t) => {
    const server = await source(t, 70);
    const { signal } = new AbortController();
    const entries = [];
    const imported = await importTree(server.address, { signal }, async (entry) => entries.push(entry));
    t.deepEqual(imported, { nodes: 71, ephemerals: 0, hasChanged: false });
    t.deepEqual(
      entries.map(({ nodes, isLast }) => [nodes.length, isLast]),
      [
        [25, false],
        [25, false],
        [21, true],
      ],
    );
    t.is(new Set(entries.flatMap(({ nodes }) => nodes.map(([path]) => path))).size, 71);
    await server.closed;
    await new Promise(setImmediate);
    t.is(getEventListeners(signal, "abort").length, 0);
  },
);

test.serial("a node that is larger than an entry gets its own, wherever it comes", async (t) => {
  const server = await source(t, 5, { "/": 300_000, "/2": 1_000_000, "/4": 300_000 });
  const entries = [];
  await importTree(server.address, {}, async ({ nodes, isLast }) =>
    entries.push([nodes.map(([path, { data }]) => `${path} ${data.length}`).join(), isLast]),
  );
  t.deepEqual(entries, [
    ["/ 300000", false],
    ["/0 10000,/1 10000", false],
    ["/2 1000000", false],
    ["/3 10000", false],
    ["/4 300000", true],
  ]);
});

test.serial(
  "an import that is aborted or refused closes its connection, and proposes no last entry",
  async (t) => {
    const server = await source(t, 70);
    for (const refused of [undefined, "exists"]) {
      const controller = new AbortController();
      const propose = async ({ isLast }) => {
        t.false(isLast);
        if (!refused) controller.abort();
        return { refused };
      };
      await t.throwsAsync(importTree(server.address, { signal: controller.signal }, propose));
      await server.closed;
    }
  },
);

test("a node with more children than a call has arguments can be imported [slow]", async (t) => {
  const request = async (type, paths) =>
    paths.map((path) => ({
      zxid: 7,
      error: 0,
      record: new JuteReader(recordOf(type, path, 150_000).finish()),
    }));
  const batches = readTree({ request });
  await batches.next();
  t.is((await batches.next()).value.nodes[63][0], "/63");
});

test("a node that is deleted between two requests is skipped, and any other refusal ends the import", async (t) => {
  const read = async (failing, error, record) => {
    const request = async (type, paths) =>
      paths.map((path) => {
        const isFailing = type === failing && path === "/1";
        const reply = (isFailing && record) || recordOf(type, path, 3);
        return { zxid: 7, error: isFailing ? error : 0, record: new JuteReader(reply.finish()) };
      });
    const batches = await Array.fromAsync(readTree({ request }));
    return batches.flatMap(({ nodes }) => nodes.map(([path]) => path)).join();
  };
  for (const type of [op.getData, op.getAcl, op.getChildren]) {
    t.is(await read(type, code.noNode), "/,/0,/2");
    await t.throwsAsync(read(type, code.noAuth), { message: /may not be read/ });
    await t.throwsAsync(read(type, code.marshalling), { message: /error -5/ });
  }
  const hidden = new JuteWriter()
    .int(2)
    .int(1)
    .text("world")
    .text("anyone")
    .int(31)
    .text("digest")
    .text("ann:x");
  await t.throwsAsync(read(op.getAcl, code.ok, hidden), { message: /Only administrators/ });
});

test.serial(
  "an import continues after the source's latest zxid, and reports that the source has changed",
  async (t) => {
    const server = await source(t, 2);
    server.step = 2 ** 32;
    const entries = [];
    t.like(await importTree(server.address, {}, async (entry) => entries.push(entry)), { hasChanged: true });
    t.is(entries.at(-1).zxid, server.zxid);
    await t.throwsAsync(importTree(server.address, { signal: AbortSignal.abort() }), {
      message: /Cannot connect/,
    });
  },
);
