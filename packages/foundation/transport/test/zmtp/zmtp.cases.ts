import { generateKeys } from "@coterie/transport";
import test from "ava";
import * as fc from "fast-check";
import { type ZmqTransportOptions, zmqSettings } from "../../src/options.ts";
import { implementationFor, openSockets } from "../../src/zmq/open-sockets.ts";
import { curveClient, curveServer, permanentKeys } from "../../src/zmtp/curve.ts";
import {
  command,
  FrameParser,
  headerBytes,
  more,
  ProtocolError,
  writeHeader,
} from "../../src/zmtp/frames.ts";
import { metadataOf } from "../../src/zmtp/handshake.ts";

const refused = { instanceOf: ProtocolError };

function encode(flags: number, body: Uint8Array): Buffer {
  const frame = Buffer.alloc(headerBytes(body.length) + body.length);
  frame.set(body, writeHeader(frame, 0, flags, body.length));
  return frame;
}

test("ZMTP frames are the same however the stream is split", async (t) => {
  const frame = fc.tuple(fc.constantFrom(0, more, command), fc.constantFrom(0, 1, 255, 256, 700));
  await fc.assert(
    fc.property(
      fc.array(frame, { minLength: 1, maxLength: 12 }),
      fc.integer({ min: 1, max: 300 }),
      (shapes, step) => {
        const sent = shapes.map(([flags, size], i) => [flags, Buffer.alloc(size, `frame ${i}`)] as const);
        const stream = Buffer.concat(sent.map(([flags, body]) => encode(flags, body)));
        const read: unknown[] = [];
        const parser = new FrameParser({ frameBytesMax: 700, frame: (...one) => read.push(one) });
        for (let at = 0; at < stream.length; at += step) {
          const end = Math.min(at + step, stream.length);
          parser.push(stream, at, end);
          stream.fill(0xff, at, end);
        }
        t.deepEqual(read, sent);
      },
    ),
    { numRuns: 30 },
  );
  const parser = new FrameParser({ frameBytesMax: 700, frame: () => t.fail() });
  t.throws(() => parser.push(encode(0, new Uint8Array(701)), 0, 9), refused);
});

const [clientKeys, serverKeys, otherKeys] = [0, 1, 2].map(() => permanentKeys(generateKeys()));

/** Runs a CURVE handshake. `alter` may replace each of its four commands. */
function shake(alter = (body: Buffer, _index: number) => body, own = clientKeys!, serverKey = serverKeys!) {
  const client = curveClient(own, serverKey.publicKey, metadataOf("DEALER"));
  const server = curveServer([serverKeys!], metadataOf("ROUTER"), (key) => key.equals(clientKeys!.publicKey));
  const welcome = server.step(alter(client.start()!, 0));
  const initiate = client.step(alter(welcome.reply!, 1));
  const ready = server.step(alter(initiate.reply!, 2));
  return { server: ready.cipher!, client: client.step(alter(ready.reply!, 3)).cipher! };
}

test("a CURVE handshake fails if a field is changed, or a command is cut or comes from another connection", (t) => {
  const earlier: Buffer[] = [];
  shake((body) => earlier[earlier.push(body) - 1]!);
  // One position in each field of HELLO, WELCOME, INITIATE and READY.
  const fields = [
    [1, 6, 90, 119, 150],
    [1, 10, 100],
    [1, 50, 111, 130],
    [1, 13, 20],
  ];
  for (const [index, positions] of fields.entries()) {
    const fails = (change: (body: Buffer) => Buffer, what: string) =>
      t.throws(() => shake((body, i) => (i === index ? change(body) : body)), refused, `${index}: ${what}`);
    for (const at of positions) fails((body) => body.fill(body[at]! ^ 2, at, at + 1), `byte ${at}`);
    fails((body) => body.subarray(0, 12), "cut");
    fails(() => earlier[index]!, "replayed");
  }
  t.throws(() => shake((body, i) => (i === 0 ? body.fill(0, 80, 112) : body)), refused, "a key of low order");
});

test("CURVE admits only a client that has the secret of an admitted key, and knows the server's key", (t) => {
  t.throws(() => shake(undefined, otherKeys), { ...refused, message: /refuses/ });
  const impostor = { publicKey: clientKeys!.publicKey, privateKey: otherKeys!.privateKey };
  t.throws(() => shake(undefined, impostor), { ...refused, message: /box/ });
  t.throws(() => shake(undefined, clientKeys, otherKeys), refused);
});

test("a CURVE message opens once, in order, unchanged, and only at the other end", (t) => {
  const body = Buffer.from("a secret");
  const faults: Record<string, (first: Buffer, second: Buffer) => Buffer[]> = {
    repeated: (first) => [first, first],
    reordered: (first, second) => [second, first],
    changed: (first, second) => [first, second.fill(second[35]! ^ 1, 35, 36)],
    cut: (first, second) => [first, second.subarray(0, 32)],
  };
  for (const [name, fault] of Object.entries(faults)) {
    const { client, server } = shake();
    const [good, bad] = fault(Buffer.from(client.seal(more, body)), Buffer.from(client.seal(more, body)));
    t.false(good!.includes(body));
    t.deepEqual(server.open(good!), { flags: more, body });
    t.throws(() => server.open(bad!), refused, name);
  }
  const { client } = shake();
  t.throws(() => client.open(Buffer.from(client.seal(0, body))), refused, "reflected");
});

test("the sockets follow the option, the security and the address", (t) => {
  const security = { ...generateKeys(), peers: new Map() };
  const chosen = (options: Partial<ZmqTransportOptions>) =>
    implementationFor(zmqSettings({ id: "a", listen: "tcp://127.0.0.1:*", insecure: true, ...options }));
  t.is(chosen({ sockets: "auto" }), process.platform === "win32" ? "libzmq" : "net");
  t.is(chosen({ sockets: "auto", security }), "libzmq");
  t.is(chosen({ sockets: "net", security }), "net");
  t.is(chosen({ sockets: "libzmq" }), "libzmq");
  for (const listen of ["tcp://lo:*", "ipc://*", "ipc://@name"])
    t.is(chosen({ sockets: "net", listen }), "libzmq");
  t.throws(() => chosen({ sockets: "tcp" as "net" }), { code: "ERR_INVALID_OPTION" });
});

test.serial("Bun and Deno use net also with security, and reject libzmq instead of loading it", async (t) => {
  const options = { id: "a", listen: "tcp://127.0.0.1:*", security: { ...generateKeys(), peers: new Map() } };
  for (const runtime of ["bun", "deno"]) {
    Object.assign(process.versions, { [runtime]: "1.0.0" });
    try {
      t.is(implementationFor(zmqSettings({ ...options, sockets: "auto" })), "net");
      const opening = openSockets(zmqSettings({ ...options, sockets: "libzmq" }), {} as never);
      await t.throwsAsync(opening, { code: "ERR_INVALID_OPTION", message: /only on Node/ });
    } finally {
      Reflect.deleteProperty(process.versions, runtime);
    }
  }
});
