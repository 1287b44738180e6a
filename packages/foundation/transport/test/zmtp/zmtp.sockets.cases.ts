import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { type AddressInfo, connect, createServer } from "node:net";
import { tmpdir } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { systemClock } from "@coterie/transport";
import test, { type ExecutionContext } from "ava";
import { command, commandBody, more } from "../../src/zmtp/frames.ts";
import { greetingOf, metadataOf, nullMechanism } from "../../src/zmtp/handshake.ts";
import { Watchdog } from "../../src/zmtp/watchdog.ts";
import { text } from "../support/text.ts";
import { listenOnLoopback, until } from "../support/zmq.ts";

const frame = (flags: number, body: Uint8Array) => Buffer.concat([Uint8Array.of(flags, body.length), body]);
const greeting = greetingOf(nullMechanism(Buffer.alloc(0)));
const ready = (metadata: Buffer) => Buffer.concat([greeting, frame(command, commandBody("READY", metadata))]);
const handshake = ready(metadataOf("DEALER"));

/** Writes the bytes to a transport of this test, and collects what comes back. */
function raw(t: ExecutionContext, address: string, ...bytes: Uint8Array[]) {
  const socket = connect(Number(address.split(":").at(-1)), "127.0.0.1").on("error", () => {});
  t.teardown(() => socket.destroy());
  const chunks: Buffer[] = [];
  socket.on("data", (chunk: Buffer) => chunks.push(chunk)).write(Buffer.concat(bytes));
  return { socket, received: () => Buffer.concat(chunks) };
}

test.serial("a peer that breaks ZMTP loses its connection, and other peers are still served", async (t) => {
  const limits = { recordBytesMax: 1_000, frameBytesTarget: 1_000, connectTimeoutMs: 600_000 };
  const a = await listenOnLoopback(t, "a", { sockets: "net", ...limits });
  const repeated = (count: number, size: number) => Array(count).fill(frame(more, new Uint8Array(size)));
  const inputs: Record<string, Uint8Array[]> = {
    "another protocol": [Buffer.from("GET / HTTP/1.1\r\n\r\n")],
    "an old version": [Buffer.from(greeting).fill(1, 10, 11)],
    "another mechanism": [Buffer.from(greeting).fill("PLAIN", 12, 17)],
    "a message before READY": [greeting, frame(0, Buffer.from("hello"))],
    "a long command in the handshake": [greeting, Uint8Array.of(6, 0, 0, 0, 0, 0, 0, 0x20, 0)],
    "truncated metadata": [ready(metadataOf("DEALER").subarray(0, 14))],
    "another socket type": [ready(metadataOf("PUB" as "DEALER"))],
    "reserved flags": [handshake, Uint8Array.of(0x80, 0)],
    "the greatest size": [handshake, Uint8Array.of(2), Buffer.alloc(8, 0xff)],
    "too many parts": [handshake, ...repeated(100, 0)],
    "parts that are too long together": [
      handshake,
      ...repeated(2, 255),
      Uint8Array.of(2, 0, 0, 0, 0, 0, 0, 0x26, 0),
    ],
  };
  for (const [name, bytes] of Object.entries(inputs)) {
    const { socket } = raw(t, a.address, ...bytes);
    await until(t, () => socket.closed, name);
  }
  t.is(a.metrics().refusedHandshakes, 7);
  const b = await listenOnLoopback(t, "b");
  t.is(await b.discover(a.address, { timeoutMs: 60_000 }), "a");
});

test.serial("a PING is answered with its context, and a silent handshake is ended [slow]", async (t) => {
  const a = await listenOnLoopback(t, "a", { sockets: "net", connectTimeoutMs: 1 });
  const ping = frame(command, commandBody("PING", Uint8Array.of(0, 0), Buffer.from("context")));
  const pinging = raw(t, a.address, handshake, ping);
  const silent = raw(t, a.address, greeting);
  await until(t, () => pinging.received().includes("\x04PONGcontext"), "PONG arrives");
  await until(t, () => silent.socket.closed, "the handshake has a time limit");
  t.false(pinging.socket.closed);
});

test.serial("the watchdog spares a silent peer as long as its machine accepts connections", async (t) => {
  let accepted = 0;
  const server = createServer(() => accepted++).listen(0, "127.0.0.1");
  await once(server, "listening");
  const socket = connect((server.address() as AddressInfo).port, "127.0.0.1");
  t.teardown(() => socket.destroy());
  await once(socket, "connect");
  let alarms = 0;
  const watchdog = new Watchdog(socket, systemClock(), () => alarms++);
  watchdog.start(100);
  await until(t, () => accepted === 2, "the probe arrives");
  await sleep(100);
  server.close();
  watchdog.start(100);
  watchdog.stop();
  await sleep(150);
  t.is(alarms, 0);
  watchdog.start(100);
  await until(t, () => alarms === 1, "the machine is unreachable");
});

// Node.js has no Unix sockets on Windows.
test.serial.skipIf(process.platform === "win32")(
  "both kinds of sockets reach each other by a path and by a host name",
  async (t) => {
    const folder = mkdtempSync(`${tmpdir()}/zmtp-`);
    t.teardown(() => rmSync(folder, { recursive: true }));
    // As if a killed process had left it behind.
    writeFileSync(`${folder}/net`, "");
    const paths = [`${folder}/libzmq`, ...(process.platform === "linux" ? [`@${folder}`] : [])];
    const a = await listenOnLoopback(t, "a", { sockets: "net", listen: `ipc://${folder}/net` });
    const wait = { timeoutMs: 30_000 };
    for (const listen of [...paths.map((path) => `ipc://${path}`), "tcp://127.0.0.1:*"]) {
      const b = await listenOnLoopback(t, "b", { sockets: "libzmq", listen });
      t.is(await a.discover(b.address.replace("127.0.0.1", "localhost"), wait), "b");
      t.is(await b.discover(a.address, wait), "a");
    }
  },
);

test.serial(
  "a process that exits right after closing delivers its messages, without a native addon [slow]",
  async (t) => {
    const b = await listenOnLoopback(t, "b", { sockets: "net" });
    let heard = 0;
    b.open("text", text).receive(() => {
      heard++;
      // A slow reader, so that messages are still in the kernel's buffers when the sender closes.
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 5);
    });
    const script = `
    import { createZmqTransport } from "@coterie/transport";
    import { text } from ${JSON.stringify(import.meta.resolve("../support/text.ts"))};
    const a = await createZmqTransport({ id: "a", listen: "tcp://127.0.0.1:*", sockets: "net", lingerMs: 60_000 });
    a.connect("b", "${b.address}");
    const channel = a.open("text", text);
    for (let i = 0; i < 100; i++) channel.send("b", "x".repeat(70_000));
    await a[Symbol.asyncDispose]();
    process.exit(process.report.getReport().sharedObjects.some((path) => path.includes("zeromq")) ? 2 : 0);
  `;
    const child = spawn(process.execPath, [
      "--conditions=@coterie/source",
      "--input-type=module",
      "--eval",
      script,
    ]);
    t.teardown(() => child.kill("SIGKILL"));
    t.deepEqual(await once(child, "exit"), [0, null]);
    t.is(heard, 100);
  },
);

test.skipIf(process.platform === "win32")("a closing node removes only its own socket file", async (t) => {
  const folder = mkdtempSync(`${tmpdir()}/zmtp-`);
  t.teardown(() => rmSync(folder, { recursive: true }));
  const options = { sockets: "net", listen: `ipc://${folder}/node` } as const;
  const old = await listenOnLoopback(t, "old", options);
  const next = await listenOnLoopback(t, "next", options);
  await old[Symbol.asyncDispose]();
  t.deepEqual(readdirSync(folder), ["node"]);
  t.is(await next.discover(options.listen, { timeoutMs: 30_000 }), "next");
  await next[Symbol.asyncDispose]();
  t.deepEqual(readdirSync(folder), []);
});
