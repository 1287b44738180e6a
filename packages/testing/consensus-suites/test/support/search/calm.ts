// At the end of a walk, the faults end. If a quorum of listed folders is left, the group must recover by itself. Otherwise it must
// take the way out that it names: the adoption of all folders.
import { surroundingsOf } from "./histories.ts";
import { startsWith } from "./names.ts";
import { checkMembers, pastOf } from "./properties.ts";
import { lists, mayCommit, mayElect, quorumsOf } from "./quorums.ts";

const roundsMax = 60;

export function checkCalm(scene, setup, reach) {
  const ids = [...setup.nodes];
  const views = () => ids.map((id) => scene.view(id));
  const replace = (id, action) => scene.act(id, `${action} ${surroundingsOf(id, views(), pastOf(views()))}`);
  for (const { id, isOld } of views()) if (isOld) scene.act(id, "upgrade confirmed");
  for (const id of ids) scene.finishJobs(id);
  scene.loseMessages();
  if (views().some((view) => hasOtherKind(view, views()))) return;
  const mustRecover = hasQuorum(views(), setup);
  if (!mustRecover) {
    const kept = views().find(
      (view) => view.disk.log.length > 0 && !view.isWitness && view.voters.includes(view.id),
    );
    // An adoption needs a voter that has the entries. It cannot use folders of another history, or with other voters.
    // A witness that is ahead of the other folders would stop.
    const fits = ({ id, history, voters, isWitness, log }) =>
      history === kept.history &&
      voters === kept.voters &&
      voters.includes(id) &&
      (!isWitness || startsWith(kept.log, log));
    for (const { id, isWitness } of views())
      if (kept !== undefined && fits(scene.view(id))) replace(id, "adopt");
      else if (kept === undefined && setup.first.voters.includes(id)) replace(id, "empty founder");
      else replace(id, isWitness ? "empty witness" : "empty joiner");
  }
  for (let round = 0; round < roundsMax && !isWhole(views()); round++) {
    playRound(scene, ids, round);
    // No node can tell the history of a copy from before its first commit.
    for (const { id, isNameless } of views())
      if (
        isNameless &&
        views().some(({ obstacle }) => obstacle?.includes(`${id} is a copy from another history`))
      )
        replace(id, "empty joiner");
    checkMembers(views(), { first: views().map((view) => ({ ...view, committed: [], former: [] })), reach });
  }
  if (!isWhole(views())) {
    const way = mustRecover ? "by itself" : "by an adoption of all";
    throw new Error([`the group does not recover ${way}`, ...views().map(describe)].join("\n"));
  }
  reach("votes return without help", mustRecover && views().some(({ kind }) => kind !== "first"));
  reach("adoption ends a wait", !mustRecover);
}

/** A node that is started as a witness cannot take a full member's place, nor the other way round. */
const hasOtherKind = ({ id, isWitness }, views) =>
  views.some(({ configuration: { voters, outgoing, learners } }) =>
    [...voters, ...outgoing, ...learners].some((member) => member.id === id && !member.witness === isWitness),
  );

function hasQuorum(views, { first, hasty = "" }) {
  const { histories, beginnings, folders } = pastOf(views);
  // Founders with `needsAllFounders: false` count only each other, so they can elect a leader that cannot commit.
  const vouching = first.voters.filter((id) => hasty.includes(id)).length;
  const areTooFew = vouching > 0 && vouching < first.commitQuorum;
  if (histories.size === 0) return folders.length === views.length && first.voters.length > 0 && !areTooFew;
  const [[history, committed], ...others] = histories;
  if (others.length > 0 || beginnings.some((one) => one.entry !== undefined && one.history !== history))
    return false;
  const isInPlace = (voter) => views.some(({ disk }) => lists(voter, disk));
  const isLeft = (quorums) =>
    mayElect(quorums, isInPlace) &&
    mayCommit(quorums, isInPlace) &&
    // A witness may be ahead of all full members that are left.
    quorums.every(({ voters }) => !voters.some(({ witness }) => witness) || voters.every(isInPlace));
  const decided = committed.findLastIndex(({ name }) => name.includes("members")) + 1;
  const possible = folders.flatMap((folder) =>
    folder.history === history && folder.membersIndex >= decided ? [quorumsOf(folder)] : [],
  );
  return [committed.at(-1).quorums, ...possible].every(isLeft);
}

/** Whether a leader has committed its log, and each of its voters is ready with its own mark. */
function isWhole(views) {
  const leader = leaderOf(views);
  if (leader === undefined || leader.commitIndex < leader.log.length) return false;
  const { voters, outgoing } = leader.configuration;
  const isReady = ({ id, mark }) => {
    const { disk, isUnconfirmed, commitIndex } = views.find((view) => view.id === id);
    return disk.mark === mark && !isUnconfirmed && commitIndex === leader.commitIndex;
  };
  return outgoing.length === 0 && voters.every(isReady);
}

const leaderOf = (views) => views.filter(({ role }) => role === "leader").sort((a, b) => b.term - a.term)[0];

/** The leader's timer fires, or else that of the next node. All messages and answers of peers arrive. */
function playRound(scene, ids, round) {
  const views = ids.map((id) => scene.view(id));
  const act = (id, action) => {
    if (scene.can(id, action)) scene.act(id, action);
    scene.settle(ids);
  };
  const leader = leaderOf(views)?.id;
  if (leader === undefined) act(ids[round % ids.length], "campaign");
  else
    for (const action of ["timeout", "leaveJoint", ...ids.map((id) => `endTransfer ${id}`)])
      act(leader, action);
  for (const id of ids) {
    for (const peer of ids) if (scene.view(peer).log.length === 0) act(id, `askPeer ${peer}`);
    act(id, "peersAgree");
  }
}

const describe = ({ disk, role, term, history, log, commitIndex, voters, stop, obstacle = "" }) =>
  `  ends: ${disk.id} ${disk.mark}, ${stop ?? role} in ${term} of ${history}, voters ${voters}, ${commitIndex} of ${log.length} committed. ${obstacle}`;
