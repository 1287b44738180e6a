import { once } from "node:events";
import { createServer } from "node:http";
import { webSocketDialer } from "@coterie/service-kit/internal/sockets";
import test from "ava";
import { openCluster } from "../../src/index.ts";

test.serial("a node takes no clients until it has caught up once", async (t) => {
  await using node = await openCluster({ inMemory: true, log: () => {} });
  const { log } = await node.queues();
  await using server = createServer().on("upgrade", (...request) => node.upgrade(...request));
  await once(server.listen(0, "127.0.0.1"), "listening");
  const url = `http://127.0.0.1:${server.address().port}`;
  const { token } = await node.tokens.create({ scopes: ["all"] });
  const barrier = log.barrier;
  const behind = async () => Promise.reject(Object.assign(new Error("behind"), { name: "TimeoutError" }));
  log.barrier = behind;
  const dial = webSocketDialer([new URL(url)]);
  // After an `AccessDeniedError`, the client would not try another node.
  await t.throwsAsync(dial(new AbortController().signal, token), {
    name: "Error",
    message: /status 503.* is still catching up/,
  });
  log.barrier = barrier;
  await using first = await openCluster({ url, token });
  // Under overload, all nodes are behind at times. They must not all refuse clients then.
  log.barrier = behind;
  await using second = await openCluster({ url, token });
  await (await first.store()).put("key", "value");
  t.is((await (await second.store()).get("key")).value, "value");
  log.barrier = barrier;
});
