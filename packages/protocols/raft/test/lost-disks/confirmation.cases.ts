// Which welcomes count and whether they confirm a new folder, as a table. Each letter is a node, and a has the new folder.
import { Members } from "@coterie/log-engine";
import test from "ava";
import { confirmationOf, countedWelcomes } from "../../src/core/lost-disks/confirmation.ts";

/** One of three voters, which has waited for all replies. Each row changes some of these facts. */
const usual = {
  voters: "abc",
  outgoing: "",
  // The voters that have sent a welcome.
  sure: "",
  unsure: "",
  // Those of them that have seen an election, and the floors that a lacks.
  begun: "",
  floors: {},
  hasWaited: true,
  isRefused: false,
  isRefusedFounder: false,
  needsAllFounders: false,
  hasLeader: false,
  hasLog: true,
};

function factsOf({
  voters,
  outgoing,
  commitQuorum,
  outgoingCommitQuorum,
  sure,
  unsure,
  begun,
  floors,
  weights,
}) {
  const list = (ids: string) =>
    [...ids].map((id) => ({ id, ...(weights && { set: 0, weight: weights[id] }) }));
  const lists = { voters: list(voters), outgoing: list(outgoing), learners: [] };
  const members = new Members(1, { ...lists, commitQuorum, outgoingCommitQuorum });
  const welcomeOf = (id: string) => ({
    isUnsure: unsure.includes(id),
    hasBegun: begun.includes(id),
    missingFloor: floors[id],
  });
  return {
    id: "a",
    members,
    welcomes: new Map([...sure, ...unsure].sort().map((id) => [id, welcomeOf(id)])),
  };
}

const wait = { kind: "wait" };
const confirm = { kind: "confirm" };
const catchUp = (floor) => ({ kind: "catchUp", floor });
const early = { index: 9, term: 1 };
const late = { index: 5, term: 2 };
const founding = { needsAllFounders: true, sure: "bc" };
const five = { voters: "abcde", commitQuorum: 2 };
const heavy = { weights: { a: 3, b: 1, c: 1 } };
const shrinking = { outgoing: "abcde", outgoingCommitQuorum: 2, commitQuorum: 2 };

for (const [what, changes, counted, verdict] of [
  ["all voters, before the wait is over", { sure: "bc", hasWaited: false }, "bc", confirm],
  ["a majority, before the wait is over", { sure: "b", hasWaited: false }, "b", wait],
  ["a majority", { sure: "b" }, "b", confirm],
  ["a majority, with a refusal", { sure: "b", isRefused: true }, "b", wait],
  ["a minority", { voters: "abcde", sure: "b" }, "b", wait],
  ["a majority that is no election quorum", { ...five, sure: "bc" }, "bc", wait],
  ["only the new voters of a joint configuration", { outgoing: "ade", sure: "bc" }, "bc", wait],
  ["no voter, for a sole voter", { voters: "a", hasWaited: false }, "", confirm],
  ["no voter, for a node without members", { voters: "" }, "", wait],

  ["all founders", founding, "bc", confirm],
  ["all founders but one", { ...founding, sure: "b" }, "b", wait],
  ["all founders, after an election", { ...founding, begun: "c" }, "bc", wait],
  ["a founder, under a leader", { ...founding, sure: "b", begun: "b", hasLeader: true }, "b", confirm],
  ["a founder, while another's host refuses", { sure: "b", isRefusedFounder: true }, "b", wait],

  // Under a configuration from before its removal, a new folder would count as its former self.
  ["a voter with a missing floor", { sure: "b", floors: { b: early } }, "b", catchUp(early)],
  ["voters with different floors", { sure: "bc", floors: { b: early, c: late } }, "bc", catchUp(late)],
  ["an uncounted voter with a floor", { sure: "b", unsure: "c", floors: { c: late } }, "b", catchUp(late)],
  ["a minority with a floor", { voters: "abcde", sure: "b", floors: { b: early } }, "b", wait],

  // A returning voter gets an old configuration in which it outweighed all others, and would elect itself.
  ["no voter, for a voter that is a quorum", heavy, "", wait],
  ["no voter, for a founder that is a quorum", { ...heavy, hasLog: false }, "", confirm],
  ["one voter, for a voter that is a quorum", { ...heavy, sure: "b" }, "b", confirm],

  // An emptied founder would be confirmed, and elect a voter that has missed both removals.
  ["a node that joins with a new folder", { unsure: "b" }, "", wait],

  // A returning learner that holds its former members would be confirmed by another emptied node.
  ["emptied voters only, under a leader", { unsure: "bc", hasLeader: true }, "", wait],
  ["an unconfirmed incoming voter", { outgoing: "c", voters: "abcd", sure: "c", unsure: "b" }, "bc", confirm],
  ["an unconfirmed outgoing voter", { outgoing: "abd", sure: "c", unsure: "b" }, "c", wait],

  // The old voters can end the joint configuration alone, but an election needs the new voters.
  ["a commit quorum and another new voter", { ...five, sure: "cd", unsure: "b" }, "bcd", confirm],
  ["less than a commit quorum and new voters", { ...five, sure: "d", unsure: "bc" }, "d", wait],

  // With three new voters and an old voter down, the confirmed voters are too few for a majority.
  [
    "a commit quorum and two new voters",
    { ...five, voters: "abcdef", sure: "de", unsure: "bc" },
    "bcde",
    confirm,
  ],

  // After a second change, all voters of the new configuration may be waiting to be confirmed.
  ["an outgoing commit quorum and new voters", { ...shrinking, sure: "de", unsure: "bc" }, "bcde", confirm],

  // With majorities, two emptied voters would confirm each other, and an election could lose a write.
  [
    "an outgoing majority and an emptied voter",
    { voters: "ab", outgoing: "abcde", sure: "cde", unsure: "b" },
    "cde",
    wait,
  ],
])
  test(`the verdict on welcomes from ${what} is "${verdict.kind}"`, (t) => {
    const row = { ...usual, ...changes };
    const facts = factsOf(row);
    t.is(countedWelcomes(facts).join(""), counted);
    t.deepEqual(confirmationOf(facts, row), verdict);
  });
