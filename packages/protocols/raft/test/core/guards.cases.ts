// A core refuses invalid options, and stops rather than break a rule of the algorithm.

import { defaultLeaderOptions } from "@coterie/replication/internal";
import { Forwarding } from "@coterie/replication/test/internals";
import test from "ava";
import { Cores } from "../support/cores.ts";
import { RunningCores } from "../support/running-cores.ts";

const abc = ["a", "b", "c"];
const tell = (cores, from, to, $case, value, term = 1) =>
  cores.receive({ from, to, message: { term, body: { $case, value } } });

test("options that are no positive numbers, or do not fit together, are refused", (t) => {
  for (const value of [0, -1, "5", Number.NaN, Number.POSITIVE_INFINITY])
    t.throws(() => new Cores(abc, { messageBytesMax: value }), {
      message: /messageBytesMax must be a positive/,
    });
  t.throws(() => new Cores(abc, { clockDriftMax: 1 }), { message: /clockDriftMax/ });
  t.throws(() => new Cores(abc, { heartbeatIntervalMs: 501 }), { message: /at least twice/ });
  t.notThrows(() => new Cores(abc, { heartbeatIntervalMs: 500, clockDriftMax: 0.99 }));
});

test("a member stops at a second leader, a second vote, a falling term, or an acknowledgement beyond its log", (t) => {
  const faults = [
    [/leads term 1 as well/, (cores) => tell(cores, "b", "a", "heartbeat", { leaderCommit: 0, round: 1 })],
    [/beyond this leader's log/, (cores) => tell(cores, "b", "a", "appendResponse", { index: 2, round: 0 })],
    [/second vote/, (cores) => cores.get("b").core.s.setTerm(1, "c")],
    [/term falls/, (cores) => cores.get("b").core.s.setTerm(0, null)],
    [/safe integer/, (cores) => tell(cores, "c", "b", "heartbeat", { leaderCommit: 0, round: 1 }, 2 ** 53)],
    [/beyond the log's end/, (cores) => cores.get("b").core.s.commitTo(2)],
  ];
  for (const [message, fault] of faults) t.throws(() => fault(new RunningCores(abc).start()), { message });
});

test("a new member stops if a group with other first members has entries, but not before", (t) => {
  for (const hasBegun of [false, true]) {
    const used = new RunningCores(abc, { marksFolder: true, firstMembers: "a, b, c" });
    if (hasBegun) used.start();
    const fresh = new RunningCores(abc, { marksFolder: true, firstMembers: "a, b, d" });
    used.receive(fresh.network.find(({ from, to }) => from === "b" && to === "a"));
    fresh.receive(used.network.at(-1));
    t.like(used.effects("a", "disagreement"), [{ with: "b", stops: false }]);
    t.like(fresh.effects("b", "disagreement"), [{ with: "a", stops: hasBegun }]);
  }
});

/** A follower that forwards commands. `sent` has the ids in each request. */
function forwarder(options = {}) {
  const forwarding = new Forwarding(1);
  const sent = [];
  const send = (_, { value }) => sent.push(value);
  const s = { now: 0, term: 1, options: { ...defaultLeaderOptions, epoch: 1, ...options }, send };
  let id = 0;
  return {
    s,
    /** Adds commands of these sizes, and returns the ids in each request that is sent. */
    flush(...sizes) {
      for (const size of sizes) forwarding.add({ id: ++id, data: new Uint8Array(size) });
      const from = sent.length;
      forwarding.flush(s, "leader");
      return sent.slice(from).map(({ proposals }) => proposals.map(({ id }) => id).join());
    },
    answer: (next, request = sent.length, epoch = 1) => forwarding.acknowledge(s, { epoch, next, request }),
    /** Waits until the next repetition, and returns how long that took. */
    wait() {
      const ms = forwarding.deadline - s.now;
      s.now += ms;
      return ms;
    },
  };
}

test("forwarded commands fill messages and half of the window, and answers make room", (t) => {
  const { flush, answer } = forwarder({ messageBytesMax: 2_500, inFlightBytesMax: 8_000 });
  t.deepEqual(flush(1_000, 1_000, 3_000, 1_000, 1_000, 1_000), ["1,2", "3"]);
  answer(3, 1, 2);
  t.deepEqual(flush(), [], "an answer to an earlier process");
  answer(3, 1);
  t.deepEqual(flush(), ["4,5"]);
  answer(4, 3);
  t.deepEqual(flush(), ["4,5", "6"], "the leader has passed over them");
});

test("a leader without room gets one request per timeout, and the rest once it accepts a command", (t) => {
  const { flush, answer, wait } = forwarder();
  flush(1);
  flush(1);
  answer(1, 1);
  t.deepEqual([flush(1), wait(), flush()], [[], 200, ["1"]]);
  answer(2);
  t.deepEqual(flush(), ["2,3"]);
  answer(4);
  t.is(wait(), Number.POSITIVE_INFINITY);
});

test("a large request is sent again only when the answer to an empty one shows that it was lost", (t) => {
  const { flush, answer, wait } = forwarder();
  flush(5_000);
  t.deepEqual([wait(), flush(), wait(), flush()], [200, [""], 400, [""]]);
  answer(1, 2);
  t.deepEqual(flush(), ["1"]);
  answer(1, 3);
  t.deepEqual(flush(), [], "this question was sent before the repetition");
});

test("the timeout of a request doubles until a round trip is known, and then follows the round trips", (t) => {
  const waits = (size) => {
    const { flush, wait } = forwarder();
    flush(size);
    return Array.from({ length: 6 }, () => [wait(), flush()][0]);
  };
  t.deepEqual(waits(10), [200, 400, 800, 1_000, 1_000, 1_000]);
  const { s, flush, answer, wait } = forwarder();
  for (const [i, tripMs] of [40, 120, 40].entries()) {
    flush(10);
    s.now += tripMs;
    answer(i + 2);
  }
  flush(10);
  flush(5_000);
  t.deepEqual([wait(), flush(), wait()], [340, ["4"], 340]);
});

test("a request that begins before the commit index is answered, and its later entries are appended", (t) => {
  const cores = new RunningCores(abc).start().put("a", "1");
  cores.takeSnapshot("b");
  const b = cores.get("b");
  const entries = [b.entry(1), b.entry(2), { ...b.entry(2), index: 3 }];
  b.core.compact(2);
  const answers = [1, 3].map((count) => {
    const request = {
      prevLogIndex: 0,
      prevLogTerm: 0,
      entries: entries.slice(0, count),
      leaderCommit: 3,
      round: 1,
    };
    tell(cores, "a", "b", "appendRequest", request);
    return cores.network.at(-1).message.body.value;
  });
  t.like(answers, [
    { rejected: false, index: 2 },
    { rejected: false, index: 3 },
  ]);
  t.is(b.is.commitIndex, 3);
});

test("a leader ignores a rejection of what the follower has since acknowledged, or of an earlier probe", (t) => {
  const cores = new RunningCores(abc).start().put("a", "1", "2");
  cores.propose("a", "3");
  cores.propose("a", "4");
  const reject = (index, hintIndex) => {
    cores.drop();
    tell(cores, "b", "a", "appendResponse", { rejected: true, index, hintIndex, hintTerm: 1, round: 0 });
    return cores.network.map(({ message }) => message.body.value.prevLogIndex);
  };
  t.deepEqual([reject(3, 2), reject(5, 4), reject(5, 3), reject(4, 3)], [[], [4], [], [3]]);
  t.deepEqual(["b", "c", "unknown"].map(cores.leader.is.matchIndex), [3, 3, 0]);
});

test("a request for a vote from an earlier term is refused with the current term, also while the leader is alive", (t) => {
  const cores = new RunningCores(abc).start();
  const ask = (from, term) => {
    cores.drop();
    tell(
      cores,
      from,
      "b",
      "voteRequest",
      { preVote: false, lastLogIndex: 9, lastLogTerm: 9, transfer: false },
      term,
    );
    return cores.network.map(({ message: { term, body } }) => [term, body.$case, body.value.granted]);
  };
  t.deepEqual(
    [ask("c", 0), ask("a", 1), ask("c", 1)],
    [[[1, "voteResponse", false]], [[1, "voteResponse", true]], []],
  );
  cores.leader.core.campaign(cores.now);
  cores.receive({ from: "c", to: "a", message: { term: 9, body: undefined } });
  t.like(cores.leader.is, { id: "a", term: 1 });
});

test("ids of proposals and reads rise with each process of a node", (t) => {
  const cores = new Cores(abc);
  const ids = Array.from({ length: 8 }, () => {
    cores.restart("a");
    return cores.propose("a", "x");
  });
  t.true(ids.every((id, i) => Number.isSafeInteger(id) && id > (ids[i - 1] ?? 0)));
});
