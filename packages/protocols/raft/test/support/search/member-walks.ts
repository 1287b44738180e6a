// Each walk draws a group, its quorums and its faults. It draws only what the manual promises to survive.
import { episodes } from "./episodes.ts";
import { memberScope } from "./member-scope.ts";
import { ReadingNode } from "./reading-node.ts";

const usual = ["timeout", "propose", "campaign", "endTransfer", "leaveJoint", "endPatience"];
const others = [
  "crash",
  "stall",
  "read",
  "elect",
  "hint",
  "pause",
  "handOver",
  "compact",
  "trim",
  "failTransfer",
  "withdraw",
  "setQuorum",
];

const leaseThreats = ["crash", "elect", "hint", "handOver"];

function drawQuorum(draws, nodes, voters) {
  const weights = [{}, {}];
  const sets = draws.chance(0.6) ? [weights[0]] : [weights[0], weights[0], weights[1]];
  for (const id of nodes) draws.pick(sets)[id] = id === "a" ? 2 : draws.pick([0, 1, 1, 3, 7]);
  return draws.pick([{ weights }, { commitQuorum: Math.ceil(draws.float() * voters.length) || 1 }]);
}

function drawList(draws, nodes, witness) {
  const voters = [...draws.nodes(nodes, 1)];
  const learners = [...nodes].filter((id) => !voters.includes(id) && id !== witness && draws.chance(0.6));
  if (voters.includes(witness)) return { voters, learners, witness };
  return { voters, learners, ...(draws.chance(0.6) && drawQuorum(draws, nodes, voters)) };
}

function draw(draws, protocol) {
  const nodes = draws.pick(["abc", "abcd", "abcd", "abcd", "abcde"]);
  const voters = [...nodes.slice(0, draws.pick([1, 2, 3, 3, 3, 3, 3, 4, 4, 4, 5, 5]))];
  const quorums = draws.chance(0.3)
    ? [drawQuorum(draws, nodes, voters), drawQuorum(draws, nodes, voters), {}]
    : [];
  const witness = quorums.length === 0 && voters.length > 1 && draws.chance(0.3) ? voters.at(-1) : undefined;
  const priorities = draws.chance(0.2) ? { [draws.pick(nodes)]: 1 } : {};
  const setup = {
    nodes,
    first: { voters, witness, priorities, ...quorums[0] },
    quorums,
    lists: draws.chance(0.4) ? [1, 2, 3].map(() => drawList(draws, nodes, witness)) : [],
    promising: draws.pick(nodes) + draws.pick(nodes),
    explicitLeave: draws.chance(0.1),
    hasLargeState: draws.chance(0.2),
    options: {
      termStep: protocol.termStep,
      ...draws.some({ messageBytesMax: 1 }),
      ...(draws.chance(0.2) && { logCacheBytes: 1 }),
      ...(draws.chance(0.3) && { leaseReads: true, leasesOnDemand: draws.chance(0.5) }),
    },
  };
  const kinds = [
    ...usual,
    ...others.filter(
      (kind) => draws.chance(0.6) || (setup.options.leaseReads && leaseThreats.includes(kind)),
    ),
    ...(draws.chance(0.85) ? ["assign", "empty"] : []),
    ...(setup.lists.length > 0 ? ["setMembers"] : []),
    ...(setup.options.leasesOnDemand ? ["wantLease"] : []),
  ];
  return memberScope(protocol, {
    name: JSON.stringify({ ...setup, kinds: kinds.slice(usual.length).join() }),
    ...{ nodes, setup, Node: ReadingNode, isNew: true },
    budgets: Object.fromEntries(kinds.map((kind) => [kind, 20])),
    guide: (walk) => episodes(walk, draws, nodes, kinds),
    allows: (action, views) => allows(action, views, setup),
    argumentOf({ to, name }, views) {
      if (name.startsWith("empty")) return removalOf(to, views);
      return name.startsWith("read") ? committedIn(views).length : undefined;
    },
  });
}

const committedIn = (views) =>
  views.map((view) => view.committed).reduce((a, b) => (b.length > a.length ? b : a));

/** The index of the first committed configuration after all that let this node vote, or 0 if there is none. */
function removalOf(id, views) {
  const last = Math.max(...views.map(({ lastVoting }) => lastVoting[id] ?? 0));
  return committedIn(views).findIndex(({ name }, at) => at >= last && name.includes("members")) + 1;
}

function allows({ to, name }, views, { first: { voters: founders }, lists }) {
  const [kind, first, second] = name.split(",")[0].split(" ");
  const viewOf = (id) => views.find((view) => view.id === id);
  switch (kind) {
    case "assign":
      return second === "none" || viewOf(first).isWitness === (second === "witness");
    case "setMembers": {
      const { voters, learners, witness } = lists[first];
      return [...voters, ...learners].every((id) => viewOf(id).isWitness === (id === witness));
    }
    case "empty": {
      // Founders that start with their list may begin a second group, unless most of them have kept their folders.
      const kept = founders.filter((id) => id !== to && viewOf(id).disks.length === 1);
      const mayList = founders.includes(to) && 2 * kept.length > founders.length;
      return removalOf(to, views) > 0 && (first !== "founder" || mayList);
    }
    case "endPatience": {
      // A voter that has known the earlier folder answers within three election timeouts.
      const { disks, answered } = viewOf(to);
      return disks
        .slice(0, -1)
        .every(({ mark }) => answered.some((id) => viewOf(id).knownMarks.includes(mark)));
    }
    default:
      return true;
  }
}

/** The walks of a protocol with `createCore`, `codec` and `termStep`. */
export function memberWalks(name, protocol, ownSituations = []) {
  return {
    name,
    draw: (draws) => draw(draws, protocol),
    stepsMax: 800,
    situations: [
      ...[
        "command is committed",
        "read is served",
        "leader changes",
        "two leaders at once",
        "crash loses a write",
      ],
      ...["stored entry is replaced", "later leader commits an entry", "member change is committed"],
      "leader is elected in a joint configuration",
      ...["snapshot replaces a log", "witness installs a snapshot"],
      ...["weights", "a commit quorum", "a witness"].map((quorum) => `leader commits with ${quorum}`),
      ...["emptied node returns as a voter", "emptied node returns as a witness", "emptied node leads"],
      ...["whole list of members is accepted", "leader holds a lease", "candidate meets a promise"],
      ...ownSituations,
    ],
  };
}
