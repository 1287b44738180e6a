import { once } from "node:events";
import { Agent, createServer, request } from "node:http";
import { openCluster } from "@coterie/cluster";
import { findLeaks } from "@coterie/test-support/leaks";
import test from "ava";
import { createConsole } from "../../src/index.ts";

const ignore = () => {};

test.serial("browsers and clients of the API leave nothing behind [slow]", async (t) => {
  await using cluster = await openCluster({ inMemory: true, log: ignore });
  const server = createServer(createConsole(cluster, { authorize: () => "write" })).listen(0, "127.0.0.1");
  t.teardown(() => void server.close().closeAllConnections());
  await once(server, "listening");
  const url = `http://127.0.0.1:${server.address().port}`;
  await fetch(`${url}/kv/large`, { method: "PUT", body: new Uint8Array(70_000) });
  const held = Promise.withResolvers();
  const holding = (await cluster.coordination()).withLock("held", () => held.promise).catch(ignore);

  async function client({ name, defer }) {
    const agent = new Agent({ keepAlive: true });
    defer(() => agent.destroy());
    const start = (method, path, headers) =>
      request(`${url}${path}`, { method, headers, agent }).on("error", ignore);
    const ask = async (...values) => {
      const [response] = await once(start(...values).end(), "response");
      t.true(response.statusCode < 500);
      return Buffer.concat(await response.toArray());
    };
    // These requests wait: for a lock that is held, and for the rest of a body.
    start("PUT", "/locks/held?timeoutMs=60000").end();
    start("PUT", `/kv/${name}`, { "content-length": 2 }).write("x");
    await ask("GET", "/", { accept: "text/html" });
    await ask("GET", `/keys?prefix=${name}`);
    await ask("DELETE", `/locks/${name}?holding=none`);
    return { leave: () => agent.destroy(), flood: () => start("GET", "/kv/large").end() };
  }

  const leaks = await findLeaks({ clients: [client] });
  held.resolve();
  await holding;
  t.deepEqual(leaks, {});
});
