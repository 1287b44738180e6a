import { StoreClient } from "@coterie/server/internal";
import { temporaryFolder } from "@coterie/test-support";
import test, { type ExecutionContext } from "ava";
import { pino } from "pino";
import { add } from "../../../../packages/servers/server/src/commands/nodes/members.ts";
import { layOut } from "../../src/lab/supervisor/layout.ts";
import { startNode } from "../../src/node/node.ts";
import type { NodeSettings } from "../../src/node/settings.ts";
import { quiet, urlOf } from "../support/nodes.ts";

async function nodesOf(t: ExecutionContext, nodes: number): Promise<NodeSettings[]> {
  const directory = temporaryFolder(t);
  return layOut({ nodes, cluster: "test", directory, port: 0 });
}

for (const [kept, other] of [
  ["raft", "paxos"],
  ["paxos", "raft"],
] as const)
  test.serial(`data written by ${kept} is not opened with ${other}, and not changed [slow]`, async (t) => {
    const [node] = await nodesOf(t, 1);
    const client = new StoreClient([urlOf(node!)], { timeoutMs: 60_000 });
    {
      await using _running = await startNode({ ...node!, consensus: kept }, quiet);
      await client.put("key", "value");
    }
    for (const _ of [1, 2])
      await t.throwsAsync(startNode({ ...node!, consensus: other }, quiet), {
        code: "OTHER_CONSENSUS",
        message: new RegExp(`start with --consensus ${kept}`),
      });
    await using _running = await startNode({ ...node!, consensus: kept }, quiet);
    t.is(Buffer.from((await client.get("key"))!.value).toString(), "value");
  });

test.serial("a node with another protocol is reported, and cannot become a member [slow]", async (t) => {
  const all = await nodesOf(t, 4);
  const voters = all.slice(0, 3).map(({ id }) => id);
  const [first, second, wrong, joining] = all.map((node, i) => ({
    ...node,
    voters: i < 3 ? voters : [],
    consensus: i < 2 ? ("paxos" as const) : ("raft" as const),
  }));
  // The third founder never answers.
  process.env.COTERIE_BEGIN_WITH_MAJORITY = "true";
  t.teardown(() => delete process.env.COTERIE_BEGIN_WITH_MAJORITY);
  const said: string[] = [];
  const log = pino({ level: "error" }, { write: (line: string) => said.push(line) });
  await using running = new AsyncDisposableStack();
  for (const node of [first!, second!, wrong!, joining!]) running.use(await startNode(node, log));
  await new StoreClient([urlOf(first!), urlOf(second!)], { timeoutMs: 60_000 }).put("key", "value");

  const advice = /n[12] runs on Paxos, and this node on Raft, .* on an empty folder, with the --consensus/;
  for (let message = ""; !advice.test(message);) {
    const answer = (await (await fetch(`${urlOf(wrong!)}/readyz`)).json()) as { error: { message: string } };
    ({ message } = answer.error);
    await new Promise((resolve) => setTimeout(resolve, 20));
  }
  t.true(said.some((line) => /n3 runs on Raft, and this node on Paxos/.test(line)));
  await t.throwsAsync(add("n4", { nodes: [urlOf(first!)] }), {
    message: /n4 runs on raft, and this cluster on paxos: start n4 with --consensus paxos/,
  });
});
