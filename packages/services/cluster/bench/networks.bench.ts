// Three nodes with default settings and a secret, and three of etcd, behind a proxy that delays and narrows their links.
// npm run bench -- networks [--only import-2,import-10,import-100,large,burst,client-burst,leader,idle] [--without-etcd]
import { join } from "node:path";
import { parseArgs } from "node:util";
import { type Bench, etcdVersion, LinkProxy } from "@coterie/bench";
import { build } from "./deployed/checkout.ts";
import { idleLinks } from "./networks/idle-links.ts";
import { etcdStarter, type Start, startCoterie } from "./networks/systems.ts";
import { burst, clientBurst, importAt, largeWrite, slowLeader, type Trial } from "./networks/trials.ts";

export const peers: Readonly<Record<string, string>> = { etcd3: "1.1.2" };

const trials: Readonly<Record<string, readonly [title: string, trial: Trial]>> = {
  "import-2": ["import at 2 Mbit/s", importAt(2)],
  "import-10": ["import at 10 Mbit/s", importAt(10)],
  "import-100": ["import at 100 Mbit/s", importAt(100)],
  large: ["one write of 900 KB at 2 Mbit/s", largeWrite],
  burst: ["five times the capacity, with retries", burst],
  "client-burst": ["burst through a follower's client", clientBurst],
  leader: ["leader behind links of 800 ms", slowLeader],
};

export async function run(bench: Bench): Promise<void> {
  if (process.platform !== "linux") throw new Error("this suite needs Linux");
  const { values } = parseArgs({
    args: [...bench.args],
    options: { only: { type: "string" }, "without-etcd": { type: "boolean" } },
  });
  const all = [...Object.keys(trials), "idle"];
  const parts = values.only?.split(",") ?? all;
  if (parts.some((part) => !all.includes(part))) throw new Error(`--only takes some of ${all.join(",")}`);
  build(join(import.meta.dirname, "../../../.."));
  const startEtcd = values["without-etcd"] ? undefined : await findEtcd(bench);
  for (const [part, [title, trial]] of Object.entries(trials)) {
    if (!parts.includes(part)) continue;
    const ours = await measure(startCoterie, trial);
    const etcd =
      startEtcd &&
      (await measure(startEtcd, trial).catch((error) => void bench.note(`etcd failed: ${error}`)));
    report(bench, title, ours, etcd);
  }
  if (parts.includes("idle")) report(bench, "idle after 1,000 peers", await idleLinks(1_000));
}

async function findEtcd(bench: Bench): Promise<Start | undefined> {
  const version = etcdVersion();
  bench.note(version ? `etcd ${version}` : "etcd is not installed. On Debian, install etcd-server.");
  const etcd3 = version && (await bench.peer("etcd3"));
  return etcd3 ? etcdStarter(etcd3) : undefined;
}

async function measure(start: Start, trial: Trial): Promise<Record<string, number>> {
  await using stack = new AsyncDisposableStack();
  const proxy = stack.use(new LinkProxy());
  return await trial(await start(proxy, stack), proxy);
}

function report(
  bench: Bench,
  title: string,
  figures: Record<string, number>,
  etcd?: Record<string, number>,
): void {
  for (const [unit, ours] of Object.entries(figures))
    bench.report({
      case: title,
      unit,
      better: unit.startsWith("%") ? "higher" : "lower",
      ours,
      peers: etcd ? { etcd: etcd[unit] } : {},
    });
}
