// Runs three server processes. Every few seconds one of them is killed, suspended or disconnected, while npm etcd3 clients read and
// append to lists in transactions. In the end the recorded history must be strictly serializable, and watches at each server must
// have sent every change once, in order.
//
//   npm run nx -- chaos @coterie/etcd --seconds 600 --clients 8 --seed 1
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { checkTransactions } from "@coterie/checker";
import { seededRandom } from "@coterie/host";
import { Clients, connect, follow } from "./clients.ts";
import { Servers } from "./servers.ts";

const { values } = parseArgs({
  options: {
    seconds: { type: "string", default: "60" },
    clients: { type: "string", default: "6" },
    seed: { type: "string", default: "1" },
  },
});
const say = (text: string): void =>
  console.log(`${(performance.now() / 1_000).toFixed(1).padStart(7)} s  ${text}`);

const directory = await mkdtemp(join(tmpdir(), "coterie-etcd-chaos-"));
const random = seededRandom(values.seed);
const servers = await Servers.start(directory, 3);
const clients = servers.ports.map(connect);

async function whenReady(): Promise<void> {
  for (;;)
    try {
      await Promise.all(clients.map((etcd) => etcd.get("ready").exec()));
      return;
    } catch {
      await sleep(200);
    }
}
await whenReady();
say(`three servers are up at ${servers.ports.join(", ")}`);

const watches = await Promise.all(clients.map(follow));
const load = new Clients(random.fork("clients"));
const running = Array.from({ length: Number(values.clients) }, (_, i) =>
  load.run(`c${i}`, clients[i % clients.length]!),
);

const faults = ["kill", "halt", "cut"] as const;
const end = performance.now() + Number(values.seconds) * 1_000;
while (performance.now() < end) {
  await sleep(random.between(1_000, 5_000));
  const fault = faults[random.between(0, faults.length - 1)]!;
  const server = random.between(0, servers.ports.length - 1);
  const forMs = random.between(500, 5_000);
  say(`${fault} n${server} for ${forMs} ms; answered: ${load.counts.ok}, unknown: ${load.counts.unknown}`);
  await servers[fault](server, forMs);
}
load.isOver = true;
await Promise.all(running);
await whenReady();

const history = load.history();
const { strongest, anomalies, judged } = checkTransactions(history, { model: "list-append" });
say(`${judged.story}: ${strongest}`);
for (const { story } of anomalies) say(story);

const whole = await follow(clients[0]!);
const { header } = await clients[0]!.get("ready").exec();
const isAll = (told: readonly string[]): boolean =>
  told.length > 0 && told.length === whole.told.length && whole.told.every((line, i) => line === told[i]);
let isWatched = false;
for (let tries = 0; tries < 100 && !isWatched; tries++) {
  await sleep(200);
  isWatched = watches.every(({ told }) => isAll(told));
}
say(
  `${whole.told.length} changes up to revision ${header.revision}; watches got ${watches.map(({ told }) => told.length).join(", ")}: ${isWatched ? "all, in order" : "not all, or not in order"}`,
);

await servers[Symbol.asyncDispose]();
const isGood = strongest === "strict-serializable" && judged.answers > 0 && !judged.gaps && isWatched;
if (isGood) await rm(directory, { recursive: true, force: true });
else {
  const kept = { history, whole: whole.told, watches: watches.map(({ told }) => told) };
  await writeFile(join(directory, "seen.json"), JSON.stringify(kept));
  say(`what was seen is kept in ${directory}`);
}
process.exit(isGood ? 0 : 1);
