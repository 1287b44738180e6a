// The properties AC1 to AC5 of Bernstein, Hadzilacos and Goodman (1987), chapter 7. `CommitNode` checks AC2.
import { freeze } from "@coterie/test-support/search/fingerprint";
import { demand } from "@coterie/test-support/search/search";
import { Message } from "../../src/gen/commit.ts";
import { CommitNode } from "./commit-node.ts";

/** One transaction with participants on the nodes `sites`. Unless `isWorking`, the search begins when the coordinator asks for the votes. */
export function commitScope({
  termination,
  nodes = "abc",
  sites = "bc",
  Node = CommitNode,
  isWorking,
  setup: more,
  prepare,
  ...scope
}) {
  const setup = freeze({ termination, nodes, sites, acceptors: "abc", ...more });
  const own = [...new Set(`a${sites}`)].join("");
  // With a shared participant or fewer than three nodes, three-phase commit falls back to two phases.
  const hasTwoPhases =
    termination === "quorum" ? setup.shared || own.length < 3 : termination === "coordinator";
  const isAlone = sites === "a";
  const members = { paxos: setup.acceptors, replicated: setup.voters }[termination] ?? own;
  const deciders = hasTwoPhases || isAlone ? undefined : members;
  return {
    nodes,
    create: (id) => new Node(id, setup),
    codec: Message,
    prepare(scene) {
      for (const id of sites.repeat(2)) scene.act(id, "work");
      if (!isWorking) scene.act("a", "commit");
      prepare?.(scene);
    },
    check(views, state) {
      checkDecisions(views, sites);
      if (deciders && (termination === "quorum" || termination === "paxos"))
        checkAttempts(views, sites, deciders);
      noteSituations(views, state.reach);
      if (state.isLast) checkTermination(state, setup, deciders);
    },
    ...scope,
  };
}

/** What the participants have done, and what the caller was told. */
const decisionsOf = (views) =>
  views.flatMap(({ state, hasAborted, hasLostCommit, outcomes }) => [
    state,
    hasAborted && "aborted",
    hasLostCommit && "committed",
    ...outcomes,
  ]);

const allAgree = (views, sites) =>
  views.every(({ id, votes }) => !sites.includes(id) || (votes.length === 1 && votes[0] !== "no"));

function checkDecisions(views, sites, when = "") {
  const [commits, aborts] = ["committed", "aborted"].map((one) => decisionsOf(views).includes(one));
  demand(!(commits && aborts), `AC1: one node commits and another aborts${when}`);
  demand(
    !views[0].hasToldOfGap ||
      views.some((view) => view.hasLostCommit) ||
      views.every(({ state }) => state !== "prepared"),
    `the coordinator has forgotten a commit that a participant has never applied${when}`,
  );
  demand(!commits || allAgree(views, sites), `AC3: the transaction commits without all votes${when}`);
  demand(
    !aborts || views.some(({ hasFailed }) => hasFailed),
    `AC4: the transaction aborts without a failure${when}`,
  );
}

/** The steps of the proof of Paxos. They show a fault at once, and not only after a crash and another election. */
function checkAttempts(views, sites, deciders) {
  const members = views.filter(({ id }) => deciders.includes(id));
  const isMajority = (holds) => 2 * members.filter(holds).length > members.length;
  // A coordinator that has lost its folder presumes nothing about the transactions of that folder.
  demand(
    views[0].isReplaced || !views.some((view) => view.allowsPresumption),
    "a coordinator may presume an abort although a quorum decides",
  );
  // Attempt 1 may come at any time, because in Paxos Commit it consists of the votes.
  const attempts = new Map([[1, true]]);
  for (const { attempted, accepted } of views)
    for (const [number, one] of [...Object.entries(attempted), ...Object.entries(accepted)]) {
      const commit = one.commit ?? one;
      demand(attempts.get(Number(number)) !== !commit, "two attempts with the same number differ");
      demand(!commit || allAgree(views, sites), "AC3: a node attempts to commit without all votes");
      attempts.set(Number(number), commit);
    }
  for (const [earlier, commit] of attempts) {
    // An unsure member may have promised more with its lost folder, so no leader may count on it.
    const mayAccept = ({ elected, accepted }) =>
      elected <= earlier || (accepted[earlier] && !accepted[earlier].unsure);
    demand(
      !isMajority(mayAccept) || ![...attempts].some(([later, other]) => later > earlier && other !== commit),
      "an attempt differs from an earlier one that a majority may accept",
    );
  }
  const isChosen = (number) =>
    isMajority(({ accepted }) => accepted[number] && !accepted[number].unsure) ||
    members.every(({ accepted }) => accepted[number]);
  // A transaction that has only read needs no attempt.
  const commits =
    decisionsOf(views).includes("committed") && views.some(({ votes }) => votes.includes("yes"));
  demand(
    !commits || [...attempts].some(([number, commit]) => commit && isChosen(number)),
    "the transaction commits before a majority has stored the attempt",
  );
}

/** A node that has discarded a decision and learns it again no longer knows the members. */
const hasWholeDecision = ({ membership }) => membership?.decided && membership.members.length > 0;

/** AC5: the nodes decide once they can reach each other. If `deciders` decide, they do so without any one node but a majority. */
function checkTermination(
  { scene: copy, reach },
  { termination, nodes, sites, superior, roundsMax = 12 },
  deciders,
) {
  const hasQuorums = termination === "quorum" || termination === "paxos";
  const fewer = [...nodes].map((down) => nodes.replace(down, ""));
  const hasMajority = (ids) => 2 * [...deciders].filter((id) => ids.includes(id)).length > deciders.length;
  for (const ids of [nodes, ...(deciders ? fewer.filter(hasMajority) : [fewer[0]])]) {
    const scene = copy();
    const views = () => [...nodes].map((id) => scene.view(id));
    const isWaiting = (id) =>
      scene.view(id).state === "prepared" || (ids === nodes && scene.view(id).open > 0);
    // A discard reaches the disk only after a timeout.
    const lacksRecords = () =>
      views().some(
        ({ isReplaced, hasDiscarded, disk }) =>
          isReplaced || (hasQuorums && hasDiscarded && !hasWholeDecision(disk)),
      );
    const hasForgottenCommit = () =>
      views()[0].hasForgotten && views().some(({ hasLostCommit }) => hasLostCommit);
    const mayBlock = () => lacksRecords() || hasForgottenCommit() || (!deciders && ids !== nodes);
    for (const id of ids) scene.finishJobs(id);
    for (const id of ids) if (scene.can(id, "reachPrimary")) scene.act(id, "reachPrimary");
    if (ids.includes("a") && scene.can("a", "giveUp")) scene.act("a", "giveUp");
    if (ids.includes("a") && superior) scene.act("a", `conclude ${scene.view("a").conclusion ?? "abort"}`);
    for (let round = 0; round < (mayBlock() ? 3 : roundsMax) && [...ids].some(isWaiting); round++)
      for (const id of ids) {
        if (scene.can(id, "timeout")) scene.act(id, "timeout");
        scene.settle(ids);
      }
    const isBlocked = [...ids].some(isWaiting);
    demand(mayBlock() || !isBlocked, `AC5: the nodes ${ids} do not finish the transaction from here`);
    reach("participants block without the coordinator", isBlocked);
    checkDecisions(views(), sites, ` when the nodes ${ids} continue from here`);
  }
}

function noteSituations(views, reach) {
  const [coordinator, ...others] = views;
  const decisions = decisionsOf(views);
  const attempts = views.map(({ disk }) => disk.membership?.standing);
  reach(
    "leader changes",
    attempts.some((one) => one?.attempt > 1),
  );
  reach("caller sees the commit", coordinator.outcomes.includes("committed"));
  reach(
    "abort after all votes",
    others.every(({ state, votes }) => state === "aborted" && votes[0] === "yes"),
  );
  reach(
    "participant refuses",
    views.some(({ votes }) => votes.includes("no")),
  );
  reach(
    "commit with a reader",
    decisions.includes("committed") && views.some(({ votes }) => votes.includes("read-only")),
  );
  reach(
    "commit after a crash",
    views.some(({ state, starts }) => state === "committed" && starts > 1),
  );
  reach(
    "new leader attempts to commit",
    attempts.some((one) => one?.attempt > 1 && one.commit),
  );
  reach(
    "decision is discarded while a participant is in doubt",
    views.some(({ elected, disk }) => elected > 0 && !disk.membership) &&
      views.some(({ state }) => state === "prepared"),
  );
  reach("attempt to commit loses", attempts.some((one) => one?.commit) && decisions.includes("aborted"));
}
