// Random schedules for groups whose members have rare roles. Members fall behind, and then have to elect a leader.
import assert from "node:assert/strict";
import { seededRandom } from "@coterie/host";
import { EntryKind } from "@coterie/log-engine";
import { Situations } from "@coterie/test-support/situations";
import { commands } from "./driven-cores.ts";

const weighted = (...weights) => weights.map(([set, weight]) => ({ set, weight }));

/** The roles of a, b, c and so on. `decides` says whether these members are a quorum. Default: most voters. */
export const groups = [
  { name: "a witness among three", roles: [{}, {}, { witness: true }] },
  {
    name: "a witness among five, and priorities",
    roles: [{}, { witness: true }, { priority: 1 }, {}, { priority: 2 }],
  },
  { name: "a witness and a learner", roles: [{}, { witness: true }, {}, { learner: true }] },
  {
    name: "weights",
    roles: weighted([0, 3], [0, 1], [0, 1], [0, 2], [0, 0]),
    decides: (some) => some.reduce((sum, { weight }) => sum + weight, 0) > 3,
  },
];

/** Throws if a schedule breaks a rule. Returns the rare situations that no schedule has reached. */
export function tryRoles(Cores, group) {
  const situations = new Situations(
    "a voter that is behind campaigns",
    "no quorum",
    "a quorum without the last leader",
  );
  for (let seed = 0; seed < 4; seed++)
    try {
      run(Cores, group, seededRandom(`${group.name}/${seed}`), situations);
    } catch (error) {
      throw new Error(`seed ${seed}: ${error.message}`, { cause: error });
    }
  return situations.missed;
}

function run(Cores, { roles, decides }, random, situations) {
  const all = roles.map((role, i) => ({ id: "abcde"[i], address: "", ...role }));
  const voters = all.filter(({ learner }) => !learner);
  const full = voters.filter(({ witness }) => !witness);
  const isQuorum = decides ?? ((some) => some.length * 2 > voters.length);
  const pick = (values) => values[random.between(0, values.length - 1)];
  const cores = new Cores(
    voters.map(({ id }) => id),
    { witness: all.find(({ witness }) => witness)?.id, messageBytesMax: 150 },
  );
  const learners = all.filter(({ learner }) => learner);
  for (const { id } of learners) cores.join(id);
  /** The members that reach each other. */
  let connected = all;
  const isConnected = (id) => connected.some((member) => member.id === id);
  /** The longest sequence of commands that a member has applied. */
  let history = [];

  function check() {
    for (const { id, witness, learner } of all) {
      const member = cores.get(id);
      const { role, log } = member.is;
      assert.ok(role !== "leader" || !(witness || learner), `${id} leads`);
      for (let index = log.base.index + 1; index <= log.lastIndex; index++)
        if (log.entry(index)?.kind === (witness ? EntryKind.COMMAND : EntryKind.WITHHELD))
          assert.fail(`entry ${index} of ${id} does not fit its role`);
      const applied = commands(member);
      if (applied.length > history.length) history = [...history, ...applied.slice(history.length)];
      assert.deepEqual(applied, history.slice(0, applied.length), `${id} applies other commands`);
    }
  }

  /** Delivers messages in any order, and lets time pass until `isDone`. Returns whether it came to that. */
  function pass(ms, isDone = () => false) {
    for (const end = cores.now + ms; cores.now < end; cores.now += 250) {
      for (const { id } of all) {
        cores.get(id).core.advance(cores.now);
        cores.drain(id);
      }
      for (let count = 0; cores.network.length > 0; count++) {
        assert.ok(count < 10_000, "the network does not settle");
        const [envelope] = cores.network.splice(random.between(0, cores.network.length - 1), 1);
        if (isConnected(envelope.from) && isConnected(envelope.to)) cores.receive(envelope);
      }
      check();
      if (isDone()) return true;
    }
    return false;
  }

  assert.ok(pass(10_000, () => cores.leader?.is.commitIndex > 0));
  cores.leader.core.changeMembers({ voters, learners }, cores.now);
  pass(2_000);
  assert.equal(cores.leader.is.members.all.length, all.length);

  for (let round = 0; round <= 12; round++) {
    const last = cores.leader?.id;
    // With weights, a few members can be a quorum.
    const share = decides ? 0.5 : 0.8;
    connected = all.filter(({ id }) => round === 12 || random.float() < (id === last ? 0.4 : share));
    const present = full.filter(({ id }) => isConnected(id));
    if (present.length === 0) continue;
    const extent = ({ id }) => cores.get(id).is.log.last;
    const byLog = (one, other) =>
      extent(one).term - extent(other).term || extent(one).index - extent(other).index;
    const electors = voters.filter(({ id }) => isConnected(id));
    const furthest = electors.toSorted(byLog).at(-1);
    // Entries that only a witness has reported stop the group, until a member with their commands is back.
    const canDecide = isQuorum(electors) && present.some((member) => byLog(member, furthest) === 0);
    const [behind] = present.toSorted(byLog);
    if (random.float() < 0.7) {
      situations.reach("a voter that is behind campaigns", canDecide && byLog(behind, furthest) < 0);
      // After a restart, no member waits for the last leader.
      for (const { id } of connected) cores.restart(id);
      cores.now += 2_000;
      cores.get(behind.id).core.campaign(cores.now);
      cores.drain(behind.id);
      cores.settle(({ from, to }) => isConnected(from) && isConnected(to));
    }
    const texts = Array.from({ length: random.between(1, 4) }, (_, i) => `command ${round}.${i}`);
    const leads = ({ id }) => cores.get(id).is.role === "leader";
    pass(3_000);
    if (canDecide)
      assert.ok(
        pass(30_000, () => present.some(leads)),
        `round ${round} has no leader`,
      );
    const proposer = present.find(leads) ?? pick(present);
    for (const text of texts) cores.propose(proposer.id, text);
    const hasAll = ({ id, witness }) =>
      witness || texts.every((text) => commands(cores.get(id)).includes(text));
    const isApplied = pass(canDecide ? 30_000 : 2_000, () => connected.every(hasAll));
    if (canDecide) assert.ok(isApplied, `the commands of round ${round} are not applied`);
    if (!isQuorum(electors))
      assert.ok(!history.includes(texts[0]), `round ${round} commits without a quorum`);
    situations.reach("no quorum", !isQuorum(electors));
    situations.reach("a quorum without the last leader", canDecide && last && !isConnected(last));
  }
  assert.equal(new Set(history).size, history.length, "a command is applied twice");
}
