// Locks a folder, prints the result, and holds the lock until the process is killed.
// "starved": has no free file descriptor for some seconds, loses its lock during that time, and then prints "alive".
import cluster from "node:cluster";
import { closeSync, openSync } from "node:fs";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { parentPort } from "node:worker_threads";
import { lockFolder } from "../../src/disk/folder-lock.ts";
import { lockSocketNames } from "../../src/disk/socket-lock.ts";

const [directory = "", mode] = process.argv.slice(2);

async function attempt(): Promise<string> {
  try {
    await (mode === "without file lock" ? lockSocketNames(directory, directory) : lockFolder(directory));
    return "held";
  } catch (error) {
    return (error as { code?: string }).code ?? String(error);
  }
}

async function starve(): Promise<void> {
  const files: number[] = [];
  const lock = openSync(join(directory, "host/lock"), "r");
  try {
    for (;;) files.push(openSync("/dev/null", "r"));
  } catch {
    // Closing the file anywhere in the process releases its POSIX lock. The descriptor is reused at once.
    closeSync(lock);
    files.push(openSync("/dev/null", "r"));
  }
  await setTimeout(2_500);
  for (const file of files) closeSync(file);
  await setTimeout(1_500);
  console.log("alive");
}

if (mode === "cluster" && cluster.isPrimary) {
  const workers = [cluster.fork(), cluster.fork()];
  const said = workers.map((worker) => new Promise((resolve) => worker.once("message", resolve)));
  const texts = await Promise.all(said);
  const ended = workers.map((worker) => new Promise((resolve) => worker.once("exit", resolve)));
  for (const worker of workers) worker.process.kill("SIGKILL");
  await Promise.all(ended);
  console.log(texts.sort().join(" "));
} else {
  const said = await attempt();
  if (mode === "cluster") process.send?.(said);
  else if (parentPort) parentPort.postMessage(said);
  else console.log(said);
  if (said === "held" || mode === "cluster") setInterval(() => {}, 1_000);
  if (mode === "starved") await starve();
}
