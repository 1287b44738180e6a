// Another node takes over while the uploader completes a full copy.
import test from "ava";
import { RefusedError } from "../../../src/backup/buckets/bucket.ts";
import { backupTo, problemsOf, put, TestBucket } from "../../support/backups.ts";
import { founders, Nodes, sleep, together } from "../../support/nodes.ts";

/** Returns once the uploader has stored the parts of its second copy, and its next request that begins with `late` is under way. */
async function copying(late) {
  const bucket = new TestBucket();
  const nodes = new Nodes("former uploader", founders);
  const views = Object.fromEntries(founders.map((id) => [id, bucket.view()]));
  for (const id of founders)
    await nodes.start(id, { ...together, ...backupTo(views[id], { retentionMs: 12_000 }) });
  await nodes.up(...founders);
  await put(nodes, "first");
  await nodes.world.runFor(2_000);
  const former = nodes.world.node("a").status().groups.cluster.leader;
  const next = founders.find((id) => id !== former);
  const arrival = Promise.withResolvers();
  let [hasParts, isLate] = [false, false];
  // Segments pass the copy.
  views[former].after = async (step) => {
    if (!step.startsWith("create parts")) return;
    await sleep(nodes.world.node(former), 1_700);
    hasParts = true;
  };
  views[former].before = (step) => {
    if (isLate || !hasParts || !step.startsWith(late)) return undefined;
    isLate = true;
    return arrival.promise;
  };
  for (let i = 0; !isLate; i++) {
    await put(nodes, String(i));
    await nodes.world.until(() => isLate, 1_000);
  }
  const arrive = async () => {
    arrival.resolve();
    await new Promise(setImmediate);
    await nodes.world.runFor(1_200);
    return problemsOf(bucket);
  };
  return { bucket, nodes, views, former, next, arrive };
}

const lead = (nodes, to) => nodes.ask(to, (cluster) => cluster.transferLeadership({ group: "cluster", to }));

test("former uploader: a full copy has its parts if its description arrives after a takeover", async (t) => {
  const { bucket, nodes, next, arrive } = await copying("create bases");
  await lead(nodes, next);
  await nodes.world.runFor(3_000);
  t.deepEqual(await arrive(), []);
  t.true(bucket.names("bases/").length > 1);
});

test("former uploader: a successor that cannot append leaves its parts alone", async (t) => {
  const { nodes, views, former, arrive } = await copying("create log");
  for (const id of founders.filter((id) => id !== former))
    views[id].before = (step) => {
      if (step.startsWith("create log")) throw new RefusedError("QuotaExceeded");
    };
  nodes.world.pause(former);
  await nodes.world.runFor(5_000);
  nodes.world.resume(former);
  t.deepEqual(await arrive(), []);
});

test("former uploader: gives up its copy if it leads again before it has noticed its successor", async (t) => {
  const { nodes, former, next, arrive } = await copying("create log");
  // Its timers are late, apart from the short ones.
  const { clock } = nodes.world.node(former).host;
  const [wake, until] = [clock.wake.bind(clock), clock.now() + 2_200];
  clock.wake = (at, act) => wake(at > clock.now() + 200 ? Math.max(at, until) : at, act);
  await nodes.world.runFor(600);
  await lead(nodes, next);
  await nodes.world.runFor(1_500);
  await lead(nodes, former);
  await nodes.world.runFor(200);
  t.deepEqual(await arrive(), []);
});
