import { plant } from "@coterie/simulation/plant";
import { planted as inWorlds } from "../../simulation/planted.ts";
import { planted as inTests } from "../planted.ts";

/** Bugs that take a missing record for a fact. */
const own = [
  {
    name: "takes-over-any-branch",
    scope: "takeover-other-deployment",
    file: "src/core/two-phase/participants-core.ts",
    find: " && !this.#options.arbiters.mayTakeOver(transaction, now)",
    replace: " && false",
  },
  {
    name: "asks-a-new-log",
    scope: "takeover-new-log",
    file: "src/core/replicated/replicated-decisions.ts",
    find: ", ...proof }",
    replace: " }",
  },
  {
    name: "prepares-unregistered",
    scope: "takeover-registration",
    file: "src/core/commit-core.ts",
    find: 'this.#own.isCommitted ? byAge : "wait"',
    replace: "byAge",
  },
  {
    name: "counts-a-new-folder",
    scope: "paxos-commit-replaced",
    file: "src/core/three-phase/quorum-core.ts",
    find: "!unsure.has(member)",
    replace: "true",
  },
  {
    name: "counts-a-new-folder-late",
    scope: "paxos-commit-late-outsider",
    file: "src/core/three-phase/quorum-core.ts",
    find: "!unsure.has(member)",
    replace: "!unsure.has(member) || this.#leads.get(id)?.number === 1",
  },
  {
    name: "counts-a-copy",
    scope: "3pc-restored-member",
    file: "src/core/three-phase/quorum-member.ts",
    find: "known.unsure === true",
    replace: "false",
  },
  {
    name: "counts-new-folders-once-all-answer",
    scope: "paxos-commit-lost-acceptor",
    file: "src/core/three-phase/quorum-core.ts",
    find: "2 * counted.length === members.length ||",
    replace: "true ||",
  },
  {
    name: "decides-with-other-acceptors",
    scope: "paxos-commit-other-acceptors",
    file: "src/core/three-phase/quorum-member.ts",
    find: "startOf(id) < acceptorsChangedAt || ",
    replace: "",
  },
  {
    name: "presumes-for-a-copy",
    scope: "2pc-restored",
    file: "src/core/two-phase/coordinator-core.ts",
    find: "if (originOf(id)!.log !== log)",
    replace: "if (false)",
  },
  {
    name: "aborts-a-forgotten-commit",
    scope: "2pc-forgotten-commit",
    file: "src/core/recent-commits.ts",
    find: "origin.serial <= last.serial",
    replace: "origin.serial < last.serial",
  },
  {
    name: "node-confirms-alone",
    scope: "2pc-failover",
    file: "src/core/two-phase/participants-core.ts",
    find: " && this.#options.shared.has(name))",
    replace: " && false)",
  },
  {
    name: "failure-confirms",
    scope: "2pc-failover",
    file: "src/core/two-phase/coordinator-core.ts",
    find: "if (unfinished(open).length > 0) return void this.#kept.add(open.id);",
    replace: "",
  },
  {
    name: "forgets-ended-commits",
    scope: "2pc-wrong-server",
    file: "src/core/two-phase/coordinator-core.ts",
    find: "if (hasCommitted(id))",
    replace: "if (false)",
  },
  {
    name: "trusts-each-confirmation",
    scope: "2pc-wrong-server",
    file: "src/core/two-phase/participants-core.ts",
    find: "this.#messages.done(name, transaction, false, true);",
    replace: "this.#messages.done(name, transaction, false);",
  },
  {
    name: "quorum-with-a-shared-participant",
    scope: "3pc-adopted",
    file: "src/core/commit-core.ts",
    find: " || hasShared",
    replace: "",
  },
  {
    name: "presumes-for-a-new-folder",
    scope: "3pc-replaced-member",
    file: "src/core/commit-core.ts",
    find: "unsure && hasThreePhases ? undefined : false",
    replace: "false",
  },
  {
    name: "presumes-despite-a-quorum",
    scope: "3pc-replaced-member",
    file: "src/core/commit-core.ts",
    find: "quorum.terminate(id, members, now);\n        return undefined;",
    replace: "return false;",
  },
  {
    name: "answers-for-a-lost-log",
    scope: "3pc-replaced-coordinator",
    file: "src/core/three-phase/quorum-member.ts",
    find: " || isFromLostLog(this.#options, id)",
    replace: "",
  },
  {
    name: "reuses-leader-numbers",
    scope: "paxos-commit-replaced-leader",
    file: "src/core/three-phase/quorum-core.ts",
    find: "this.#member.isUnsure(id) ? this.#options.createdAt : 0",
    replace: "0",
  },
];

/** Bugs that need several faults at once. */
const walked = [
  {
    name: "refuses-before-the-sync",
    file: "src/core/three-phase/quorum-member.ts",
    find: 'if (number < standing.elected || kind.$case === "elect") {',
    replace: `if (number < standing.elected) this.#emit(answer({ $case: "standing", value: standing }));
      else if (kind.$case === "elect") {`,
  },
  {
    name: "leads-without-its-own-promise",
    file: "src/core/three-phase/quorum-core.ts",
    find: " && !this.#lacksOwnPromise(lead);",
    replace: ";",
  },
  {
    name: "counts-a-recovered-vote",
    file: "src/core/two-phase/coordinator-core.ts",
    find: " && message.recovered)",
    replace: " && false)",
  },
  {
    name: "presumes-for-a-discarded-record",
    file: "src/core/two-phase/participant-messages.ts",
    find: " && !this.#arbiters.mayHaveDiscarded(transaction)",
    replace: "",
  },
  {
    name: "forces-after-a-timeout",
    file: "src/core/two-phase/participants-core.ts",
    find: "if (branch.isForceStored)",
    replace: "if (true)",
  },
].map((bug) => ({ ...bug, scope: "commit-walks" }));

/** Bugs from the package's tables, each with a scope that reveals it. */
export const bugs = {
  "tells-before-durable": "2pc-crashes",
  "hears-before-it-has-recovered": "2pc-slow-recovery",
  "commits-a-part": "2pc-crashes",
  "uncertain-says-abort": "2pc-timeouts",
  "presumes-commit": "2pc-timeouts",
  "no-majority": "3pc-new-leader",
  "ignores-earlier-attempts": "3pc-new-leader",
  "accepts-some-votes": "paxos-commit",
  "closing-aborts-a-decision": "2pc-closing",
  "forced-before-the-sync": "2pc-operator",
  "runs-late-work": "2pc-late-work",
  ...Object.fromEntries([...own, ...walked].map(({ name, scope }) => [name, scope])),
};

const all = [
  ...inWorlds,
  ...[...inTests, ...own, ...walked].map((bug) => ({
    ...bug,
    file: new URL(`../../${bug.file}`, import.meta.url),
  })),
];

export const plantBug = (name) => plant(all.find((bug) => bug.name === name));
