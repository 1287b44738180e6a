import { once } from "node:events";
import { createServer } from "node:http";
import test from "ava";
import { StoreClient } from "../src/client/client.ts";
import { watch } from "../src/commands/watch.ts";
import { ClusterUnreachableError } from "../src/errors.ts";

test("a write passes over an address that takes requests but gives no answer", async (t) => {
  const writes = [];
  const gateway = async (name, answer) => {
    const server = createServer((request, response) => {
      if (request.method === "PUT") writes.push(name);
      answer(response);
    });
    t.teardown(() => server.close().closeAllConnections());
    await once(server.listen(0, "127.0.0.1"), "listening");
    return `http://127.0.0.1:${server.address().port}/coterie/v1`;
  };
  const nodes = [
    await gateway("broken", (response) => response.destroy()),
    await gateway("healthy", (response) => response.end('{"revision":7}')),
  ];
  t.deepEqual([await new StoreClient(nodes).put("a", "1"), writes], [7, ["healthy"]]);
});

test("watch outlasts an outage, but not a wrong address", async (t) => {
  const interrupt = new AbortController();
  const fail = () => Promise.reject(new ClusterUnreachableError("No answer."));
  await t.throwsAsync(watch({ get: fail }, "a", interrupt.signal));
  const answers = [async () => undefined, fail, async () => interrupt.abort()];
  await watch({ get: () => answers.shift()() }, "a", interrupt.signal);
  t.is(answers.length, 0);
});
