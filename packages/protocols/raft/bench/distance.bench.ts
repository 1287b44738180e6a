// Three voters of Raft, and three of etcd, behind proxies that delay their links.
// npm run bench -- distance [--only PART,PART] [--at 0,1,10,60,distant] [--against FOLDER] [--rounds N] [--quick]
// `--against` adds another installed checkout of Coterie to the same rounds. `--quick` only shows that everything runs.
import { resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { type Bench, type Contender, etcdVersion } from "@coterie/bench";
import { describeBareLink } from "./distance/bare-link.ts";
import { ids, type System, startCoterie, startEtcd } from "./distance/systems.ts";

export const peers: Readonly<Record<string, string>> = { etcd3: "1.1.2" };

/** Round trips in ms. A distant follower is 60 ms from the other two members, which are 1 ms apart. */
const allDistances = ["0", "1", "10", "60", "distant"];

interface Roles {
  readonly leader: number;
  /** The distant member, if there is one. */
  readonly follower: number;
  readonly third: number;
}

interface Part {
  readonly unit: "ms" | "MiB/s";
  readonly rounds: number;
  measure(system: System, roles: Roles, mebibytes: number): Promise<number>;
}

const call = (role: keyof Roles, kind: "read" | "write"): Part => ({
  unit: "ms",
  rounds: 5,
  measure: (system, roles) => system.latencyMs(roles[role], kind),
});

const transfer = (kind: "snapshot" | "stream"): Part => ({
  unit: "MiB/s",
  rounds: 3,
  measure: (system, { leader, follower }, mebibytes) => system.transfer!(kind, leader, follower, mebibytes),
});

/** Failover comes last, because it replaces warm processes. */
const allParts: Readonly<Record<string, Part>> = {
  "leader-read": call("leader", "read"),
  "leader-write": call("leader", "write"),
  "follower-read": call("follower", "read"),
  "follower-write": call("follower", "write"),
  stream: transfer("stream"),
  snapshot: transfer("snapshot"),
  failover: { unit: "ms", rounds: 3, measure: failOver },
};

async function failOver(system: System, { leader, third }: Roles): Promise<number> {
  // The member that the last round has restarted may still be opening its links.
  await sleep(500);
  await system.proxy.refuse(ids[leader]!);
  const began = performance.now();
  system.kill(leader);
  await system.firstWrite(third);
  const tookMs = performance.now() - began;
  await system.proxy.reopen(ids[leader]!);
  await system.restart(leader);
  return tookMs;
}

/** Finds the leader, and sets the links' delays around it. */
async function place(system: System, distance: string): Promise<Roles> {
  let leader = await system.leader();
  for (let tries = 0; leader < 0; tries++) {
    if (tries === 100) throw new Error("there is no leader");
    await sleep(100);
    leader = await system.leader();
  }
  const [follower, third] = [(leader + 1) % 3, (leader + 2) % 3];
  await system.proxy.shape({ roundTripMs: distance === "distant" ? 1 : Number(distance) });
  if (distance === "distant") await system.proxy.shape({ roundTripMs: 60 }, ids[follower]);
  return { leader, follower, third };
}

function select(option: string, given: string | undefined, all: readonly string[]): string[] {
  const chosen = given?.split(",") ?? all;
  if (chosen.some((one) => !all.includes(one))) throw new Error(`${option} takes some of ${all.join(",")}`);
  return all.filter((one) => chosen.includes(one));
}

export async function run(bench: Bench): Promise<void> {
  if (process.platform !== "linux") throw new Error("this suite needs Linux");
  const text = { type: "string" } as const;
  const { only, at, against, rounds, quick } = parseArgs({
    args: [...bench.args],
    options: { only: text, at: text, against: text, rounds: text, quick: { type: "boolean" } },
  }).values;
  const [parts, distances] = [
    select("--only", only, Object.keys(allParts)),
    select("--at", at, allDistances),
  ];
  if (rounds !== undefined && !/^[1-9]\d*$/.test(rounds))
    throw new Error("--rounds takes a positive integer");
  const mebibytes = quick ? 8 : 128;
  // A transfer uses one link, so a distant follower would repeat the row for 60 ms.
  const ofLinks = [...new Set(distances.map((distance) => (distance === "distant" ? "60" : distance)))];
  for (const distance of ofLinks) bench.note(await describeBareLink(Number(distance), mebibytes));
  const version = etcdVersion();
  bench.note(version ? `etcd ${version}` : "etcd is not installed. On Debian, install etcd-server.");
  const etcd3 = version && (await bench.peer("etcd3"));

  await using stack = new AsyncDisposableStack();
  const ours = await startCoterie(stack, resolve(import.meta.dirname, "../../../.."));
  const other = against ? await startCoterie(stack, resolve(process.env.INIT_CWD ?? "", against)) : undefined;
  const etcd = etcd3 ? await startEtcd(stack, etcd3) : undefined;
  if (!quick)
    for (const system of [ours, other, etcd]) await Promise.all(ids.map((_, n) => system?.warmUp(n)));

  for (const name of parts) {
    const part = allParts[name]!;
    const isTransfer = part.unit === "MiB/s";
    for (const distance of isTransfer ? ofLinks : distances) {
      // Links estimate their round trips, so all systems get the new distance before the first round.
      for (const system of [ours, other, etcd]) if (system) await place(system, distance);
      const turnOf =
        (system: System): Contender =>
        async () =>
          part.measure(system, await place(system, distance), mebibytes);
      await bench.compare({
        case: `${name}, ${distance === "distant" ? "one distant follower" : `${distance} ms`}`,
        unit: part.unit,
        better: isTransfer ? "higher" : "lower",
        rounds: Number(rounds ?? (quick ? 1 : part.rounds)),
        ours: turnOf(ours),
        others: other ? { against: turnOf(other) } : {},
        peers: isTransfer ? {} : { etcd: etcd && turnOf(etcd) },
      });
    }
  }
}
