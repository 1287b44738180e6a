import { voters } from "@coterie/consensus-suites/test/running-cores";
import { Members } from "@coterie/log-engine";
import { judgeDisagreement, withRecovery } from "@coterie/replication/test/internals";
import test from "ava";

const [same, other] = ["a, b, c", "b, x"];

/** a judges a message from b. Its group began with a, b and c. */
const rows = [
  // The message, what differs from a listed voter of three without a leader, and whether it stops.
  ["other", { toVoter: true }, false],
  ["leader", {}, false],
  ["leader", { added: true }, false],
  ["leader", { added: true, voting: "bc" }, true],
  ["leader", { toVoter: true }, true],
  ["leader", { toVoter: true, leader: "c" }, false],
  ["leader", { toVoter: true, leader: "a", voting: "a" }, true],
  ["leader", { added: true, leader: "a", voting: "a" }, false],
  ["refusal", {}, false],
  ["refusal", { refusedBy: "b" }, false],
  ["refusal", { refusedBy: "c" }, true],
  ["refusal", { refusedBy: "c", leader: "a" }, false],
  ["refusal", { isInUse: true }, false],
  ["refusal", { lastIndex: 0 }, false],
  ["refusal", { isInUse: true, lastIndex: 0 }, true],
  ["refusal", { isInUse: true, lastIndex: 0, voting: "ac" }, false],
];

test("a leader that knows nothing of a recovery does not stop its survivor", (t) => {
  const firstMembers = withRecovery(same, 2 ** 20);
  const members = new Members(0, { voters: voters("a"), outgoing: [], learners: [], firstMembers });
  const message = { from: "b", kind: "leader", there: same, introduction: { toVoter: true } };
  t.false(judgeDisagreement({ id: "a", members, leader: "a", folder: {} }, message).stops);
});

test("only a leader that has heard an adopted folder stops it", (t) => {
  const members = new Members(0, {
    voters: voters(..."abc"),
    outgoing: [],
    learners: [],
    firstMembers: same,
  });
  const member = { id: "a", members, leader: null, folder: { isAdopted: true, mark: 7 } };
  const stops = (refusedBy) =>
    judgeDisagreement(member, {
      from: "b",
      kind: "leader",
      there: same,
      introduction: { toVoter: true, refusedBy },
    }).stops;
  t.deepEqual([undefined, 6, 7].map(stops), [false, false, true]);
});

test("a member stops for another group only if it belongs there too and has no leader, or cannot be elected", (t) => {
  for (const row of rows) {
    const [kind, facts, stops] = row;
    const {
      voting = "abc",
      refusedBy = "",
      isInUse = false,
      lastIndex = 1,
      leader = null,
      ...introduction
    } = facts;
    const members = new Members(0, {
      voters: voters(...voting),
      outgoing: [],
      learners: [],
      firstMembers: same,
    });
    const disagreeing = new Map([...refusedBy].map((id) => [id, 0]));
    const member = { id: "a", members, disagreeing, leader, folder: {}, log: { lastIndex } };
    t.deepEqual(
      judgeDisagreement(member, { from: "b", kind, there: other, isInUse, introduction }),
      { here: same, there: other, stops },
      JSON.stringify(row),
    );
  }
});
