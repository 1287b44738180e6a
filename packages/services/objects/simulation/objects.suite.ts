import { faultKinds, type Suite } from "@coterie/simulation";
import { isAudited, patienceMs } from "./audit.ts";
import { type Call, draw, perform } from "./calls.ts";
import { judge } from "./judge.ts";
import { durationMs, type Member, startMember } from "./member.ts";

/** Objects, alarms, broadcasts and workflows under faults, while nodes leave, join and upgrade. A fourth node has no vote. */
export const suite: Suite<Member, Call> = {
  name: "objects",
  nodes: [3, 3, 4],
  hints: true,
  settings: { upgrades: [0, 1], idleMs: [60_000, 300], lostAttemptsMax: [5, 1, 3] },
  node: startMember,
  workload: {
    draw,
    perform,
    judge,
    hadNoEffect: (error) => (error as { mayCommit?: boolean }).mayCommit === false,
    // Values are unique, so a call that stores one is not made again. The probe and the audit show that changes succeed.
    mayGoUnanswered: ({ op }) => ["set", "burst", "repeat", "remind", "cross"].includes(op),
    probe: { op: "touch" },
  },
  invariants: () => [
    {
      name: "the observer sees nothing wrong",
      check({ observer }, _, except) {
        for (const name of observer.exceptions.splice(0)) except?.(name);
        return observer.wrong;
      },
    },
  ],
  exceptions: {
    "result-of-lost-attempt":
      "An attempt that was taken for lost may still provide a step's result, but not its stream.",
  },
  // A narrow link may have an outbox of 4 KiB, and then never carries a record of the store's snapshot.
  faults: faultKinds.filter((kind) => !["bandwidth", "rot", "wipe"].includes(kind)),
  isChief: ({ store, host }) => store.status().leader === host.id,
  converged: isAudited,
  calls: 60,
  durationMs,
  intensity: 0.25,
  callTimeoutMs: 3_000,
  livenessMs: 2 * patienceMs,
};
