import { spawn, spawnSync } from "node:child_process";
import diagnostics from "node:diagnostics_channel";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { connect, createServer, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { createZmqTransport, type LinkChange } from "@coterie/transport";
import test from "ava";
import { bytes } from "../../src/contract/codecs.ts";
import { helloFrom, textFrame } from "../support/frames.ts";
import { reachAfterRestart } from "../support/restart.ts";
import { text } from "../support/text.ts";
import { listenOnLoopback, ownLoopback, silentServer, stranger, until } from "../support/zmq.ts";

/** A plain socket that has sent its Hello, and has the reply. */
async function introduced(t, address: string, from: string, to: string) {
  const { routingId, hello } = helloFrom(from, to);
  const socket = stranger(t, routingId, address);
  await socket.send(hello);
  await socket.receive();
  return socket;
}

for (const sockets of ["net", "libzmq"] as const) {
  test(`${sockets}: creating a transport on a port in use fails, with the address in the error`, async (t) => {
    const { address: listen } = await silentServer(t);
    const error = await t.throwsAsync(createZmqTransport({ id: "a", listen, sockets }), {
      code: "ERR_ADDRESS_IN_USE",
    });
    t.true(error?.message.includes(listen));
    t.truthy(error?.cause);
  });

  // Node.js has no Unix sockets on Windows.
  test.skipIf(process.platform === "win32")(`${sockets}: a path without its folder is invalid`, async (t) => {
    const folder = mkdtempSync(`${tmpdir()}/zmq-`);
    t.teardown(() => rmSync(folder, { recursive: true }));
    await t.throwsAsync(createZmqTransport({ id: "a", listen: `ipc://${folder}/no/a`, sockets }), {
      code: "ERR_INVALID_ADDRESS",
    });
  });

  test(`${sockets}: closed links release their sockets`, async (t) => {
    const a = await listenOnLoopback(t, "a", { linksMax: 1, sockets, connectTimeoutMs: 600_000 });
    const { address, accepted } = await silentServer(t);
    const channel = a.open("text", text);
    for (let i = 0; i < 5; i++) {
      a.connect("b", address);
      t.true(channel.send("b", "hello"));
      await until(t, () => accepted.length > i, "the link connects");
      a.disconnect("b");
      await until(t, () => accepted[i]!.closed, "the connection ends");
    }
    t.like(a.metrics(), { links: 0, droppedLinkClosed: 5 });
  });
}

test("the address of a closed transport is free again", async (t) => {
  let listen = ownLoopback(4);
  for (let i = 0; i < 10; i++) {
    const a = await createZmqTransport({ id: "a", listen });
    if (i > 0) t.is(a.address, listen);
    listen = a.address;
    await a[Symbol.asyncDispose]();
  }
});

test("invalid frames are counted, and the valid ones between them arrive", async (t) => {
  const a = await listenOnLoopback(t, "a", { recordBytesMax: 1_000, frameBytesTarget: 1_000 });
  const heard: string[] = [];
  a.open("text", text).receive((_, message) => heard.push(message));
  const peer = await introduced(t, a.address, "b", "a");
  await peer.send(textFrame("text", "one"));
  await peer.send("neither magic nor version");
  await peer.send(["two", "parts"]);
  await peer.send(Buffer.alloc(0));
  await peer.send(textFrame("text", "two").subarray(0, 9));
  await peer.send(Buffer.alloc(7_000));
  await peer.send(textFrame("text", "three"));
  const noIdentity = stranger(t, "who is this", a.address);
  await noIdentity.send(textFrame("text", "unknown sender"));
  await until(t, () => heard.length === 2 && a.metrics().malformed === 5, "good and bad are told apart");
  t.deepEqual(heard, ["one", "three"]);
  t.is(a.metrics().oversized, 1);
});

test("a frame far above the limit closes its connection, and other peers are still served", async (t) => {
  const a = await listenOnLoopback(t, "a", { recordBytesMax: 1_000, frameBytesTarget: 1_000 });
  const heard: string[] = [];
  a.open("text", text).receive((_, message) => heard.push(message));
  const peer = await introduced(t, a.address, "b", "a");
  await peer.send(Buffer.alloc(1_000_000));
  const other = await introduced(t, a.address, "c", "a");
  await other.send(textFrame("text", "still here"));
  await until(t, () => heard.length === 1, "others are served");
  t.is(a.metrics().framesReceived, 1);
});

test.serial("a suggested address is used only while no better one is known", async (t) => {
  const [a, old, moved] = await Promise.all([
    createZmqTransport({ id: "a", listen: "tcp://127.0.0.1:*" }),
    createZmqTransport({ id: "b", listen: "tcp://127.0.0.1:*" }),
    createZmqTransport({ id: "b", listen: "tcp://127.0.0.1:*" }),
  ]);
  t.teardown(() => Promise.all([a, old, moved].map((transport) => transport[Symbol.asyncDispose]())));
  const heard: string[] = [];
  for (const [name, transport] of Object.entries({ old, moved }))
    transport.open("talk", text).receive((_, message) => heard.push(`${name}: ${message}`));
  const channel = a.open("talk", text);
  const say = async (message: string) => {
    channel.send("b", message);
    await until(t, () => heard.some((line) => line.endsWith(message)), message);
  };
  a.suggest!("b", old.address);
  await say("suggested");
  a.suggest!("b", moved.address);
  await say("suggested again");
  a.connect("b", old.address);
  a.suggest!("b", moved.address);
  await say("told");
  t.deepEqual(heard, ["old: suggested", "moved: suggested again", "old: told"]);
});

test("no other process can use this node's id, and frames for another node are refused", async (t) => {
  const a = await listenOnLoopback(t, "a");
  const heard: string[] = [];
  a.open("text", text).receive((_, message) => heard.push(message));
  await (await introduced(t, a.address, "a", "a")).send(textFrame("text", "I am you"));
  await (await introduced(t, a.address, "b", "c")).send(textFrame("text", "for c"));
  await until(t, () => a.metrics().unproven === 2, "both frames are refused");
  t.like(a.metrics(), { fenced: 1, misdirected: 1 });
  t.deepEqual(heard, []);
});

test("a full outbox refuses records, droppable ones first, and tells when there is space", async (t) => {
  const a = await listenOnLoopback(t, "a", { outboxRecordsMax: 100, lingerMs: 0 });
  const gossip = a.open("gossip", text, { droppable: true });
  const votes = a.open("votes", text);
  // There is no listener yet, so all messages wait. No other test uses a port of this interface.
  const b = await listenOnLoopback(t, "b", { listen: ownLoopback(2) });
  const { address } = b;
  await b[Symbol.asyncDispose]();
  a.connect("b", address);
  let droppable = 0;
  while (gossip.send("b", "rumour")) droppable++;
  let kept = 0;
  while (votes.send("b", "vote")) kept++;
  t.is(droppable, 75);
  t.is(kept, 25);
  t.is(a.metrics().droppedOutboxFull, 2);
  const waiting = votes.drained("b");
  const again = await listenOnLoopback(t, "b", { listen: address });
  await waiting;
  t.true(votes.send("b", "at last"));
  a.disconnect("b");
  t.false(votes.send("b", "gone"));
  await again[Symbol.asyncDispose]();
});

test("the frame of a borrowed message is freed, one that a receiver has a view of is not", async (t) => {
  const a = await listenOnLoopback(t, "a");
  const b = await listenOnLoopback(t, "b");
  a.connect("b", b.address);
  const heard = new Map<boolean, Uint8Array>();
  for (const borrow of [true, false]) {
    const name = `borrow ${borrow}`;
    b.open(name, bytes, { borrow }).receive((_, message) => {
      t.is(message.length, 1_000);
      heard.set(borrow, message);
    });
    a.open(name, bytes).send("b", new Uint8Array(1_000));
    await until(t, () => heard.has(borrow), "it arrives");
  }
  await until(t, () => heard.get(true)!.length === 0, "what was borrowed is gone");
  t.is(heard.get(false)!.length, 1_000);
});

test("a record above recordBytesMax is rejected at the sender", async (t) => {
  const a = await listenOnLoopback(t, "a", { recordBytesMax: 100 });
  const channel = a.open("text", text);
  t.false(channel.send("a", "x".repeat(100)));
  t.true(channel.send("a", "x".repeat(90)));
  t.is(a.metrics().droppedOversized, 1);
});

test("all peers are reached, even if there are more of them than links", async (t) => {
  const a = await listenOnLoopback(t, "a", { linksMax: 3 });
  const ids = Array.from({ length: 9 }, (_, i) => `peer-${i}`);
  const heard = new Map<string, string[]>(ids.map((id) => [id, []]));
  for (const id of ids) {
    const peer = await listenOnLoopback(t, id);
    peer.open("text", text).receive((_, message) => heard.get(id)!.push(message));
    a.connect(id, peer.address);
  }
  const channel = a.open("text", text);
  for (const round of ["one", "two"]) {
    for (const id of ids) {
      t.true(channel.send(id, round));
      await until(t, () => heard.get(id)!.at(-1) === round, `${id} is reached`);
      t.true(a.metrics().links! <= 3);
    }
  }
  t.deepEqual(
    [...heard.values()],
    ids.map(() => ["one", "two"]),
  );
});

test("a broken link is re-established, and waiting messages are then sent", async (t) => {
  const a = await reachAfterRestart(t, listenOnLoopback, ownLoopback(3));
  t.true(a.metrics().reconnects! >= 1);
});

test("a half-open link is detected by its heartbeat, and re-established [slow]", async (t) => {
  // A thread that waits for the processor must not look like a cut connection.
  const heartbeat = { heartbeatIntervalMs: 250, heartbeatTimeoutMs: 1_500, reconnectMs: 10 };
  // No other test uses these names: all tests of this process publish on the same diagnostics channel.
  const a = await listenOnLoopback(t, "near", heartbeat);
  const b = await listenOnLoopback(t, "far", heartbeat);
  const heard: string[] = [];
  b.open("text", text).receive((_, message) => heard.push(message));
  // A proxy between them that can stop forwarding without closing, as if a cable was pulled.
  const wires: Socket[] = [];
  const proxy = createServer((near) => {
    const far = connect(Number(b.address.split(":").at(-1)), "127.0.0.1");
    wires.push(near, far);
    near.pipe(far).pipe(near);
    near.on("error", () => far.destroy());
    far.on("error", () => near.destroy());
  }).listen(0, "127.0.0.1");
  await once(proxy, "listening");
  t.teardown(() => {
    for (const wire of wires) wire.destroy();
    proxy.close();
  });
  const changes: LinkChange[] = [];
  const note = (change: unknown) => void changes.push(change as LinkChange);
  diagnostics.subscribe("coterie:transport:link", note);
  a.connect("far", `tcp://127.0.0.1:${(proxy.address() as { port: number }).port}`);
  const channel = a.open("text", text);
  // With such short heartbeats, a stalled process also considers a link half-open, and its messages are lost.
  await until(t, () => channel.send("far", "one") && heard.length > 0, "the wire works");
  for (const wire of wires) {
    wire.unpipe();
    wire.pause();
  }
  await until(t, () => channel.send("far", "again") && heard.at(-1) === "again", "a new wire works");
  t.true(a.metrics().reconnects! >= 1);
  diagnostics.unsubscribe("coterie:transport:link", note);
  const ups = changes.filter(({ node, peer }) => node === "near" && peer === "far").map(({ up }) => up);
  t.deepEqual(ups.slice(0, 3), [true, false, true]);
});

test("a process exits after closing its transport, even if a peer has not received its messages", async (t) => {
  const { address } = await silentServer(t);
  const script = `
    import { createZmqTransport, jsonCodec } from "@coterie/transport";
    const a = await createZmqTransport({ id: "a", listen: "tcp://127.0.0.1:*", lingerMs: 100 });
    a.connect("b", "${address}");
    const channel = a.open("x", jsonCodec());
    for (let i = 0; i < 1000; i++) channel.send("b", "never received");
    await a[Symbol.asyncDispose]();
    console.log(a.metrics().droppedLinkClosed);
  `;
  const { stdout, status, signal } = spawnSync(
    process.execPath,
    ["--conditions=@coterie/source", "--input-type=module", "--eval", script],
    { encoding: "utf8", timeout: 60_000 },
  );
  t.deepEqual({ stdout, status, signal }, { stdout: "1000\n", status: 0, signal: null });
});

// Windows has no ulimit.
for (const sockets of ["net", "libzmq"])
  test.skipIf(process.platform === "win32")(
    `${sockets}: a process survives a connection that breaks while it has no free file descriptor [slow]`,
    async (t) => {
      const heard = new Set<string>();
      const start = async (listen: string) => {
        const peer = await listenOnLoopback(t, "peer", { listen });
        peer.open("text", text).receive((_, said) => heard.add(said));
        return peer;
      };
      const peer = await start("tcp://127.0.0.1:*");
      const { address } = peer;
      const node = [
        process.execPath,
        "--conditions=@coterie/source",
        `${import.meta.dirname}/../programs/starved.ts`,
      ];
      const child = spawn("sh", ["-c", 'ulimit -n 200 && exec "$@"', "sh", ...node, address], {
        env: { ...process.env, COTERIE_SOCKETS: sockets },
      });
      t.teardown(() => child.kill("SIGKILL"));
      await until(t, () => heard.has("first"), "the first connection");
      child.stdin.write("starve\n");
      await once(child.stdout, "data");
      await sleep(20);
      await peer[Symbol.asyncDispose]();
      await start(address);
      await until(t, () => heard.has("again") || child.signalCode !== null, "the second connection");
      t.is(child.signalCode, null);
    },
  );
