import { fork } from "node:child_process";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { eventually } from "@coterie/test-support";
import test from "ava";
import { ProcessCluster } from "../support/cluster.ts";

/**
 * Real processes over ZeroMQ. The short form is part of `.ci/run`. It does not depend on the speed of the machine. The long form
 * (`npm run processes`) needs an idle machine: it stops a member for ten seconds and also checks that no healthy member is ever
 * reported as failed.
 */
const long = process.env.COTERIE_MEMBERS !== undefined;
const count = Number(process.env.COTERIE_MEMBERS ?? 5);

// Windows cannot suspend a process.
test.skipIf(process.platform === "win32")(
  "a killed member fails, a stopped one recovers, and a one-way cut causes no failure [slow]",
  async (t) => {
    t.timeout(900_000);
    await using cluster = await ProcessCluster.start(count);
    const { members } = cluster;

    // Killed: every other member reports it as failed.
    cluster.member("m2").signal("SIGKILL");
    const left = cluster.without("m2");
    t.true(await eventually(() => left.every(({ states }) => states.m2 === "failed")), "m2 is failed to all");

    // Stopped: it is alive at all members again after it resumes.
    cluster.member("m3").signal("SIGSTOP");
    const burners = long ? [burn(), burn()] : [];
    if (long) await sleep(10_000);
    t.true(await eventually(() => left.some(({ states }) => states.m3 !== "alive")), "m3 was noticed");
    cluster.member("m3").signal("SIGCONT");
    t.true(await eventually(() => cluster.agree(left)), "m3 is alive to all again");
    for (const burner of burners) burner.kill();

    // Cut in one direction: other members can still reach it.
    const first = cluster.member("m1");
    const { asked } = first;
    first.tell({ cut: "m4" });
    t.true(await eventually(() => first.asked > asked), "m1 starts indirect probes");
    if (long) await sleep(10_000);
    t.true(await eventually(() => cluster.agree(left)), "all members stay alive during the cut");
    first.tell({ mend: true });

    // Left: it is not reported as failed.
    cluster.member("m5").tell({ leave: true });
    t.true(await eventually(() => cluster.without("m2", "m5").every(({ states }) => states.m5 === "left")));

    if (!long) return;
    const wrong = members.flatMap(({ id, failed }) => failed.map((about) => ({ id, about })));
    t.deepEqual(
      wrong.filter(({ id, about }) => id !== "m3" && about !== "m2" && about !== "m3"),
      [],
    );
  },
);

/** Keeps a CPU core busy. */
function burn(): { kill(): void } {
  const child = fork(fileURLToPath(new URL("../programs/burner.ts", import.meta.url)));
  return { kill: () => void child.kill("SIGKILL") };
}
