import { Access } from "@coterie/service-kit/internal/gateway";
import { acceptSimulated, simulatedLink } from "@coterie/service-kit/internal/testing";
import test from "ava";
import { began, codeOf, sleep } from "../../support/nodes.ts";

for (const remover of ["another node", "a client that knows only this node"])
  test(`a node dismisses its clients once it is removed by ${remover} [slow]`, async (t) => {
    const nodes = await began("removed-clients");
    const node = nodes.world.node("c");
    let isRemoved = false;
    node.on("removed", () => (isRemoved = true));
    acceptSimulated(node.host, (carrier) =>
      node.gateway.acceptRemote(carrier, new Access("admin", "all"), ""),
    );
    using link = simulatedLink(nodes.world.node("a").host, ["c"]).link;
    await nodes.ask("a", () => link.call("cluster.barrier", null));
    const outcome = await nodes.ask("a", (cluster) =>
      codeOf(
        remover === "another node"
          ? cluster.remove("c")
          : link.call("cluster.remove", "c", { isPoll: true, timeoutMs: 20_000 }),
      ),
    );
    t.is(outcome, "done");
    t.true(await nodes.world.until(() => isRemoved && link.problem !== "", 10_000));
    t.is(link.problem, `Node c ${remover === "another node" ? "is leaving" : "has left"} the cluster`);
  });

test("a removed node answers a forwarded removal that outlasts its regular check [slow]", async (t) => {
  const token = "9f2c41d7e08b6a35c7d1";
  const nodes = await began("removed-clients", undefined, {
    gateway: { tokens: [{ token, scopes: ["all"] }] },
  });
  const node = nodes.world.node("c");
  acceptSimulated(node.host, (carrier) => node.gateway.acceptRemote(carrier, new Access("admin", "all"), ""));
  using link = simulatedLink(nodes.world.node("a").host, ["c"]).link;
  using other = simulatedLink(nodes.world.node("b").host, ["c"]).link;
  await nodes.ask("b", () => other.call("cluster.barrier", null));
  // The answer lists the members, and so waits for those that are silent.
  node.on("removed", () => (node.reports = () => sleep(node, 3_000).then(() => new Map())));
  const head = { method: "DELETE", target: "/members/c?timeoutMs=20000", headers: {}, token };
  const options = { isPoll: true, isChange: true, isOnce: true, timeoutMs: 20_000 };
  const answer = await nodes.ask("a", () =>
    link.call("http.request", { ...head, body: new Uint8Array() }, options),
  );
  t.is(answer.status, 200);
  t.is(other.problem, "Node c is leaving the cluster", "other clients do not wait for that answer");
  t.true(await nodes.world.until(() => link.problem !== "", 10_000));
});
