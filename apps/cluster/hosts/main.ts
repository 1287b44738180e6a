// Runs the five nodes of deploy/compose.yaml, with encrypted links, in five network namespaces of this machine, each with its
// own host name and address. Packets are dropped, links are cut and nodes killed, while clients write and read. At the end, the
// clients' history must be linearizable.
//
//   npm run nx -- hosts @coterie/demo --seconds 120
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { createWriteStream } from "node:fs";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { seededRandom } from "@coterie/host";
import { table } from "@coterie/server/internal";
import { Command } from "commander";
import { parse } from "yaml";
import { say } from "../chaos/run.ts";
import { programArguments } from "../src/paths.ts";
import { missing, Network } from "./network.ts";

interface Service {
  readonly command: readonly string[];
  readonly environment?: Readonly<Record<string, string>>;
}

const { seconds } = new Command("hosts")
  .option("--seconds <count>", "how long", Number, 120)
  .parse()
  .opts<{ seconds: number }>();
const why = await missing();
if (why !== undefined) {
  console.log(`hosts: cannot run here: ${why}`);
  process.exit();
}

const faultMs = 4_000;
const pauseMs = 3_000;
const percentLost = 10;

const directory = await mkdtemp(join(tmpdir(), "coterie-hosts-"));
const manifest = await readFile(join(import.meta.dirname, "../deploy/compose.yaml"), "utf8");
const { keys, ...nodes } = parse(manifest, { merge: true }).services as Readonly<Record<string, Service>>;
const names = Object.keys(nodes);
const folders: Readonly<Record<string, string>> = { "/keys": join(directory, "keys") };
const failures: string[] = [];

await using network = await Network.create(names);
const onHost = (
  host: string,
  command: readonly string[],
  environment: NodeJS.ProcessEnv = {},
): ChildProcess =>
  spawn("ip", ["netns", "exec", network.space(host), process.execPath, ...command], {
    env: { ...process.env, ...environment },
    stdio: ["pipe", "pipe", "inherit"],
  });

/** Starts a node like Docker Compose, with a folder for each volume. */
function start(name: string): ChildProcess {
  const { command, environment } = nodes[name]!;
  const own = { ...folders, "/data": join(directory, name) };
  const mounted = Object.entries(environment!).map(([key, value]) => [
    key,
    own[value as keyof typeof own] ?? value,
  ]);
  const child = onHost(name, [...programArguments, ...command], Object.fromEntries(mounted));
  child.stdout!.pipe(createWriteStream(join(directory, `${name}.log`), { flags: "a" }));
  child.once("exit", (code) => code !== null && code !== 0 && failures.push(`${name} ended with ${code}`));
  return child;
}

const made = onHost("switch", [...programArguments, ...keys!.command.map((word) => folders[word] ?? word)]);
await once(made.stdout!.resume(), "end");
const running = new Map(names.map((name) => [name, start(name)]));
const urls = names.map((name) => `http://${network.addressOf(name)}:7101`);
const source = ["--conditions=@coterie/source", join(import.meta.dirname, "clients.ts")];
const clients = onHost("switch", [...source, directory, ...urls]);
const answer = text(clients.stdout!);

for (const signal of ["SIGINT", "SIGTERM"] as const)
  process.once(signal, async () => {
    for (const child of [clients, ...running.values()]) child.kill("SIGKILL");
    await network[Symbol.asyncDispose]();
    process.exit(130);
  });

const random = seededRandom(1);
const faults: readonly ((name: string) => Promise<string>)[] = [
  async (name) => {
    await network.cut(name, names);
    return `${name} receives nothing`;
  },
  async (name) => {
    for (const other of names) if (other !== name) await network.cut(other, [name]);
    return `messages from ${name} are dropped`;
  },
  async () => {
    for (const name of names) await network.lose(name, percentLost);
    return `every node loses ${percentLost} % of its packets`;
  },
  async (name) => {
    const child = running.get(name)!;
    child.kill("SIGKILL");
    await once(child, "exit");
    return `${name} is killed`;
  },
];
await sleep(pauseMs);
for (let i = 0; performance.now() < seconds * 1_000; i++) {
  const name = names[random.between(0, names.length - 1)]!;
  say(await faults[i % faults.length]!(name));
  await sleep(faultMs);
  for (const healed of names) await network.heal(healed);
  if (running.get(name)!.exitCode !== null || running.get(name)!.signalCode !== null)
    running.set(name, start(name));
  await sleep(pauseMs);
}
clients.stdin!.end();
const { verdict, ok, failed, unknown } = JSON.parse(await answer);
console.log(
  table(
    ["answered", "reads without answer", "writes of unknown outcome", "verdict"],
    [[ok, failed, unknown, verdict]],
  ),
);
const ended = [...running.values()].map((child) => once(child, "exit"));
for (const child of running.values()) child.kill();
await Promise.all(ended);
for (const failure of failures) console.log(failure);
const good = verdict === "linearizable" && failures.length === 0 && ok > 0;
if (good) await rm(directory, { recursive: true, force: true });
else console.log(`folders, logs and the history are kept in ${directory}`);
process.exitCode = good ? 0 : 1;
