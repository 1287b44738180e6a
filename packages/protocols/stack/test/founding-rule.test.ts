import test from "ava";
import {
  afterProposal,
  beginsWithCluster,
  hasAgreed,
  isListed,
  listToPropose,
} from "../src/groups/founding-rule.ts";

// The count orders ballots, and the proposer breaks a tie.
const [low, middle, high] = [
  { count: 9, by: "z" },
  { count: 10, by: "a" },
  { count: 10, by: "b" },
];
const first = [{ id: "a" }, { id: "b" }];
const list = [
  { id: "a", mark: 0 },
  { id: "b", mark: 2 },
];
const other = [{ id: "a", mark: 3 }];
const promised = { mark: 1, promised: middle };
const accepted = { ...promised, accepted: { ballot: middle, list } };

test("an acceptor agrees unless it has promised a higher ballot or knows the chosen list", (t) => {
  const replaced = { mark: 1, promised: high, accepted: { ballot: high, list: other } };
  // A row without a next standing is a refusal, which changes nothing.
  for (const [what, standing, proposal, next] of [
    ["the first promise draws a mark", {}, { ballot: low }, { mark: 7, promised: low }],
    ["a later promise keeps the mark", promised, { ballot: high }, { mark: 1, promised: high }],
    ["a mark of 0 is a mark", { mark: 0, promised: low }, { ballot: high }, { mark: 0, promised: high }],
    ["a repeated request", promised, { ballot: middle }, promised],
    ["a lower count", promised, { ballot: low }],
    ["a lower proposer", { mark: 1, promised: high }, { ballot: middle }],
    ["the promised ballot's list", promised, { ballot: middle, list }, accepted],
    ["a lower ballot's list", accepted, { ballot: low, list: other }],
    ["a higher ballot's list", accepted, { ballot: high, list: other }, replaced],
    ["a promise keeps the accepted list", accepted, { ballot: high }, { ...accepted, promised: high }],
    ["a folder that was emptied between the phases", {}, { ballot: middle, list }, { ...accepted, mark: 7 }],
    ["a promise after the choice", { chosen: list }, { ballot: high }],
    ["a list after the choice", { ...accepted, chosen: list }, { ballot: middle, list: other }],
  ]) {
    const answer = afterProposal(Object.freeze(standing), { group: "g", ...proposal }, 7);
    t.deepEqual(answer, next ?? standing, what);
    t.is(hasAgreed(answer, proposal.ballot), next !== undefined, what);
  }
});

test("a proposer repeats the latest accepted list, or else lists the folders that stay", (t) => {
  const a = (accepted, stays = true) => ({ id: "a", standing: { mark: 5, accepted }, stays });
  const b = (accepted, stays = true) => ({ id: "b", standing: { mark: 6, accepted }, stays });
  const [earlier, later] = [
    { ballot: low, list: other },
    { ballot: middle, list },
  ];
  for (const [what, promises, expected] of [
    [
      "no accepted list",
      [a(), b()],
      [
        { id: "a", mark: 5 },
        { id: "b", mark: 6 },
      ],
    ],
    ["a node leaves", [a(), b(undefined, false)], [{ id: "a", mark: 5 }]],
    ["all nodes leave", [a(undefined, false)], undefined],
    ["one accepted list", [a(), b(later)], list],
    ["the later list comes first", [a(later), b(earlier)], list],
    ["the later list comes last", [a(earlier), b(later)], list],
    ["the proposer breaks a tie", [a(later), b({ ballot: high, list: other })], other],
    ["only a leaving node has accepted", [a(), b(later, false)], list],
  ])
    t.deepEqual(listToPropose(promises), expected, what);
});

test("a list names folders, not ids", (t) => {
  for (const [what, chosen, id, mark, hasFoundedCluster, expected] of [
    ["a founder of the cluster", first, "a", undefined, true, true],
    ["its replacement", first, "a", undefined, false, false],
    ["an added node", first, "c", undefined, false, false],
    ["the folder that has promised", list, "a", 0, false, true],
    ["a replacement without a promise", list, "a", undefined, false, false],
    ["a replacement with a promise", list, "a", 7, false, false],
    ["a replacement that has founded a cluster by mistake", list, "a", 7, true, false],
    ["another node with the same mark", list, "c", 2, true, false],
  ])
    t.is(isListed(chosen, { id, mark, hasFoundedCluster }), expected, what);
});

test("only the founding process of an unchanged cluster begins a group without an agreement", (t) => {
  const a = { id: "a", state: "member" };
  const b = { id: "b", state: "member" };
  for (const [what, stored, isFounding, nodes, expected] of [
    ["the first start", undefined, true, [a, b], true],
    ["a restart", undefined, false, [a, b], false],
    ["a promise", promised, true, [a, b], false],
    ["a node joins", undefined, true, [a, b, { id: "c", state: "joining" }], false],
    ["a node was added", undefined, true, [a, b, { id: "c", state: "member" }], false],
    ["a founder leaves", undefined, true, [a, { ...b, state: "leaving" }], false],
    ["a founder was removed", undefined, true, [a, { ...b, state: "removed" }], false],
  ])
    t.is(beginsWithCluster(stored, { isFounding, founders: ["a", "b"], nodes }), expected, what);
});
