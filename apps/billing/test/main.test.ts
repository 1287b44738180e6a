import { createRaftGroups as log } from "@coterie/raft";
import { simulatedAddress, World } from "@coterie/simulation";
import { createStack } from "@coterie/stack";
import { createRpc } from "@coterie/transport";
import test from "ava";
import { accounts } from "../src/accounts.ts";

test("a month is billed once, and a successor's repeat fences the earlier leader", async (t) => {
  const parts = { ledger: (part) => part.shards("accounts", { stateMachine: accounts, log }) };
  const addresses = { n1: simulatedAddress("n1") };
  const start = (host) =>
    createStack(host, { name: "test", rpc: createRpc(host), addresses, founds: true, parts });
  const world = new World({ seed: 1, nodes: 1, start });
  await world.runFor(1_000);
  await world.call("n1", (stack) => stack.join());
  const charge = (account, month, token) =>
    world.call("n1", async (stack) => {
      const ledger = await stack.waitFor("ledger");
      return ledger
        .propose({ account, amount: -2, invoice: { month, token } })
        .catch((error) => error.reason);
    });
  t.is(await charge("ada", "2027-01", 1), -2);
  t.is(await charge("ada", "2027-01", 2), -2);
  t.is(await charge("bob", "2027-01", 1), "fenced");
  t.is(await charge("ada", "2027-02", 2), -4);
});
