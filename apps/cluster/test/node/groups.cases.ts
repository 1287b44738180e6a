import { StoreClient } from "@coterie/server/internal";
import { temporaryFolder, until } from "@coterie/test-support";
import test from "ava";
import { labExtension } from "../../src/lab/node/extension.ts";
import { layOut } from "../../src/lab/supervisor/layout.ts";
import type { GroupView, OwnView } from "../../src/lab/view/view.ts";
import { startNode } from "../../src/node/node.ts";
import { consensus } from "../support/consensus.ts";
import { quiet } from "../support/nodes.ts";

const keyCount = 24;
const keyOf = (i: number): string => `key/${String(i).padStart(2, "0")}`;

test.serial("keys are distributed to new groups without a visible change for clients [slow]", async (t) => {
  t.timeout(300_000);
  const directory = temporaryFolder(t);
  const [settings] = await layOut({ nodes: 1, cluster: "test", directory, port: 0, consensus });
  const url = `http://${settings!.http.host}:${settings!.http.port}`;
  const client = new StoreClient([url], { timeoutMs: 60_000 });
  const revisions = new Map<string, number>();
  {
    await using _alone = await startNode(settings!, quiet);
    for (let i = 0; i < keyCount; i++)
      revisions.set(keyOf(i), await client.put(keyOf(i), Buffer.alloc(300_000, i)));
  }

  const reports = labExtension({ documents: false, page: true, bank: false });
  const node = await startNode({ ...settings!, groups: 3 }, quiet, reports);
  const groups = async (): Promise<readonly GroupView[]> =>
    ((await (await fetch(`${url}/report`)).json()) as OwnView).report.groups;
  await client.get(keyOf(0));
  await until(async () => (await groups()).every(({ keys, leaving }) => keys > 0 && leaving === undefined));
  for (const [key, revision] of revisions) {
    const found = await client.get(key);
    t.deepEqual([found?.revision, found?.value.length], [revision, 300_000], key);
  }
  const { keys } = (await (await fetch(`${url}/keys`)).json()) as { keys: { key: string }[] };
  t.deepEqual(
    keys.map(({ key }) => key),
    [...revisions.keys()],
  );

  // A transaction with keys of several groups.
  const ends = {
    [keyOf(0)]: revisions.get(keyOf(0)),
    [keyOf(keyCount - 1)]: revisions.get(keyOf(keyCount - 1)),
  };
  const txn = async (): Promise<Response> =>
    fetch(`${url}/txn?timeoutMs=60000`, {
      method: "POST",
      body: JSON.stringify({ if: ends, put: { [keyOf(0)]: "a", [keyOf(keyCount - 1)]: "b" } }),
    });
  const { revisions: changed } = (await (await txn()).json()) as { revisions: Record<string, number> };
  for (const revision of Object.values(changed)) t.true(revision > Math.max(...revisions.values()));
  t.is((await txn()).status, 412);
  await node[Symbol.asyncDispose]();

  // Without the flag, the node still opens all groups.
  await using _again = await startNode(settings!, quiet);
  for (const key of revisions.keys()) t.truthy(await client.get(key), key);
});
