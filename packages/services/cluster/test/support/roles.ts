import { once } from "node:events";
import { mkdtempSync } from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { openCluster } from "../../src/index.ts";
import { testCluster } from "../../src/testing/index.ts";

const ignore = () => {};
const logger = { debug: ignore, info: ignore, warn: ignore, error: ignore };
const folder = () => mkdtempSync(join(tmpdir(), "roles-"));

async function open(t, options) {
  const cluster = await openCluster({ logger, ...options });
  t.teardown(() => cluster.close());
  return cluster;
}

export async function clientOf(t, node, server = createServer()) {
  server.on("upgrade", (...request) => node.upgrade(...request));
  t.teardown(() => void server.close());
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { token } = await node.tokens.create({ scopes: ["all"] });
  return open(t, { url: `http://127.0.0.1:${server.address().port}`, token });
}

/** Each opens a handle on a cluster of its own. */
export const roles = {
  "a node": (t) => open(t, { inMemory: true }),
  "a client": async (t) => clientOf(t, await open(t, { inMemory: true })),
  async "a second handle on a folder"(t) {
    const directory = folder();
    await open(t, { directory });
    return open(t, { directory });
  },
  "a node in a thread": (t) => open(t, { directory: folder(), thread: true }),
  async "a test cluster"(t) {
    const cluster = await testCluster({ onWarning: ignore, workWaitMs: 1 });
    t.teardown(() => cluster.close());
    return cluster;
  },
};
