import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { type Bench, buildGoPeer } from "@coterie/bench";
import { lastRelease, membersOf, thisCheckout } from "../test/support/checkouts.ts";
import { type Cost, IdleCluster, whyNoNamespace } from "./idle-cluster.ts";

interface Case {
  readonly size: number;
  readonly hasMap: boolean;
}

/** The gossip about the joins ends, and the links that only the joins needed close. */
const settleMs = 90_000;
/** Eight syncs, so that each member syncs once with a member that is not its neighbor. */
const measureMs = 240_000;
const rows = [
  ["sends", "bytes/s", "bytes"],
  ["opens", "connections/s", "connections"],
  ["holds", "sockets", "sockets"],
  // On a busy machine, members probe less than once a second, and so send fewer bytes.
  ["starts", "probes/s", "probes"],
] as const;

/**
 * The traffic of idle members with default settings and a secret, on real sockets, beside hashicorp/memberlist and the checkout
 * that `LAST_RELEASE` names. The bytes are those of all IP packets, with their headers. All clusters run at the same time.
 * Arguments such as `100` and `40+map` replace the cases. With `+map`, each member has a replicated map with all live members.
 */
export async function idle(bench: Bench): Promise<void> {
  const reason = whyNoNamespace();
  if (reason !== undefined)
    return bench.note(
      `idle is skipped. It needs Linux, iproute2 and the right to create network namespaces: ${reason}`,
    );
  const isShort = bench.args.includes("short");
  const named = bench.args.filter((arg) => /^\d+(\+map)?$/.test(arg));
  const usual = isShort ? ["10"] : ["10", "40", "100", "40+map"];
  const cases = (named.length > 0 ? named : usual).map(
    (arg): Case => ({ size: Number.parseInt(arg, 10), hasMap: arg.endsWith("+map") }),
  );
  const folder = join(import.meta.dirname, "memberlist");
  const memberlist = await buildGoPeer(bench, folder, ["golang-github-hashicorp-memberlist-dev"]);

  await using stack = new AsyncDisposableStack();
  const runs = cases.flatMap((one) =>
    Object.entries({
      ours: membersOf(thisCheckout),
      ...(lastRelease && { "last release": membersOf(lastRelease) }),
      ...(memberlist && !one.hasMap && { memberlist: [memberlist] }),
    }).map(([name, command]) => ({ one, name, cluster: stack.use(new IdleCluster(command, one.size)) })),
  );
  await Promise.all(runs.map(({ one, cluster }) => cluster.start(one.hasMap)));
  await sleep(isShort ? 10_000 : settleMs);
  const costs = await Promise.all(
    runs.map(async ({ one, name, cluster }): Promise<Cost> => {
      const cost = await cluster.measure(isShort ? 30_000 : measureMs);
      const { suspicions, failures } = cost;
      if (suspicions + failures > 0)
        bench.note(
          `${titleOf(one)} (${name}) had ${suspicions} suspicions and ${failures} failures. The machine may be too busy.`,
        );
      return cost;
    }),
  );

  for (const one of cases)
    for (const [verb, unit, field] of rows) {
      const of = (name: string): number[] =>
        costs.filter((_, i) => runs[i]!.one === one && runs[i]!.name === name).map((cost) => cost[field]);
      bench.reportRounds({
        case: `${titleOf(one)}: a member ${verb}`,
        unit,
        better: "lower",
        ours: of("ours"),
        // memberlist probes over UDP, so only its bytes are comparable.
        peers: field === "bytes" && !one.hasMap ? { memberlist: of("memberlist") } : {},
        others: lastRelease ? { "last release": of("last release") } : {},
      });
    }
}

function titleOf({ size, hasMap }: Case): string {
  return `${size} idle members${hasMap ? " with a map" : ""}`;
}
