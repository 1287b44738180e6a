// Restarts three servers in turn, under the calls of clients and HTTP callers. The README has the variables.
import { randomBytes } from "node:crypto";
import { Agent, request } from "node:http";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { openCluster } from "@coterie/cluster";
import test from "ava";
import { Cluster } from "./cluster.ts";
import type { Configuration } from "./configuration.ts";
import type { Node, Program } from "./node.ts";
import { until } from "./waiting.ts";

const restarts = Number(process.env.RESTARTS ?? 10);
const kills = Number(process.env.KILLS ?? 0);
const callers = 32;
/** Each caller rests this long after a call, so that the pauses are not those of an overloaded machine. */
const restMs = Number(process.env.REST_MS ?? 20);
const token = randomBytes(32).toString("hex");
const headers = { authorization: `Bearer ${token}` };
/** The jobs have no worker, of which each client would warn. */
const logger = { info() {}, warn() {}, error: console.error };

const server = (shards: number): Program => ({
  main: join(import.meta.dirname, "../../../../packages/servers/server/src/main.ts"),
  start: (node) => ["serve", "--http", node.address("client")],
  variables: (node) => ({
    COTERIE_ID: node.name,
    COTERIE_DATA: node.directory,
    COTERIE_LISTEN: `tcp://${node.address("peer")}`,
    COTERIE_SEEDS: node.peers.map((peer) => `tcp://${peer.address("peer")}`).join(),
    COTERIE_FOUNDERS: node.peers.map(({ name }) => name).join(),
    COTERIE_TOKENS: token,
    ...(shards > 0 && { COTERIE_SHARDS: String(shards) }),
  }),
  probePort: "client",
});

/** Returns false if the node has refused the request as not performed. Throws for every other failure. */
async function send(agent: Agent, node: Node, method: string, path: string, body: string): Promise<boolean> {
  try {
    const [status, answer] = await new Promise<[number, string]>((resolve, reject) => {
      request(`http://${node.address("client")}/coterie/v1${path}`, { method, headers, agent })
        .on("response", (response) =>
          text(response).then((all) => resolve([response.statusCode!, all]), reject),
        )
        .on("error", reject)
        .end(body);
    });
    if (status < 300 || (status === 503 && JSON.parse(answer).error.mayHaveHappened === false))
      return status < 300;
    throw new Error(`${status} ${answer}`);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).syscall === "connect") return false;
    throw error;
  }
}

/** Each call writes its own name: as a key, or as the input of a job. */
type Call = (name: string, isJob: boolean) => Promise<unknown>;

/** Keeps its connections alive, and sends each request to the next node. It uses no idempotency keys. */
function httpCaller(nodes: readonly Node[], first: number, over: AbortSignal): Call {
  const agent = new Agent({ keepAlive: true });
  let turn = first;
  return async (name, isJob) => {
    const [method, path] = isJob ? ["POST", "/jobs/calls"] : ["PUT", `/kv/${name}`];
    while (!(await send(agent, nodes[turn++ % nodes.length], method, path, JSON.stringify(name))))
      over.throwIfAborted();
  };
}

for (const shards of [0, 3])
  test.serial(`rolling restarts fail no call, ${shards ? "with" : "without"} shards`, async (t) => {
    const cluster = await Cluster.create(server(shards) as Configuration);
    const nodes = cluster.members;
    const over = new AbortController();
    t.teardown(() => {
      over.abort();
      if (!t.passed) t.log(cluster.logs());
      return cluster.close();
    });
    await cluster.startAll();
    const url = nodes.map((node) => `http://${node.address("client")}`);
    const connect = async () => {
      const client = await openCluster({ url, token, logger });
      t.teardown(() => client.close({ timeoutMs: 1_000 }));
      return client.services(["store", "tasks"]);
    };
    const clients = await Promise.all(Array.from({ length: callers }, connect));

    const [acknowledged, failures]: string[][] = [[], []];
    const open = new Set<Promise<unknown>>();
    let longestMs = { client: 0, http: 0 };
    let isCalling = true;
    async function keepCalling(kind: "client" | "http", caller: number, call: Call): Promise<void> {
      for (let i = 0; isCalling && !over.signal.aborted; i++) {
        // The first letter spreads the keys over the shards.
        const [name, since] = [`${(i % 36).toString(36)}-${kind}-${caller}-${i}`, performance.now()];
        const ending = call(name, i % 4 === 0).then(
          () => acknowledged.push(name),
          (error) => failures.push(`${name}: ${error.message}`),
        );
        open.add(ending);
        await ending;
        open.delete(ending);
        longestMs[kind] = Math.max(longestMs[kind], Math.round(performance.now() - since));
        await sleep(restMs);
      }
    }
    const calling = clients.flatMap(({ store, tasks }, i) => [
      keepCalling("client", i, (name, isJob) => (isJob ? tasks.add("calls", name) : store.put(name, ""))),
      keepCalling("http", i, httpCaller(nodes, i, over.signal)),
    ]);
    /** Returns the longest calls since its last use, once the load has gone on for a while. */
    async function pauses(): Promise<typeof longestMs> {
      const count = acknowledged.length + 10 * callers;
      await until("the calls go on", () => acknowledged.length > count);
      await Promise.all(open);
      const found = longestMs;
      longestMs = { client: 0, http: 0 };
      return found;
    }
    function print(what: string, all: (typeof longestMs)[]): void {
      for (const kind of all.length > 0 ? (["client", "http"] as const) : []) {
        const times = all.map((one) => one[kind]);
        t.log(`longest ${kind} call ${what}: ${Math.max(...times)} ms (${times.join(", ")})`);
      }
    }
    async function inTurn(what: string, count: number, stop: (node: Node) => unknown): Promise<void> {
      const [stops, starts]: (typeof longestMs)[][] = [[], []];
      for (let i = 0; i < count; i++) {
        await stop(nodes[i % nodes.length]);
        stops.push(await pauses());
        await cluster.startAll();
        starts.push(await pauses());
      }
      print(`at ${what}`, stops);
      print(`at the start after ${what}`, starts);
    }
    await pauses();
    print("without a fault", [await pauses()]);
    await inTurn("a clean stop", restarts, async (node) => t.is(await node.stop(), 0));
    t.deepEqual(failures, []);
    await inTurn("a kill", kills, (node) => node.kill());
    isCalling = false;
    await Promise.all(calling);
    t.log(`${acknowledged.length} calls have succeeded, and ${failures.length} have failed`);

    const effects = new Map<string, number>();
    for await (const { key, version } of clients[0].store.entries({ prefix: "" })) effects.set(key, version);
    for (let after: string | undefined = ""; after !== undefined;) {
      const path = `/coterie/v1/jobs/calls?details=true&limit=100${after && `&after=${encodeURIComponent(after)}`}`;
      const page = await nodes[0].json("client", path, { headers, timeoutMs: 30_000 });
      for (const { details } of page.jobs) effects.set(details.input, (effects.get(details.input) ?? 0) + 1);
      after = page.next ?? undefined;
    }
    t.deepEqual(
      [...effects].filter(([, count]) => count > 1),
      [],
      "no call takes effect twice",
    );
    t.deepEqual(
      acknowledged.filter((name) => !effects.has(name)),
      [],
      "no call is lost",
    );
  });
