import type { Suite } from "@coterie/simulation";
import type { Call } from "./calls.ts";
import type { Member } from "./member.ts";
import { suite as objects } from "./objects.suite.ts";

/** Nodes leave, join and upgrade, and nothing fails. No step may run twice, and no undoing step beside the step that it undoes. */
export const suite: Suite<Member, Call> = {
  ...objects,
  name: "objects-deployments",
  settings: { ...objects.settings, isCalm: [1] },
  faults: "nothing",
  workload: {
    ...objects.workload,
    draw(random, context) {
      const wanted = ["workflow", "leave", "workflow", undefined][context.index % 4];
      for (;;) {
        const call = objects.workload.draw(random, context);
        if (wanted === undefined || call.op === wanted) return call;
      }
    },
  },
};
