import { StoreClient } from "@coterie/server/internal";
import { temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { Lab } from "../../src/lab/lab.ts";
import { joinedBefore } from "../../src/lab/supervisor/joined.ts";
import { Supervisor } from "../../src/lab/supervisor/supervisor.ts";

test("an added node starts again in the next run, until it is removed", async (t) => {
  t.timeout(120_000);
  const directory = temporaryFolder(t);
  const layout = { nodes: 1, cluster: "test", directory, port: 0, locks: false };
  await using supervisor = await Supervisor.create(layout);
  await supervisor.start();
  await using lab = new Lab("test", supervisor, directory);
  const members = async () =>
    (await new StoreClient([supervisor.member("n1").url]).members()).map(({ id, role }) => `${id} ${role}`);
  const again = async () => {
    const { members: first } = await Supervisor.create(layout);
    return (await joinedBefore(first.map(({ settings }) => settings))).map(({ id }) => id);
  };

  await lab.add();
  t.is((await members()).length, 2);
  t.deepEqual(await again(), ["n2"]);
  await lab.remove(supervisor.member("n2"));
  t.is((await members()).length, 1);
  t.deepEqual([await again(), supervisor.members.length], [[], 1]);
});
