// A node that serves clients from its own HTTP server, and runs none of their code. Its argument is the server's port.
import { once } from "node:events";
import { createServer } from "node:http";
import { flushCompileCache } from "node:module";
import { setTimeout as sleep } from "node:timers/promises";
import { openCluster } from "../../src/index.ts";
import { serveCalls } from "../serve-calls.ts";
import { note, now } from "./journal.ts";

const cluster = await openCluster({ steadyMs: 500 });
const server = createServer((_, response) => response.writeHead(404).end());
server.on("upgrade", (request, socket, head) => cluster.upgrade(request, socket, head) || socket.destroy());
await once(server.listen(Number(process.argv[2]), "127.0.0.1"), "listening");

// These lines tell a slow machine from a slow cluster.
let [leaders, lookedAt] = ["", performance.now()];
setInterval(() => {
  const before = leaders;
  const stalledMs = Math.round(performance.now() - lookedAt);
  lookedAt = performance.now();
  leaders = Object.entries(cluster.status().groups)
    .map(([name, { leader }]) => `${name} ${leader}`)
    .join(", ");
  if (stalledMs > 1_000) console.error(`has stalled for ${stalledMs} ms`);
  if (leaders !== before) console.error(`leaders: ${leaders}`);
}, 250).unref();

const outageMs = 3_000;
let isClosing = false;

/** Notes when the nodes themselves cannot write. No client can keep its locks through a long outage. */
async function noteOutages(): Promise<void> {
  const { files } = await cluster.coordination();
  for (let writtenAt = now(); !isClosing; await sleep(250)) {
    const isWritten = await files.write("/probe", "", { timeoutMs: 1_000 }).then(Boolean, () => false);
    if (now() - writtenAt >= outageMs && !isClosing)
      note(process.env.JOURNAL!, cluster.host.id, { type: "outage" });
    if (isWritten) writtenAt = now();
  }
}

const calls = {
  async ready() {
    await cluster.ready({ timeoutMs: 120_000, allVoters: true });
    void noteOutages();
  },
};
export type Calls = typeof calls;

flushCompileCache();
serveCalls(calls, () => {
  isClosing = true;
  return cluster.close();
});
