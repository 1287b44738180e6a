// The program of the processes in sharing.trial.ts. Its first argument selects what it does, and it reports in lines of JSON.
import nodeCluster from "node:cluster";
import { once } from "node:events";
import { createServer } from "node:http";
import { Server } from "node:net";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { openCluster } from "../../src/index.ts";

const [role, options = "{}"] = process.argv.slice(2);
const say = (value) => console.log(JSON.stringify(value));
const open = () => openCluster({ log: () => {}, ...JSON.parse(options) });

const roles = {
  /** Runs each line of its input as the body of a function. */
  async obey() {
    const cluster = await open();
    const AsyncFunction = roles.obey.constructor;
    const kept = {};
    say({ isNode: cluster.host.id === cluster.status().id });
    for await (const line of createInterface({ input: process.stdin }))
      say((await new AsyncFunction("cluster", "kept", JSON.parse(line))(cluster, kept)) ?? null);
  },

  /** The primary replaces its workers one by one, as `pm2 reload` does, for each line of its input. */
  async reload() {
    if (nodeCluster.isWorker) return serve();
    const start = async () => {
      const worker = nodeCluster.fork();
      const [{ port }] = await once(worker, "listening");
      return { worker, port };
    };
    const stop = async ({ worker }) => {
      worker.process.kill("SIGINT");
      return (await once(worker, "exit"))[0];
    };
    const workers = await Promise.all([1, 2, 3, 4].map(start));
    say(workers[0].port);
    for await (const _ of createInterface({ input: process.stdin })) {
      const codes = [];
      for (const old of [...workers]) {
        workers.push(await start());
        codes.push(await stop(workers.splice(workers.indexOf(old), 1)[0]));
      }
      say(codes);
    }
    await Promise.all(workers.map(stop));
  },
};

async function serve() {
  const cluster = await open();
  const { tasks, store } = await cluster.services(["tasks", "store"]);
  await tasks.work(
    "note",
    ({ input }) =>
      sleep(20)
        .then(() => store.put(`done/${input}`, ""))
        .then(() => {}),
    { concurrency: 8 },
  );
  const server = createServer((request, response) => {
    const answer = request.url === "/ready" ? cluster.ready() : tasks.add("note", request.url.slice(1));
    answer.then(
      () => response.end(),
      (error) => response.writeHead(500).end(String(error)),
    );
  }).listen(0, "127.0.0.1");
  // server.close() would cut connections whose request is on its way.
  process.once("SIGINT", () =>
    Server.prototype.close.call(server, () => cluster.close().then(() => process.exit())),
  );
  cluster.host.failed.addEventListener("abort", () => process.exit(1));
}

await roles[role]();
