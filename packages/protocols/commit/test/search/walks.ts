// Each walk draws a protocol, its nodes and their faults. It draws only what the manual promises to survive.
import { commitScope } from "./commit-scope.ts";
import { ForgetfulNode } from "./forgetful-node.ts";
import { OperatedNode } from "./operated-node.ts";

const faults = {
  ...{ crash: 6, suspect: 12, giveUp: 1, refuse: 1, readOnly: 3, discard: 4 },
  ...{ fail: 4, crashInCall: 3, undoRollback: 2, work: 2 },
};
const operatorInputs = { force: 1, close: 1, oversleep: 4, "conclude a": 3 };
const missingRecords = { failOver: 3, lateWork: 2, replace: 2, evictLatest: 1, loseCommit: 1 };
const copies = { backUp: 3, restore: 2 };
const otherVotes = ["intend read-only", "intend no", "fail after"];
/** The messages of a transaction without faults. Most early faults only cause an abort, so most walks begin after some. */
const phases = ["prepare", "yes|no|readOnly", "vote|attempt|decide"];

function draw(draws) {
  const termination = draws.pick(["coordinator", "quorum", "quorum", "paxos", "paxos", "replicated"]);
  const nodes = draws.pick(["abc", "abc", "abcd", "abcd", "abcde"]);
  const sites = draws.nodes(nodes, termination === "quorum" ? 2 : 1);
  // Only `OperatedNode` has a log of decisions and one-phase commit.
  const isOperated = termination === "replicated" || sites === "a" || draws.chance(0.25);
  const setup = {
    ...(termination === "paxos" && { acceptors: draws.nodes(nodes, draws.pick([1, 3, 3, 3])) }),
    ...(termination === "paxos" && { listsItselfFirst: sites.length % 2 === 0 }),
    ...(termination === "paxos" && !isOperated && draws.some({ asksAcceptors: true })),
    ...(termination === "paxos" && draws.chance(0.25) && { newAcceptors: draws.nodes(nodes, 1) }),
    ...(termination === "replicated" && { voters: draws.pick(nodes) }),
    ...(termination === "coordinator" && isOperated && draws.some({ superior: "superior" })),
    ...(draws.chance(0.15) && { shared: draws.pick(sites) }),
    ...draws.some({ recoversAgain: draws.nodes(sites, 1), forgetsPeers: true }),
    // After many timeouts, the pauses are long, and other timers fire in between.
    roundsMax: 48,
    ...{ undoesRollbacks: true, servers: ["lagging", "standby"] },
  };
  const drawn = draws.some({ ...faults, ...(isOperated ? operatorInputs : missingRecords) });
  // A list that is no other list is no change.
  const sorted = (list = "") => [...list].sort().join();
  if (sorted(setup.newAcceptors) === sorted(setup.acceptors)) delete setup.newAcceptors;
  const budgets = {
    ...{ timeout: 40, changeAcceptors: 5 },
    ...(draws.chance(0.75) && { stall: 200 }),
    ...(draws.chance(0.3) && copies),
    ...drawn,
  };
  const script = {
    votes: [...sites].flatMap((id) => (draws.chance(0.12) ? [[id, draws.pick(otherVotes)]] : [])),
    delivered: ["askSince|decidesSince", ...phases].slice(0, draws.pick([0, 2, 3, 4])).join("|"),
    thenCoordinator: draws.pick([...Array(3), drawn.crash && "restart", drawn.giveUp && "giveUp"]),
  };
  return commitScope({
    name: JSON.stringify({
      termination,
      nodes,
      sites,
      ...setup,
      ...script,
      budgets: Object.keys(budgets).join(),
    }),
    ...{ termination, nodes, sites, setup, budgets, Node: isOperated ? OperatedNode : ForgetfulNode },
    isWorking: true,
    prepare(scene) {
      for (const [id, action] of script.votes) scene.act(id, action);
      scene.act("a", "commit");
      scene.settle(nodes, new RegExp(`kind: (${script.delivered}) `));
      if (scene.can("a", script.thenCoordinator)) scene.act("a", script.thenCoordinator);
    },
    allows: ({ to, name }) =>
      !name.startsWith("failOver") || setup.shared === to || setup.recoversAgain?.includes(to) === true,
  });
}

export const walks = [
  {
    name: "commit-walks",
    draw,
    stepsMax: 240,
    situations: [
      "caller sees the commit",
      "commit after a crash",
      "commit with a reader",
      "abort after all votes",
      "crash loses a write",
      "coordinator recovers its decision",
      "participant recovers its vote",
      "new leader attempts to commit",
      "attempt to commit loses",
      ...["prepare", "commit", "abort"].flatMap((call) => [
        `${call} rejects after its effect`,
        `${call} ends after a restart`,
      ]),
      "crash undoes a rollback",
      "decision is discarded while a participant is in doubt",
      "folder with an attempt is lost",
      "copy lacks a commit",
      "copy lacks an attempt",
      "acceptors change while a participant is in doubt",
      "failover brings a commit back",
      "lagging server gets the commit",
      "log discards the commit",
      "operator's decision does damage",
    ],
  },
];
