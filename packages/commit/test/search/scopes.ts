import { commitScope } from "./commit-scope.ts";

export const small = [
  {
    name: "2pc-crashes",
    termination: "coordinator",
    budgets: { crash: 1, stall: 1, refuse: 1, work: 2 },
    situations: [
      "crash loses a write",
      "coordinator recovers its decision",
      "participant recovers its vote",
      "participant refuses",
      "participants block without the coordinator",
    ],
  },
  {
    name: "2pc-timeouts",
    termination: "coordinator",
    budgets: { crash: 1, suspect: 1, giveUp: 1, readOnly: 1 },
    situations: [
      "abort after all votes",
      "commit with a reader",
      "commit after a crash",
      "caller sees the commit",
    ],
  },
  {
    name: "3pc-new-leader",
    termination: "quorum",
    budgets: { "suspect b": 1 },
    situations: ["new leader attempts to commit", "attempt to commit loses", "caller sees the commit"],
  },
  {
    name: "3pc-crashes",
    termination: "quorum",
    budgets: { crash: 1, stall: 1 },
    situations: ["crash loses a write", "participant recovers its vote", "commit after a crash"],
  },
].map(commitScope);

export const large = [].map(commitScope);
