import { rm } from "node:fs/promises";
import { join } from "node:path";
import { FolderInUseError } from "@coterie/host";
import { awaitsUpgrade, formatFloor } from "@coterie/host/internal";
import { StoreClient } from "@coterie/server/internal";
import { temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { recover } from "../../src/commands/recover.ts";
import { layOut } from "../../src/lab/supervisor/layout.ts";
import { startNode } from "../../src/node/node.ts";
import { consensus } from "../support/consensus.ts";
import { quiet } from "../support/nodes.ts";

test.serial(
  "when two of three nodes are permanently lost, recover lets the third serve alone [slow]",
  async (t) => {
    const directory = temporaryFolder(t);
    const nodes = await layOut({ nodes: 3, cluster: "test", directory, port: 0, consensus, groups: 2 });
    const survivor = nodes[2]!;
    const client = new StoreClient([`http://${survivor.http.host}:${survivor.http.port}`], {
      repeatWrites: true,
    });
    const lock = `http://${survivor.http.host}:${survivor.http.port}/locks/job?timeoutMs=60000`;
    const lockAndRelease = async (): Promise<number> => {
      const { holding } = await (await fetch(lock, { method: "PUT" })).json();
      return (await fetch(`${lock}&holding=${holding}`, { method: "DELETE" })).status;
    };
    const said: string[] = [];
    const options = { directory: survivor.directory, id: survivor.id, acceptLoss: false };
    const say = (text: string): void => void said.push(text);
    {
      await using running = new AsyncDisposableStack();
      for (const settings of nodes) running.use(await startNode(settings, quiet));
      await client.put("kept", "yes");
      t.is(await lockAndRelease(), 204);
      t.truthy(await client.get("kept", "linearizable"));
      await t.throwsAsync(recover(options, say), { instanceOf: FolderInUseError });
      t.deepEqual(said, []);
    }

    // The folder now looks like one of 1.x.
    await rm(join(survivor.directory, `host/format-${formatFloor.format}-needs-${formatFloor.release}`));
    const mistyped = { ...options, id: "n33", acceptLoss: true };
    await t.throwsAsync(recover(mistyped, say), { message: /n33 is no/ });
    said.length = 0;
    await recover(options, say);
    t.regex(said.join("\n"), /n1, n2, n3/, "nothing has changed");
    t.regex(said.join("\n"), /DANGER[\s\S]*n1, n2, n3[\s\S]*Nothing was changed/);
    t.true(await awaitsUpgrade(survivor.directory));
    said.length = 0;
    await recover({ ...options, acceptLoss: true }, say);
    t.false(await awaitsUpgrade(survivor.directory));
    t.regex(said.join("\n"), /DANGER[\s\S]*Done\. Start n3/);

    await using _node = await startNode(survivor, quiet);
    t.is(Buffer.from((await client.get("kept", "linearizable"))!.value).toString(), "yes");
    await client.put("new", "too");
    t.is(await lockAndRelease(), 204, "it serves locks, too");

    // The lost nodes must not start again. If they do, the survivor refuses them: as two of three they could discard its new writes.
    await using lost = new AsyncDisposableStack();
    for (const settings of nodes.slice(0, 2)) lost.use(await startNode(settings, quiet));
    const theirs = new StoreClient(
      nodes.slice(0, 2).map(({ http }) => `http://${http.host}:${http.port}`),
      { timeoutMs: 60_000 },
    );
    t.is(await theirs.get("new", "linearizable"), undefined);
    t.is(Buffer.from((await client.get("new", "linearizable"))!.value).toString(), "too");
  },
);
