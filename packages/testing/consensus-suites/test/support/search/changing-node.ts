import { weightOf } from "@coterie/log-engine/internal";
import { ReplacedNode } from "./replaced-node.ts";

/** A member that changes the members in all ways that its callers can. */
export class ChangingNode extends ReplacedNode {
  /** Whether a caller has asked for a change in the current step. */
  isCalled = false;

  actions() {
    const { role, members } = this.core.s;
    const actions = super.actions().filter(({ kind }) => kind !== "leaveJoint" || members.isJoint);
    if (role !== "leader" || members.isJoint || this.stop !== undefined) return actions;
    const own = members.learners.length > 1 ? ["promoteAll"] : [];
    for (const id of this.setup.nodes) {
      const roles = members.all.includes(id)
        ? ["none", members.isVoter(id) ? "learner" : "voter"]
        : ["learner", "voter", "witness"];
      own.push(...roles.map((next) => `assign ${id} ${next}`));
    }
    if (members.all.length < this.setup.nodes.length) own.push("probe");
    for (const id of members.learners) own.push(...members.voters.map((old) => `assign ${id} voter ${old}`));
    own.push(...this.setup.quorums.map((_, at) => `setQuorum ${at}`));
    own.push(...this.setup.lists.map((_, at) => `setMembers ${at}`));
    return [...actions, ...own.map((name) => ({ name, kind: name.split(" ")[0] }))];
  }

  step(input) {
    super.step(input);
    this.isCalled = false;
  }

  changeMembers(wanted) {
    this.isCalled = true;
    return this.core.changeMembers({ explicitLeave: this.setup.explicitLeave, ...wanted }, this.now) > 0;
  }

  memberOf(id, witness = false) {
    return { id, address: "", priority: this.setup.first.priorities?.[id], witness };
  }

  voterOf(id, witness) {
    return {
      ...this.memberOf(id, witness),
      ...(this.core.inspection.members.weights && { set: 0, weight: 1 }),
    };
  }

  /** Gives a node a role, and removes `leaving` in the same change. */
  assign(id, role, leaving) {
    const { configuration } = this.core.inspection.members;
    const others = (members) => members.filter((member) => member.id !== id && member.id !== leaving);
    const [voters, learners] = [others(configuration.voters), others(configuration.learners)];
    if (role === "learner") learners.push(this.memberOf(id));
    else if (role !== "none") voters.push(this.voterOf(id, role === "witness"));
    this.changeMembers({ voters, learners });
  }

  promoteAll() {
    const { configuration, learners } = this.core.inspection.members;
    const voters = [...configuration.voters, ...learners.map((id) => this.voterOf(id))];
    this.reach("several learners are promoted", this.changeMembers({ voters, learners: [] }));
  }

  setQuorum(at) {
    const { weights, commitQuorum = 0 } = this.setup.quorums[at];
    const { voters, learners } = this.core.inspection.members.configuration;
    const weighted = voters.map(({ set, weight, ...voter }) => ({
      ...voter,
      ...weightOf(voter.id, weights),
    }));
    this.changeMembers({ voters: weighted, learners, commitQuorum, explicitLeave: false });
  }

  /** Replaces the voters, the learners and the quorum at once. */
  setMembers(at) {
    const { voters, learners, witness, weights, commitQuorum = 0 } = this.setup.lists[at];
    const member = (id) => this.memberOf(id, id === witness);
    const weighted = voters.map((id) => ({ ...member(id), ...weightOf(id, weights) }));
    const wanted = { voters: weighted, learners: learners.map(member), commitQuorum };
    this.reach("whole list of members is accepted", this.changeMembers(wanted));
  }

  observe() {
    super.observe();
    const { members, role, commit, termStart } = this.core.s;
    if (role !== "leader" || commit < Math.max(members.index, termStart)) return;
    this.reach("leader commits with weights", members.weights !== undefined);
    this.reach("leader commits with a commit quorum", members.commitQuorum !== undefined);
    this.reach("leader commits with a witness", members.witness !== null);
  }
}
