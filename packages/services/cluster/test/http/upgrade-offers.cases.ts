import { once } from "node:events";
import { createServer, request } from "node:http";
import test from "ava";
import { openCluster } from "../../src/index.ts";

test("upgrade works unbound, serves other offers as requests, and leaves the application its own [slow]", async (t) => {
  const serve = async (cluster) => {
    const server = createServer(
      (asked, response) => cluster.handle(asked, response) || response.writeHead(418).end(),
    );
    await once(server.on("upgrade", cluster.upgrade).listen(0, "127.0.0.1"), "listening");
    t.teardown(() => server.close().closeAllConnections());
    return server;
  };
  const urlOf = (server) => `http://127.0.0.1:${server.address().port}`;
  const token = "0123456789abcdef0123456789abcdef";
  await using node = await openCluster({ inMemory: true, gateway: { tokens: token }, log() {} });
  const ofNode = await serve(node);
  await using client = await openCluster({ url: urlOf(ofNode), token });
  for (const [cluster, server] of [
    [node, ofNode],
    [client, await serve(client)],
  ]) {
    const statuses = (path) =>
      Promise.all(
        ["h2c", "TLS/1.2", "own", "websocket"].map(async (upgrade) => {
          const headers = { connection: "Upgrade", upgrade, authorization: `Bearer ${token}` };
          const [response] = await once(
            request(urlOf(server) + path, { method: "POST", headers, agent: false }).end("{}"),
            "response",
          );
          return response.resume().statusCode;
        }),
      );
    t.deepEqual(await statuses("/coterie/v1/jobs/mail"), [201, 201, 201, 201]);
    t.deepEqual(await statuses("/own"), [418, 418, 418, 418]);
    server
      .removeAllListeners("upgrade")
      .on(
        "upgrade",
        (asked, socket, head) =>
          cluster.upgrade(asked, socket, head) || socket.end("HTTP/1.1 202 Own\r\n\r\n"),
      );
    t.deepEqual(await statuses("/coterie/v1/jobs/mail"), [201, 201, 201, 202]);
    t.deepEqual(await statuses("/own"), [418, 418, 202, 202]);
  }
});
