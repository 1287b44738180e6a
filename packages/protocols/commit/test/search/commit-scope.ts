// The properties AC1 to AC5 of Bernstein, Hadzilacos and Goodman (1987), chapter 7. `CommitNode` checks AC2.
import { freeze } from "@coterie/test-support/search/fingerprint";
import { demand } from "@coterie/test-support/search/search";
import { Message } from "../../src/gen/commit.ts";
import { CommitNode } from "./commit-node.ts";

/** One transaction with participants on the nodes `sites`. Unless `isWorking`, the search begins when the coordinator asks for the votes. */
export function commitScope({
  termination,
  sites = "bc",
  Node = CommitNode,
  isWorking,
  setup: more,
  prepare,
  ...scope
}) {
  const setup = freeze({ termination, sites, acceptors: "abc", ...more });
  // With a shared participant, three-phase commit falls back to two phases.
  const decider = termination === "quorum" && setup.shared ? "coordinator" : termination;
  return {
    nodes: "abc",
    create: (id) => new Node(id, setup),
    codec: Message,
    prepare(scene) {
      for (const id of sites.repeat(2)) scene.act(id, "work");
      if (!isWorking) scene.act("a", "commit");
      prepare?.(scene);
    },
    check(views, state) {
      checkDecisions(views, sites);
      if (decider === "quorum" || decider === "paxos") checkDisks(views, setup);
      noteSituations(views, state.reach);
      checkTermination(state, { ...setup, termination: decider });
    },
    ...scope,
  };
}

const decisionsOf = (views) => views.flatMap(({ state, outcomes }) => [state, ...outcomes]);

function checkDecisions(views, sites, when = "") {
  const [commits, aborts] = ["committed", "aborted"].map((one) => decisionsOf(views).includes(one));
  demand(!(commits && aborts), `AC1: one node commits and another aborts${when}`);
  const agrees = ({ id, votes }) => !sites.includes(id) || (votes.length === 1 && votes[0] !== "no");
  demand(!commits || views.every(agrees), `AC3: the transaction commits without all votes${when}`);
  demand(
    !aborts || views.some(({ hasFailed }) => hasFailed),
    `AC4: the transaction aborts without a failure${when}`,
  );
}

/** Shows a missing write at once, and not only after a crash and another election. */
function checkDisks(views, { acceptors }) {
  const stored = views.filter(
    ({ disk, isReplaced }) => isReplaced || disk.membership?.standing.commit,
  ).length;
  const commits = views.some(({ state }) => state === "committed");
  demand(
    !commits || 2 * stored > acceptors.length,
    "a participant commits before a majority has stored the attempt",
  );
  const open = views.flatMap(({ disk: { membership } }) =>
    membership?.decided === false ? membership.standing : [],
  );
  demand(
    open.every((one) => open.every((other) => one.attempt !== other.attempt || one.commit === other.commit)),
    "two attempts with the same number differ",
  );
}

/** AC5: the nodes decide once they can reach each other. If a majority decides, any two nodes are enough. */
function checkTermination(
  { scene: copy, reach },
  { termination, sites, acceptors, voters = acceptors, superior },
) {
  const majorities = ["abc", "ab", "ac", "bc"].filter(
    (ids) => 2 * [...voters].filter((id) => ids.includes(id)).length > voters.length,
  );
  for (const ids of termination === "coordinator" ? ["abc", "bc"] : majorities) {
    const scene = copy();
    const isWaiting = (id) =>
      scene.view(id).state === "prepared" || (ids === "abc" && scene.view(id).open > 0);
    const hasLostFolder = [..."abc"].some((id) => scene.view(id).isReplaced);
    const mayBlock = hasLostFolder || (termination === "coordinator" && ids === "bc");
    for (const id of ids) scene.finishJobs(id);
    for (const id of ids) if (scene.can(id, "reachPrimary")) scene.act(id, "reachPrimary");
    if (ids.includes("a") && scene.can("a", "giveUp")) scene.act("a", "giveUp");
    if (ids.includes("a") && superior) scene.act("a", `conclude ${scene.view("a").conclusion ?? "abort"}`);
    for (let round = 0; round < (mayBlock ? 3 : 12) && [...ids].some(isWaiting); round++)
      for (const id of ids) {
        if (scene.can(id, "timeout")) scene.act(id, "timeout");
        scene.settle(ids);
      }
    const isBlocked = [...ids].some(isWaiting);
    demand(mayBlock || !isBlocked, `AC5: the nodes ${ids} do not finish the transaction from here`);
    reach("participants block without the coordinator", isBlocked);
    const views = [..."abc"].map((id) => scene.view(id));
    checkDecisions(views, sites, ` when the nodes ${ids} continue from here`);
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
  reach("attempt to commit loses", attempts.some((one) => one?.commit) && decisions.includes("aborted"));
}
