import { createRaft } from "@coterie/raft";
import { World } from "@coterie/simulation";
import { type Member, startMember, storeAt } from "../simulation/member.ts";
import type { Form } from "./cluster.ts";

/** Time after which the coordinator restarts. */
export const awayMs = 60_000;

/** The point at which the coordinator learns that a transaction is committed, before it can tell the participants. */
const decided: Readonly<Record<Form, readonly [point: string, nth: number]>> = {
  coordinator: ["commit:after-persist", 1],
  replicated: ["commit:hear-outcome", 1],
  paxos: ["commit:hear-attempted", 2],
  quorum: ["commit:hear-attempted", 2],
  "skeen-synchronous": ["commit:hear-attempted", 3],
};

/** Simulated time in milliseconds for which participants hold their locks when the coordinator crashes at that point. */
export async function blockedMs(form: Form): Promise<number> {
  const nodes = ["n1", "n2", "n3"];
  const options = {
    paxos: { acceptors: nodes },
    replicated: { voters: nodes, log: createRaft },
  }[form as string];
  const world = new World<Member>({
    seed: 1,
    nodes,
    start: (host) => startMember(host, { termination: form, resendIntervalMs: 200, ...options }),
  });
  await world.runFor(2_000);
  let lostAt = 0;
  world.points.trap("n1", ...decided[form], () => {
    lostAt = world.now;
    world.crash("n1");
    world.at(world.now + awayMs, () => world.start("n1"));
  });
  world.on("n1", ({ coordinator }) => {
    void coordinator.transaction((tx) => ["n2", "n3"].map((id) => tx.on(storeAt(id)).put("x", 1)));
  });
  await world.until(() => lostAt > 0, 5_000);
  const hasAll = (): boolean => ["n2", "n3"].every((id) => world.node(id)?.store.peek("x") === 1);
  await world.until(hasAll, 2 * awayMs);
  return world.now - lostAt;
}
