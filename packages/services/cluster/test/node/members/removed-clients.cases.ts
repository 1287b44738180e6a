import { Access } from "@coterie/client-protocol/internal/gateway";
import { acceptSimulated, simulatedLink } from "@coterie/client-protocol/internal/testing";
import test from "ava";
import { began, codeOf } from "../../support/nodes.ts";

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
    t.is(link.problem, "Node c has left the cluster", "the regular check gives another reason");
  });
