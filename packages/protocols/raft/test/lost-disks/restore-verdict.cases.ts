// How a restored member gets its vote back, as a table. Each letter is a node, and the restored member is a.
import { Members } from "@coterie/log-engine";
import test from "ava";
import { restoreVerdictOf } from "../../src/core/lost-disks/restore-verdict.ts";

/** `sure` and `unsure` are the nodes that have reported. */
function factsOf({ voters, outgoing = "", learners = "", sure = "", unsure = "", ...quorums }) {
  const list = (ids: string) => [...ids].map((id) => ({ id }));
  const lists = { voters: list(voters), outgoing: list(outgoing), learners: list(learners) };
  const reports = new Map([...sure, ...unsure].map((id) => [id, { isUnsure: unsure.includes(id) }]));
  return { id: "a", members: new Members(1, { ...lists, ...quorums }), reports };
}

const notVoter = { kind: "notVoter" };
const wait = { kind: "waitForReports" };
const othersConfirm = { kind: "othersConfirm" };
const untrusted = { kind: "logsUntrusted" };
const compare = { kind: "compareLogs", areAllRestored: false, mustSkipTerms: false };
const compareAndSkip = { ...compare, mustSkipTerms: true };
const allRestored = { ...compareAndSkip, areAllRestored: true };

for (const [what, facts, verdict] of [
  ["a learner", { voters: "bc", learners: "a", sure: "bc" }, notVoter],
  ["a removed voter", { voters: "bc" }, notVoter],

  ["a voter without reports", { voters: "abc" }, wait],
  ["a voter that lacks one report of four", { voters: "abcde", sure: "bcd" }, wait],
  ["a voter that lacks an outgoing voter's report", { voters: "abc", outgoing: "abd", sure: "bc" }, wait],

  ["one of three", { voters: "abc", sure: "bc" }, othersConfirm],
  ["two of five", { voters: "abcde", unsure: "b", sure: "cde" }, othersConfirm],
  ["an outgoing voter", { voters: "bcd", outgoing: "abc", sure: "bcd" }, othersConfirm],

  ["two of three", { voters: "abc", unsure: "b", sure: "c" }, untrusted],
  ["three of five", { voters: "abcde", unsure: "bc", sure: "de" }, untrusted],
  ["a voter that commits alone", { voters: "abc", commitQuorum: 1, sure: "bc" }, untrusted],

  ["one of two", { voters: "ab", sure: "b" }, compare],
  ["two of four", { voters: "abcd", unsure: "b", sure: "cd" }, compare],
  ["one of three that all must commit", { voters: "abc", commitQuorum: 3, sure: "bc" }, compare],
  ["a voter that the outgoing voters need", { voters: "abc", outgoing: "ab", sure: "bc" }, compare],
  [
    "two of three that all must commit",
    { voters: "abc", commitQuorum: 3, unsure: "b", sure: "c" },
    compareAndSkip,
  ],

  ["all of three", { voters: "abc", unsure: "bc" }, allRestored],
  ["all voters, with a sure learner", { voters: "ab", learners: "c", unsure: "b", sure: "c" }, allRestored],
  ["a sole voter", { voters: "a" }, allRestored],
  ["a sole voter with a silent learner", { voters: "a", learners: "b" }, allRestored],
])
  test(`the verdict after a restore of ${what} is "${verdict.kind}"`, (t) => {
    t.deepEqual(restoreVerdictOf(factsOf(facts)), verdict);
  });
