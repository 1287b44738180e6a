import { StoreClient } from "@coterie/server/internal";
import { temporaryFolder } from "@coterie/test-support";
import test, { type ExecutionContext } from "ava";
import { add, members, remove } from "../../../../packages/servers/server/src/commands/nodes/members.ts";
import { withLinkFaults } from "../../src/lab/node/link-faults.ts";
import { layOut } from "../../src/lab/supervisor/layout.ts";
import { startNode } from "../../src/node/node.ts";
import { consensus } from "../support/consensus.ts";
import { quiet, urlOf } from "../support/nodes.ts";

/** Settings of five nodes, of which the first three are the initial members. */
async function layOutFive(t: ExecutionContext) {
  const directory = temporaryFolder(t);
  const running = new Map();
  t.teardown(() => Promise.all([...running.values()].map((node) => node[Symbol.asyncDispose]())));
  const all = await layOut({ nodes: 5, cluster: "test", directory, port: 0, consensus });
  const first = all.slice(0, 3);
  const voters = first.map(({ id }) => id);
  const nodes = new Map(
    all.map((settings) => [settings.id, { ...settings, voters: first.includes(settings) ? voters : [] }]),
  );
  const muted = new Set();
  const start = async (...ids: string[]): Promise<void> => {
    for (const id of ids) {
      const wrapHost = (host) => withLinkFaults(host, { isCut: () => muted.has(id), delayMs: () => 0 });
      const open = async () => new AsyncDisposableStack();
      running.set(id, await startNode(nodes.get(id)!, quiet, { wrapHost, open }));
    }
  };
  const stop = async (id: string): Promise<void> => {
    await running.get(id)![Symbol.asyncDispose]();
    running.delete(id);
  };
  return { start, stop, muted, url: (id: string): string => urlOf(nodes.get(id)!), nodes: first.map(urlOf) };
}

const readiness = async (url: string): Promise<string> => {
  const answer = (await (await fetch(`${url}/readyz`)).json()) as { error?: { code: string } };
  return answer.error?.code ?? "ready";
};

async function until(t: ExecutionContext, url: string, wanted: string): Promise<void> {
  for (let tries = 0; (await readiness(url)) !== wanted; tries++) {
    if (tries > 600) return t.fail(`${url} is ${await readiness(url)}, not ${wanted}`);
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
}

test.serial("members are listed, added, replaced and removed while the cluster serves [slow]", async (t) => {
  t.timeout(300_000);
  const { start, url, nodes } = await layOutFive(t);
  await start("n1", "n2", "n3");
  const client = new StoreClient(nodes, { timeoutMs: 60_000 });
  await client.put("key", "one");
  t.regex(await members(nodes), /n1 .*n2 .*n3 /s);

  await t.throwsAsync(add("n4", { nodes }), {
    message: /with --address tcp:.*start it first, with coterie node --id n4 .*--join tcp:/,
  });
  await start("n4");
  await until(t, url("n4"), "NO_MEMBER");
  t.regex(await add("n4", { nodes }), /n4 .*voter/);
  t.regex(await add("n4", { nodes }), /n4 .*voter/, "a repeated change has no effect");
  await until(t, url("n4"), "ready");
  t.is(Buffer.from((await new StoreClient([url("n4")]).get("key", "stale"))!.value).toString(), "one");

  await start("n5");
  const replaced = await add("n5", { nodes, replaces: "n2" });
  t.regex(replaced, /n5 .*voter/);
  t.notRegex(replaced, /n2/);
  t.notRegex(await remove("n4", { nodes }), /n4/);
  await t.throwsAsync(remove("n9", { nodes }), {
    message: /n9 is not a member\. The members are n1, n3, n5/,
  });
  await client.put("key", "two");
});

test.serial("a leader that has just failed is removed by its successor [slow]", async (t) => {
  t.timeout(300_000);
  const { start, muted, url, nodes } = await layOutFive(t);
  await start("n1", "n2", "n3");
  await new StoreClient(nodes, { timeoutMs: 60_000 }).put("key", "one");
  const leader = (await members(nodes)).match(/(n\d) .*leader/)![1]!;
  const other = leader === "n1" ? "n2" : "n1";
  muted.add(leader);
  const left = await new StoreClient([url(other)], { timeoutMs: 60_000 }).removeMember(leader);
  t.deepEqual(
    left.map(({ id }) => id),
    ["n1", "n2", "n3"].filter((id) => id !== leader),
  );
});

test.serial("a change without a reachable majority afterwards is rejected [slow]", async (t) => {
  t.timeout(300_000);
  const { start, stop, nodes } = await layOutFive(t);
  await start("n1", "n2", "n3");
  const client = new StoreClient(nodes, { timeoutMs: 60_000 });
  await client.put("key", "one");
  await stop("n3");
  // Until gossip has noticed it, the change would be accepted.
  while (!/n3 .*(suspect|failed|left)/.test(await members(nodes)))
    await new Promise((resolve) => setTimeout(resolve, 100));
  await t.throwsAsync(remove("n2", { nodes }), { message: /majority.*--force/ });
  await client.put("key", "two");
  t.notRegex(await remove("n3", { nodes }), /n3/, "the stopped node can be removed");
});
