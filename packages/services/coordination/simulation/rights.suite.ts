import type { Suite } from "@coterie/simulation";
import { suite as everything } from "./caches.suite.ts";
import { whileClocksRun } from "./invariants.ts";
import { type Member, startMember } from "./member.ts";
import { rightsHold } from "./rights.ts";
import { type Call, workload } from "./workload.ts";

/** The same with nodes without a vote as clients that have rights, of which one is given and taken again and again. */
export const suite: Suite<Member, Call> = {
  ...everything,
  name: "rights",
  nodes: [4, 5],
  node: (host, nodes) => startMember(host, nodes, 3_000, true),
  workload: {
    ...workload,
    draw: (random, about) =>
      random.float() < 0.5
        ? workload.draw(random, about)
        : random.float() < 0.3
          ? { op: "rule", isIn: random.float() < 0.5 }
          : { op: random.float() < 0.5 ? "peek" : "poke" },
  },
  invariants: () => [...whileClocksRun(), ...rightsHold()],
};
