import { spawn } from "node:child_process";
import { EventEmitter, once } from "node:events";
import { createServer } from "node:http";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import test from "ava";
import { openCluster } from "../../src/index.ts";

process.env.COTERIE_TOKEN = crypto.randomUUID();
process.env.COTERIE_TOKENS = process.env.COTERIE_TOKEN;

const program = fileURLToPath(new URL("../programs/tracing-program.ts", import.meta.url));

test("one trace spans a request, a job in another process, and a workflow that resumes after kill -9 [slow]", async (t) => {
  // The node has no SDK.
  await using node = await openCluster({ inMemory: true, log: () => {} });
  const server = createServer().on("upgrade", (...upgrade) => node.upgrade(...upgrade));
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.teardown(() => server.close());
  const lines = [];
  const events = new EventEmitter();
  const start = (role) => {
    const args = ["--conditions=@coterie/source", program, role, `http://127.0.0.1:${server.address().port}`];
    const child = spawn(process.execPath, args, { stdio: ["ignore", "pipe", "ignore"] });
    createInterface({ input: child.stdout }).on("line", (line) =>
      events.emit("line", lines.push(JSON.parse(line))),
    );
    child.on(
      "exit",
      (code) => code !== null && events.emit("error", new Error(`${role} has exited with ${code}.`)),
    );
    t.teardown(() => child.kill("SIGKILL"));
    return child;
  };
  const line = async (matches) => {
    while (!lines.some(matches)) await once(events, "line");
    return lines.find(matches);
  };

  const first = start("first");
  start("web");
  start("jobs");
  const { port } = await line(({ port }) => port);
  await fetch(`http://127.0.0.1:${port}/orders`, { method: "POST" });
  await line(({ isShipping }) => isShipping);
  first.kill("SIGKILL");
  start("second");
  for (const last of ["run order", "process checkout"]) await line(({ name }) => name === last);

  const spans = lines.filter(({ spanId }) => spanId);
  const nameOf = (id) => (id === undefined ? "" : spans.find(({ spanId }) => spanId === id)?.name);
  t.is(new Set(spans.map(({ traceId }) => traceId)).size, 1);
  t.deepEqual(spans.map(({ role, name, parent }) => `${role}: ${nameOf(parent)} > ${name}`).sort(), [
    "first: start order > step charge",
    "jobs: process checkout > start order",
    "jobs: send checkout > process checkout",
    "second: start order > run order",
    "second: start order > step ship",
    "second: step ship > call the carrier",
    "web:  > POST /orders",
    "web: POST /orders > send checkout",
  ]);
});
