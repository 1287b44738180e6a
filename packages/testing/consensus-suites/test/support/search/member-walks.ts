// Each walk draws a group, its quorums, how it begins, and its faults. Any folder may be lost or restored at any time.
import { checkCalm } from "./calm.ts";
import { episodes } from "./episodes.ts";
import { surroundingsOf } from "./histories.ts";
import { markOf } from "./member-node.ts";
import { memberScope } from "./member-scope.ts";
import { checkMembers, pastOf } from "./properties.ts";
import { mayElect, quorumsOf } from "./quorums.ts";
import { ReadingNode } from "./reading-node.ts";

const usual = ["timeout", "propose", "campaign", "endTransfer", "leaveJoint", "upgrade"];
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

/**
 * The founders' records of the hosts. Before the group was opened, some hosts were replaced, one after the other. Each host has
 * a record from some time after its own replacement, or none.
 */
function drawRecords(draws, voters) {
  const times = Object.fromEntries(voters.map((id) => [id, draws.pick([0, 0, 0, 1, 2])]));
  const recordAt = (time) =>
    Object.fromEntries(voters.map((id) => [id, markOf(id, times[id] > time ? 99 : 0)]));
  const holders = voters.filter(() => draws.chance(0.9));
  return Object.fromEntries(
    holders.map((id) => [id, recordAt(Math.max(times[id], draws.pick([0, 0, 1, 2])))]),
  );
}

function drawBeginning(draws, nodes, voters) {
  const way = draws.pick(["unanimous", "unanimous", "records", "records", "majority", "upgrade"]);
  if (way === "records") return { records: drawRecords(draws, voters) };
  if (way === "upgrade") return { isOld: true };
  if (way !== "majority") return {};
  return draws.chance(0.6) ? { hasty: nodes, staysHasty: true } : { hasty: draws.nodes(nodes, 1) };
}

function draw(draws, protocol) {
  const nodes = draws.pick(["abc", "abcd", "abcd", "abcde", "abcde"]);
  const voters = [...nodes.slice(0, draws.pick([1, 2, 3, 3, 3, 3, 3, 4, 4, 4, 5, 5]))];
  const quorums = draws.chance(0.3)
    ? [drawQuorum(draws, nodes, voters), drawQuorum(draws, nodes, voters), {}]
    : [];
  const witness = quorums.length === 0 && voters.length > 1 && draws.chance(0.3) ? voters.at(-1) : undefined;
  const priorities = draws.chance(0.2) ? { [draws.pick(nodes)]: 1 } : {};
  const faults = ["empty", "restore", "adopt"].filter((kind) => draws.chance(kind === "adopt" ? 0.35 : 0.6));
  const setup = {
    nodes,
    ...drawBeginning(draws, nodes, voters),
    copiesEachWrite: faults.includes("restore"),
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
    ...faults,
    ...(draws.chance(0.7) ? ["assign", "promoteAll", "probe"] : []),
    ...(setup.lists.length > 0 ? ["setMembers"] : []),
    ...(setup.options.leasesOnDemand ? ["wantLease"] : []),
  ];
  return memberScope(protocol, {
    name: JSON.stringify({ ...setup, kinds: kinds.slice(usual.length).join() }),
    ...{ nodes, setup, Node: ReadingNode, isNew: true },
    // Many lost folders end most groups, so the episodes bring most of these faults.
    budgets: Object.fromEntries(
      kinds.map((kind) => [kind, faults.includes(kind) ? draws.pick([0, 1, 9]) : 20]),
    ),
    guide: (walk) => episodes(walk, draws, setup, kinds),
    allows: (action, views) => allows(action, views, setup),
    argumentOf({ to, name }, views) {
      if (/^(empty|restore|adopt|upgrade)/.test(name)) return surroundingsOf(to, views, pastOf(views));
      if (!name.startsWith("read")) return undefined;
      return (
        [...pastOf(views).histories].map(([history, { length }]) => `${history}:${length}`).join("+") ||
        "none"
      );
    },
    check(views, state) {
      checkMembers(views, state);
      if (state.isLast) checkCalm(state.scene(), setup, state.reach);
    },
  });
}

function allows({ to, name }, views, { lists, staysHasty }) {
  const [kind, first, second] = name.split(",")[0].split(" ");
  const viewOf = (id) => views.find((view) => view.id === id);
  switch (kind) {
    case "askPeer":
      return !viewOf(first).isOld && viewOf(first).log.length === 0;
    case "assign":
      return second === "none" || viewOf(first).isWitness === (second === "witness");
    case "setMembers": {
      const { voters, learners, witness } = lists[first];
      return [...voters, ...learners].every((id) => viewOf(id).isWitness === (id === witness));
    }
    case "empty":
      return first !== "hasty" || (staysHasty === true && isOutvoted(to, views));
    default:
      return true;
  }
}

/**
 * The limit of `needsAllFounders: false`: an emptied founder counts wherever its voter has no mark. So all other nodes must have
 * stored a committed mark for it, and it must not be able to begin the group alone.
 */
function isOutvoted(id, views) {
  const { histories, led } = pastOf(views);
  const isMarked = ({ membersIndex, commitIndex, disk, configuration }) =>
    membersIndex > 0 &&
    membersIndex <= Math.min(commitIndex, disk.log.length) &&
    disk.log.length === commitIndex &&
    quorumsOf({ configuration }).every(({ voters }) => voters.every(({ mark }) => mark !== undefined));
  const isFirst = ({ log }) => log.length === 1;
  return (
    histories.size === 1 &&
    views.every((view) => view.id === id || isMarked(view)) &&
    !mayElect(led.find(isFirst).quorums, (voter) => voter.id === id)
  );
}

/** Only long runs are sure to reach these situations. */
export const rareSituations = [
  "rival charters have leaders",
  "copy adopts itself",
  "folder of another history stops",
  "restored node returns as a witness",
  "witness installs a snapshot",
  "leader is elected in a joint configuration",
  "whole list of members is accepted",
];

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
      ...["emptied", "restored"].flatMap((which) =>
        ["returns as a voter", "returns as a witness", "leads"].map((what) => `${which} node ${what}`),
      ),
      ...["record begins the group", "rival charters have leaders", "leader lists an original"],
      ...["adopted history commits", "copy adopts itself", "lost group begins again"],
      ...["folder of another history stops", "votes return without help", "adoption ends a wait"],
      "several learners are promoted",
      ...["whole list of members is accepted", "leader holds a lease", "candidate meets a promise"],
      ...ownSituations,
    ],
  };
}
