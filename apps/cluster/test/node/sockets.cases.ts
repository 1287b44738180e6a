import { once } from "node:events";
import { StoreClient } from "@coterie/server/internal";
import { temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { labExtension } from "../../src/lab/node/extension.ts";
import { joinNext } from "../../src/lab/supervisor/joined.ts";
import { layOut } from "../../src/lab/supervisor/layout.ts";
import { startNode } from "../../src/node/node.ts";
import { consensus } from "../support/consensus.ts";
import { quiet, urlOf } from "../support/nodes.ts";

const start = (settings) =>
  startNode(settings, quiet, labExtension({ documents: false, page: true, bank: false }));
const socketsOf = async (node) => (await (await fetch(`${urlOf(node)}/report`)).json()).report.sockets;
const clientOf = (node) => new StoreClient([urlOf(node)], { timeoutMs: 60_000 });
const layOutIn = async (t, options) =>
  layOut({
    cluster: "test",
    directory: temporaryFolder(t),
    port: 0,
    consensus,
    locks: false,
    ...options,
  });

test.serial(
  "a mixed cluster has both kinds of sockets, and replicates writes between them [slow]",
  async (t) => {
    t.timeout(120_000);
    // With two nodes, every write needs both kinds.
    const nodes = await layOutIn(t, { nodes: 2, sockets: "mixed" });
    await using _first = await start(nodes[0]);
    await using _second = await start(nodes[1]);
    t.deepEqual(await Promise.all(nodes.map(socketsOf)), ["libzmq", "net"]);
    for (const [writer, reader] of [nodes, nodes.toReversed()]) {
      await clientOf(writer).put("writer", Buffer.from(writer.id));
      t.is(Buffer.from((await clientOf(reader).get("writer")).value).toString(), writer.id);
    }
    t.like(await joinNext(nodes.toReversed()), { id: "n3", sockets: "libzmq" });
  },
);

test.serial("a node uses libzmq by default, and net with a warning where the addon cannot run", async (t) => {
  t.timeout(120_000);
  const [node] = await layOutIn(t, { nodes: 1 });
  {
    await using _running = await start(node);
    t.is(await socketsOf(node), "libzmq");
  }

  // The transport does not load the addon under Bun.
  process.versions.bun = "1.0.0";
  t.teardown(() => delete process.versions.bun);
  await t.throwsAsync(start({ ...node, sockets: "libzmq" }), {
    code: "SETTINGS",
    message: /use --sockets net/,
  });
  const warned = once(process, "warning");
  await using _again = await start(node);
  t.is(await socketsOf(node), "net");
  t.regex((await warned)[0].message, /net sockets instead of libzmq/);
});
