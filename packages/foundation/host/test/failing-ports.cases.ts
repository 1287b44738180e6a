import { deepEqual, ok } from "node:assert/strict";
import { NodeHealth } from "@coterie/node-kit";
import { memoryDisk } from "@coterie/storage";
import { ManualClock } from "@coterie/test-support";
import { failEveryCall } from "@coterie/test-support/failing-ports";
import test from "ava";
import { newIdentity } from "../src/cluster-identity.ts";
import { claim } from "../src/folder.ts";
import { withReserve } from "../src/reserve.ts";

test("a folder is claimed, updated and scrubbed again after any failed call of its disk", async (t) => {
  const problems = await failEveryCall(async (ports) => {
    const [disk, clock] = [memoryDisk(), new ManualClock()];
    await disk.createFolder("host");
    ports.watch("disk", disk);
    const claimant = { cluster: "c", id: "a", drawn: "first" };
    const start = () => withReserve(disk, () => claim(disk, "data", claimant, () => {}));
    let folder = await start().catch(start);
    using health = new NodeHealth({ clock, warn() {} });
    health.scrub(async function* () {
      yield await folder.verify();
    });
    ports.started();
    // After a failed write, the file refuses all others until the next start.
    await folder.learn(newIdentity("a", "second")).catch(async () => {
      folder = await start();
    });
    await clock.pass(40_000);
    ports.recovered();
    await folder.learn(newIdentity("a", "third"));
    await clock.pass(40_000);
    const { epoch, lineage } = await start();
    ok(epoch > folder.epoch);
    deepEqual([lineage.founders, health.problems], [newIdentity("a", "third").founders, []]);
  });
  t.deepEqual(problems, []);
});
