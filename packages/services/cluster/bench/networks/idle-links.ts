import { readdirSync, readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { newSecret, Processes, reply } from "../deployed/processes.ts";

const batch = 50;

/** What a process writes and keeps open, 20 s after its transport has talked to so many peers. TCP's headers do not count. */
export async function idleLinks(count: number): Promise<Record<string, number>> {
  await using processes = new Processes();
  const variables = { COTERIE_SECRET: newSecret() };
  const start = () => processes.start(new URL("./transports.ts", import.meta.url), [], variables);
  const [hub, peers] = [start(), start()];
  for (let left = count; left > 0; left -= batch) {
    peers.send(Math.min(left, batch));
    hub.send(await reply<string[]>(peers));
    await reply(hub);
  }
  await sleep(20_000);
  const written = (): number =>
    Number(/wchar: (\d+)/.exec(readFileSync(`/proc/${hub.pid}/io`, "latin1"))![1]);
  const before = written();
  await sleep(10_000);
  return { "KB/s": (written() - before) / 10_000, descriptors: readdirSync(`/proc/${hub.pid}/fd`).length };
}
