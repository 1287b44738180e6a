import { testFormerSelves } from "@coterie/consensus-suites/test/former-selves";
import { RunningCores, voters } from "@coterie/consensus-suites/test/running-cores";
import { entry, tell } from "@coterie/consensus-suites/test/single-messages";
import { Configuration, EntryKind } from "@coterie/log-engine";
import test from "ava";
import { PaxosCore } from "../src/core/log/paxos-core.ts";

testFormerSelves("Multi-Paxos", PaxosCore);

/** a has begun a ballot with an empty log. `hears` gives it a message of that ballot, and returns what it sends. */
function candidate() {
  const cores = new RunningCores(["a", "b", "c"], {}, PaxosCore);
  cores.get("a").core.campaign(0);
  tell(cores, "b", "a", "polled", { free: true }, { term: 0 });
  const { term } = cores.get("a").is;
  return { cores, term, hears: (from, $case, value) => tell(cores, from, "a", $case, value, { term }) };
}
const promise = { granted: true, lastIndex: 1, lastTerm: 1 };
const loanOf = (more) => ({ prevIndex: 0, prevTerm: 0, entries: [entry(1, 1, more)] });

test("a candidate whose loan changes the members counts no earlier promise", (t) => {
  const { cores, term, hears } = candidate();
  hears("b", "promise", promise);
  const data = Configuration.encode({
    voters: voters(..."abc"),
    outgoing: [],
    learners: voters("d"),
  }).finish();
  t.truthy(hears("b", "lend", loanOf({ kind: EntryKind.CONFIGURATION, data })).prepare);
  hears("c", "promise", promise);
  t.is(cores.get("a").is.role, "candidate");
  t.true(cores.get("a").is.term > term);
});

test("a candidate borrows nothing from a witness that it takes for a full member", (t) => {
  const { cores, hears } = candidate();
  t.deepEqual(hears("b", "promise", { ...promise, witness: true }), {});
  t.truthy(hears("c", "promise", promise).borrow);
  hears("c", "lend", loanOf({ kind: EntryKind.WITHHELD }));
  t.is(cores.get("a").is.log.lastIndex, 0, "withheld entries are no loan");
  hears("c", "lend", loanOf());
  t.is(cores.get("a").is.role, "leader");
});

test("a witness says what it is, and lends nothing", (t) => {
  const cores = new RunningCores(["a", "b", "c"], { witness: "c" }, PaxosCore);
  t.true(tell(cores, "a", "c", "prepare", { transfer: false }).promise.witness);
  t.deepEqual(tell(cores, "a", "c", "borrow", { prevIndex: 0, prevTerm: 0 }), {});
});

test("a candidate takes no loan from another folder than the one that has promised", (t) => {
  const cores = new RunningCores(["a", "b", "c"], { marksFolder: true }, PaxosCore).start();
  cores.get("b").core.forgetLeader(cores.now);
  tell(cores, "a", "b", "timeoutNow", {}, { term: cores.get("b").is.term });
  const { term, log } = cores.get("b").is;
  const loan = { prevIndex: 1, prevTerm: log.last.term, entries: [entry(2, log.last.term)] };
  tell(cores, "c", "b", "promise", { granted: true, lastIndex: 2, lastTerm: log.last.term }, { term });
  tell(cores, "c", "b", "lend", loan, { term, mark: 7 });
  t.like(cores.get("b").is, { role: "candidate", log: { lastIndex: 1 } });
});
