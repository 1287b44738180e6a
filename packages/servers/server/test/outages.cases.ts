import { once } from "node:events";
import { createServer } from "node:http";
import test from "ava";
import { StoreClient } from "../src/client/client.ts";
import { backup } from "../src/commands/backups/backup.ts";
import { watch } from "../src/commands/keys/watch.ts";
import { ClusterUnreachableError } from "../src/errors.ts";

/** Serves a mock gateway, and adds its name to `writes` for each write. */
async function gateway(t, writes, name, answer) {
  const server = createServer((request, response) => {
    if (request.method === "PUT") writes.push(name);
    answer(response);
  });
  t.teardown(() => server.close().closeAllConnections());
  await once(server.listen(0, "127.0.0.1"), "listening");
  return `http://127.0.0.1:${server.address().port}/coterie/v1`;
}

test("a write passes over an address that gives no answer, or whose proxy has no node", async (t) => {
  const ofProxy = (status) => (response) => response.writeHead(status).end("<html>");
  for (const answer of [(response) => response.destroy(), ...[502, 503, 504].map(ofProxy)]) {
    const writes = [];
    const nodes = [
      await gateway(t, writes, "broken", answer),
      await gateway(t, writes, "healthy", (response) => response.end('{"revision":7}')),
    ];
    t.deepEqual([await new StoreClient(nodes).put("a", "1"), writes], [7, ["healthy"]]);
  }
});

test("a command that waits for starting nodes gives their reason", async (t) => {
  const body = JSON.stringify({ error: { message: "The node is waiting for its cluster." } });
  const starting = () => gateway(t, [], "starting", (response) => response.writeHead(503).end(body));
  const nodes = [await starting(), await starting()];
  await t.throwsAsync(new StoreClient(nodes, { timeoutMs: 0 }).put("a", "1"), {
    message: /The last failure: The node is waiting for its cluster\.$/,
  });
});

test("watch outlasts an outage, but not a wrong address", async (t) => {
  const interrupt = new AbortController();
  const fail = () => Promise.reject(new ClusterUnreachableError("No answer."));
  await t.throwsAsync(watch({ get: fail }, "a", interrupt.signal));
  const answers = [async () => undefined, fail, async () => interrupt.abort()];
  await watch({ get: () => answers.shift()() }, "a", interrupt.signal);
  t.is(answers.length, 0);
});

test("a backup without a majority says that the node has answered, and how to save the data", async (t) => {
  const body = JSON.stringify({ error: { message: "No leader.", mayHaveHappened: false } });
  const node = await gateway(t, [], "alone", (response) => response.writeHead(503).end(body));
  const client = new StoreClient([node], { timeoutMs: 0 });
  await t.throwsAsync(backup(client, "-", t.log), {
    message: /^No result.*No leader.*copy its data folder/s,
  });
});
