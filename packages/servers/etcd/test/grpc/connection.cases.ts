import { once } from "node:events";
import { connect } from "node:http2";
import { type AddressInfo, createServer } from "node:net";
import test from "ava";
import * as fc from "fast-check";
import type { Call } from "../../src/grpc/call.ts";
import { Connection } from "../../src/grpc/connection.ts";

/** Runs a server that echoes messages, for clients of Node's HTTP/2. */
async function echoing(use: (url: string, headers: () => Call["headers"]) => Promise<void>): Promise<void> {
  let last: Call["headers"] = new Map();
  const serve = (call: Call): void => {
    last = call.headers;
    call.listen((message) => {
      void call.write(message);
      call.close(message.length % 2, "odd: 100%, größer");
    });
  };
  const server = createServer(
    (socket) => void new Connection(socket, { messageBytesMax: 1 << 22, certificate: undefined, serve }),
  );
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  await use(`http://127.0.0.1:${(server.address() as AddressInfo).port}`, () => last);
  server.close();
}

function framed(message: Uint8Array): Buffer {
  const head = Buffer.alloc(5);
  head.writeUInt32BE(message.length, 1);
  return Buffer.concat([head, message]);
}

test("headers arrive as they were sent, with any compression, and messages of any length are echoed", (t) =>
  echoing(async (url, headers) => {
    const client = connect(url);
    // Names repeat with other values, so that the header table fills up and evicts entries.
    const drawn = fc.array(
      fc.tuple(
        fc.constantFrom("token", "x-a", "x-b", "user-agent"),
        fc.string({ unit: "grapheme-ascii", minLength: 1, maxLength: 300 }).map((text) => text.trim()),
      ),
      { maxLength: 6 },
    );
    const size = fc.oneof(fc.nat(100), fc.nat(200_000));
    await fc.assert(
      fc.property(drawn, size, async (pairs, length) => {
        const sent = Object.fromEntries(pairs);
        const stream = client.request({ ":method": "POST", ":path": "/any", ...sent });
        let told: unknown[] = [];
        stream.on("trailers", (trailers) => {
          told = [trailers["grpc-status"], trailers["grpc-message"]];
        });
        const message = Buffer.alloc(length, "m");
        stream.end(framed(message));
        const parts: Buffer[] = [];
        for await (const part of stream) parts.push(part as Buffer);
        t.true(Buffer.concat(parts).equals(framed(message)));
        t.deepEqual(told, length % 2 ? ["1", "odd: 100%25, gr%C3%B6%C3%9Fer"] : ["0", undefined]);
        for (const [name, value] of Object.entries(sent)) t.is(headers().get(name), value);
      }),
      { numRuns: 60 },
    );
    client.close();
  }));

test("invalid HTTP/2 or a message that is too long ends only that call or connection", (t) =>
  echoing(async (url) => {
    const client = connect(url);
    const stream = client.request({ ":method": "POST", ":path": "/any" });
    const trailers = once(stream, "trailers");
    const tooLong = Buffer.alloc(5);
    tooLong.writeUInt32BE(1 << 23, 1);
    stream.write(tooLong);
    stream.resume();
    t.is((await trailers)[0]["grpc-status"], "8");
    const bad = connect(url);
    bad.on("error", () => {});
    bad.once("connect", () => bad.socket.destroy());
    await once(bad, "close");
    const fine = client.request({ ":method": "POST", ":path": "/any" });
    fine.end(framed(Buffer.from("ab")));
    t.is((await once(fine, "data"))[0].length, 7);
    fine.resume();
    client.close();
  }));
