import { once } from "node:events";
import { createServer } from "node:http";
import { findLeaks } from "@coterie/test-support/leaks";
import test from "ava";
import { WebSocket } from "ws";
import { connectObjects } from "../../src/client/index.ts";
import { serveObjects } from "../../src/gateway/index.ts";
import { definitions } from "../support/gateway.ts";
import { testObjects } from "../support/memory-objects.ts";

const ignore = () => {};

test.serial("pages leave nothing behind [slow]", async (t) => {
  await using objects = await testObjects(definitions, { broadcastsKept: 2 });
  const authorize = ({ token }) =>
    token === "" ? undefined : { rights: "write", user: token, expiresInMs: 600_000 };
  await using gateway = serveObjects(objects, { authorize, outboxBytesMax: 1_000 });
  const server = createServer().on("upgrade", gateway.upgrade).listen(0, "127.0.0.1");
  t.teardown(() => server.close());
  await once(server, "listening");
  const url = `ws://127.0.0.1:${server.address().port}`;

  // One broadcast reaches the whole crowd. The object would remember the id of each further call.
  let shouting = null;
  const flood = () =>
    (shouting ??= objects
      .get("counter", "shared")
      .shout("x".repeat(8_000))
      .then(() => (shouting = null)));

  async function page({ name, defer }) {
    const client = connectObjects(url, { token: (object) => (object.name === "forbidden" ? "" : name) });
    defer(() => client.close());
    const shared = client.open("counter", "shared", {
      load: "count",
      onLoad: ignore,
      onMessage: ignore,
      onPresence: ignore,
    });
    // A call would store these objects. The gateway only follows them.
    const follow = (object) =>
      new Promise((resolve) => {
        const opened = client.open("counter", object, {
          onMessage: ignore,
          onStatus: (status) => status === "online" && resolve(opened),
        });
      });
    const [closed] = await Promise.all([follow(`${name} closed`), follow(name), shared.call("count")]);
    closed.close();
    await client.open("counter", "forbidden").call("count").catch(ignore);
    await shared.call("fail", { isPublic: true }).catch(ignore);
    return { leave: () => client.close(), flood };
  }

  /** A page behind a proxy, which never proves its origin. */
  async function uncheckedPage() {
    const socket = new WebSocket(url, ["coterie.objects.2", "coterie.objects.1.check"], {
      origin: "http://shop.example",
    });
    await once(socket.on("error", ignore), "open");
    return { leave: () => socket.close() };
  }

  const clean = async () => objects.store.compact(await objects.store.put("last", ""));
  // The store keeps up to 256 samples of recent revisions.
  const bounds = [[/\{at,revision\}$/, 256]] as const;
  t.deepEqual(await findLeaks({ clients: [page, uncheckedPage], clean, bounds }), {});
});
