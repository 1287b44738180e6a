import { once } from "node:events";
import type { AddressInfo } from "node:net";
import test from "ava";
import { WebSocket, WebSocketServer } from "ws";
import { serveObjects } from "../../src/gateway/index.ts";
import { client, definitions, served } from "../support/gateway.ts";
import { testObjects } from "../support/memory-objects.ts";

test("a gateway refuses each page of 1.x before its first message, and reports its address once", async (t) => {
  await using objects = await testObjects(definitions);
  const { url } = await served(t, objects);
  for (let i = 0; i < 2; i++) {
    const socket = new WebSocket(url, ["coterie.objects.1", "coterie.objects.1.check"]);
    socket.on("message", () => t.fail());
    socket.on("open", () => {
      const session = "0".repeat(32);
      socket.send(
        JSON.stringify({ kind: "open", channel: 1, type: "counter", name: "a", token: "", session }),
      );
      socket.send(JSON.stringify({ kind: "call", channel: 1, id: 1, method: "add", argument: 1 }));
    });
    const [code, reason] = await once(socket, "close");
    t.is(code, 1008);
    t.regex(String(reason), /Coterie 1\.x.*upgrade/);
  }
  t.is(await objects.get("counter", "a").count(), 0);
  t.is(objects.warnings.length, 1);
  t.regex(objects.warnings[0]!, /127\.0\.0\.1 was refused.*From 1\.x/);
});

test("a page sends nothing to a gateway of 1.x, names the upgrade, and tries its next address", async (t) => {
  const server = new WebSocketServer({ host: "127.0.0.1", port: 0 });
  t.teardown(() => server.close());
  server.on("connection", (socket) => {
    socket.on("message", () => t.fail());
    socket.send(JSON.stringify({ kind: "limits", callsMax: 8, messageBytesMax: 1_000, readsRich: true }));
  });
  await once(server, "listening");
  await using objects = await testObjects(definitions);
  const urls = [`ws://127.0.0.1:${(server.address() as AddressInfo).port}`, (await served(t, objects)).url];
  const errors: string[] = [];
  const page = client(t, urls).open("counter", "a", {
    onStatus: (_, error) => error && errors.push(error.message),
  });
  t.is(await page.call("add", 1), 1);
  t.regex(errors.join(), /Coterie 1\.x.*Upgrade the server/);
  t.is(page.error, undefined);
});

test("a gateway does not start without authorize", async (t) => {
  await using objects = await testObjects(definitions);
  t.throws(() => serveObjects(objects, { authorise: () => null }), { message: /Did you mean authorize/ });
  for (const options of [undefined, {}, { authorize: undefined, origins: ["*"] }])
    t.throws(() => serveObjects(objects, options), { code: "OBJECTS_OPTION", message: /needs authorize/ });
  t.throws(() => serveObjects(objects, { authorize: "write" }), { message: /must be a function/ });
  const { url } = await served(t, objects, { authorize: () => "write" });
  t.is(await client(t, url).open("counter", "a").call("add", 1), 1);
});
