import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { type ClusterHandle, defineWorkflow, openCluster } from "@coterie/cluster";
import type { TestCluster } from "@coterie/cluster/testing";
import { until } from "@coterie/test-support";
import type { ExecutionContext } from "ava";
import { createConsole } from "../../src/index.ts";
import { Visitor } from "./visitor.ts";

export const userOf = (
  cluster: Parameters<typeof createConsole>[0],
  may: "read" | "write" = "write",
): Visitor => new Visitor(createConsole(cluster, { authorize: () => may }));

/** A node without definitions, like `coterie serve`. `connect` opens a client of it. */
export async function served(t: ExecutionContext, options: Parameters<typeof openCluster>[0] = {}) {
  const node = await openCluster({
    id: "a",
    listen: "tcp://127.0.0.1:*",
    inMemory: true,
    log() {},
    ...options,
  });
  const server = createServer().on("upgrade", (request, socket, head) => node.upgrade(request, socket, head));
  await once(server.listen(0, "127.0.0.1"), "listening");
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const clients: ClusterHandle[] = [];
  t.teardown(async () => {
    await Promise.all(clients.map((client) => client.close({ timeoutMs: 500 })));
    await node.close({ timeoutMs: 500 });
    server.close();
  });
  const connect = async (token?: string): Promise<ClusterHandle> => {
    token ??= (await node.tokens.create({ scopes: ["all"] })).token;
    clients.push(await openCluster({ url, token, log() {} }));
    return clients.at(-1)!;
  };
  return { node, connect, user: userOf(node) };
}

/** An order fails at its second step while `bank.isDown`. `done` has the steps that have succeeded. */
export function shop() {
  const bank = { isDown: true };
  const done: string[] = [];
  const order = defineWorkflow({
    async run(run, { customer, waits }: { customer: string; waits?: boolean }) {
      await run.step("reserve", () => done.push(`reserve ${run.id}`) && { shelf: 7 });
      if (waits) return await run.waitForEvent("approved", { timeoutMs: 7_200_000 });
      const charge = function chargeCard(): void {
        if (bank.isDown) throw new Error(`Card ${run.id} of ${customer} was declined`);
        done.push(`charge ${run.id}`);
      };
      await run.step("charge", charge, { attemptsMax: 2, backoffMs: 1 });
      return "shipped";
    },
  });
  return { bank, done, order };
}

/** Waits until a run has this status, without calling it. A test cluster gets one second of virtual time. */
export async function reached(
  node: ClusterHandle | TestCluster,
  name: string,
  status: string,
  type = "order",
  prefix = "$objects/",
): Promise<void> {
  const statusNow = async (): Promise<string | undefined> =>
    (await node.inspector.run({ prefix, type, name }))?.status;
  if (!("advance" in node)) return until(async () => (await statusNow()) === status);
  await node.advance(1_000);
  assert.equal(await statusNow(), status);
}
