// Quorums as the papers define them. The checks do not use the product's functions, so that they notice a bug there.

/** Each set of voters that must agree, and how many of them commit an entry. */
export function quorumsOf({ configuration: { voters, outgoing, commitQuorum, outgoingCommitQuorum } }) {
  const quorum = (members, size) => ({ voters: members, size: size || majorityOf(members) });
  return [
    quorum(voters, commitQuorum),
    ...(outgoing.length > 0 ? [quorum(outgoing, outgoingCommitQuorum)] : []),
  ];
}

const majorityOf = (voters) => Math.floor(voters.length / 2) + 1;

/** Whether a voter of a configuration is this folder. A voter without a mark is any original folder of its id. */
export const lists = (voter, { id, mark, isOriginal }) =>
  voter.id === id && (voter.mark === undefined ? isOriginal : voter.mark === mark);

/** Whether the voters for which `agrees(voter)` holds can commit an entry, or confirm a leader. */
export const mayCommit = (quorums, agrees) => quorums.every((one) => areEnough(one, agrees, one.size));

/** Whether these voters can elect a leader. They must be a majority, and meet every commit quorum. */
export const mayElect = (quorums, agrees) =>
  quorums.every((one) =>
    areEnough(one, agrees, Math.max(majorityOf(one.voters), one.voters.length - one.size + 1)),
  );

/** With weights, a quorum has more than half of the weight in more than half of the sets that have any. */
function areEnough({ voters }, agrees, size) {
  const agreeing = voters.filter(agrees);
  if (voters[0]?.set === undefined) return agreeing.length >= size;
  const weightIn = (set, some) =>
    some.reduce((sum, one) => sum + (one.set === set ? (one.weight ?? 0) : 0), 0);
  const sets = [...new Set(voters.filter(({ weight }) => weight > 0).map(({ set }) => set))];
  return 2 * sets.filter((set) => 2 * weightIn(set, agreeing) > weightIn(set, voters)).length > sets.length;
}

/** Whether each election quorum of one configuration meets all quorums of the other. Tries every split of the folders. */
export function quorumsMeet(one, other) {
  const nameOf = ({ id, mark }) => `${id} ${mark}`;
  const folders = [...new Set([...one, ...other].flatMap(({ voters }) => voters.map(nameOf)))];
  for (let split = 0; split < 2 ** folders.length; split++) {
    const isLeft = (voter) => ((split >> folders.indexOf(nameOf(voter))) & 1) === 1;
    const isRight = (voter) => !isLeft(voter);
    if (mayElect(one, isLeft) && (mayElect(other, isRight) || mayCommit(other, isRight))) return false;
    if (mayCommit(one, isLeft) && mayElect(other, isRight)) return false;
  }
  return true;
}
