import type { Host } from "@coterie/host";
import { type Suite, simulatedAddress } from "@coterie/simulation";
import { changesNear } from "@coterie/test-support/calm/program";
import { calmSuite } from "@coterie/test-support/calm/suite";
import { createMembership, type Membership } from "../src/index.ts";

interface Node {
  readonly membership: Membership;
  readonly failed: readonly string[];
}

interface Call {
  readonly op: "alive";
}

/** The time in which all members must learn of a change. */
const spreadMs = 5_000;

/** Members join, leave and restart, without faults. All learn of it, and none is reported as failed. */
export const suite: Suite<Node, Call> = calmSuite<Host, Node, Call>({
  name: "gossip-calm",
  async open(host, { members }) {
    const membership = createMembership(host, { seeds: members.map(simulatedAddress), preset: "lan" });
    const failed: string[] = [];
    membership.on("failed", ({ id }) => void failed.push(id));
    await membership.ready();
    return { membership, failed };
  },
  async close({ membership }) {
    await membership.leave();
    await membership[Symbol.asyncDispose]();
  },
  workload: {
    draw: () => ({ op: "alive" }),
    perform({ membership, failed }) {
      if (failed.length > 0) throw new Error(`${failed} was reported as failed.`);
      return membership
        .alive()
        .map(({ id }) => id)
        .sort()
        .join();
    },
    final: { calls: [{ op: "alive" }] },
  },
  judge(history, changes) {
    for (const call of history) {
      if (call.outcome !== "ok" || changesNear(changes, call, spreadMs).length > 0) continue;
      const { members } = changes.findLast(({ fromMs }) => fromMs <= call.invokedAt)!;
      if (call.output !== members.toSorted().join())
        return `the call ${call.process} at ${call.invokedAt} ms lists ${call.output}, not ${members}`;
    }
    return undefined;
  },
});
