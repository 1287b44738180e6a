import { seededRandom } from "@coterie/host";
import { Members } from "@coterie/log-engine";
import test from "ava";
import { Evidence } from "../../src/core/placement/evidence.ts";
import { Placement } from "../../src/core/placement/placement.ts";
import { TestPace } from "../../src/core/placement/test-pace.ts";

const members = new Members(1, { voters: ["a", "b", "c"].map((id) => ({ id })), outgoing: [], learners: [] });

/** Runs the leader a for a minute. */
function lead({
  rttMs,
  apartMs = 1,
  isFull = false,
  lateMs = [0],
  diskMs = 0,
  groups = 1,
  ofB = {},
  bytesPerSecond = 0,
  paddingMs = 0,
}) {
  const sent = [];
  const placement = new Placement("a", (to, body) => sent.push({ to, ...body }) > 0, new TestPace());
  for (let group = 0; group < groups; group++) placement.lineups.set(group, members, true);
  const chosen = new Set();
  for (let now = 1_000; now <= 60_000; now += 1_000) {
    const from = sent.length;
    const traffic = () => ({
      deliveredBytes: (bytesPerSecond * now) / 1_000,
      receivedBytes: 0,
      bytesPerSecond: isFull ? bytesPerSecond : undefined,
    });
    for (const { decision } of placement.endRound(
      { lateMs: lateMs[(now / 1_000) % lateMs.length], diskMs, traffic },
      now,
    ))
      for (const { to } of decision.choices) chosen.add(to);
    for (const { to, $case, value } of sent.slice(from)) {
      const peer = to === "b" ? "c" : "b";
      const report = { roundTrips: [{ peer, ms: apartMs }], diskMs, ...(to === "b" && ofB) };
      const answer = {
        probe: { $case: "probeAnswer", value: { sentAt: value.sentAt, report } },
        loadRequest: { $case: "loadResult", value: { test: value.test, peer, ms: paddingMs } },
      }[$case];
      if (answer) placement.receive(to, answer, false, now + rttMs);
    }
  }
  const count = (kind) => sent.filter(({ $case }) => $case === kind).length;
  return { chosen: [...chosen].sort().join(""), count, placement };
}

test("placement: a healthy leader sends one probe to each peer in three seconds, however many groups it has", (t) => {
  t.is(lead({ rttMs: 1, groups: 500 }).count("probe"), 40);
});

test("placement: small differences and the leader's busy event loop are no reasons", (t) => {
  t.is(lead({ rttMs: 15 }).chosen, "");
  t.is(lead({ rttMs: 200 }).chosen, "bc");
  t.is(lead({ rttMs: 200, lateMs: [10, 150, 90, 50, 190] }).chosen, "");
  t.is(lead({ rttMs: 400, lateMs: [5, 20, 300, 10, 40] }).chosen, "bc", "a few stalls hide no slow link");
});

test("placement: equally slow disks are no reason, and hide no slow link", (t) => {
  t.is(lead({ rttMs: 1, diskMs: 500 }).chosen, "");
  t.is(lead({ rttMs: 200, diskMs: 500 }).chosen, "bc");
});

test("placement: a loaded leader hands over only if the others carry its load faster, and seldom tests that", (t) => {
  t.is(lead({ rttMs: 300, bytesPerSecond: 50_000, paddingMs: 20 }).chosen, "bc");
  const equal = lead({ rttMs: 300, bytesPerSecond: 50_000, paddingMs: 300 });
  t.is(equal.chosen, "");
  t.is(equal.count("loadRequest"), 4);
});

test("placement: a leader with full links asks for no padding if distance alone keeps the others from winning", (t) => {
  const requests = (apartMs) =>
    lead({ rttMs: 1.5 * apartMs, apartMs, bytesPerSecond: 50_000, isFull: true, paddingMs: 300 }).count(
      "loadRequest",
    );
  t.true(requests(20) > 0);
  t.is(requests(500), 0);
});

test("placement: a node that leaves never takes over, and a resting node only from a very slow leader", (t) => {
  t.is(lead({ rttMs: 800, ofB: { isUnfit: true } }).chosen, "c");
  for (const ofB of [{ wasWorse: true }, { wasDrained: true }]) {
    t.is(lead({ rttMs: 200, ofB }).chosen, "c");
    t.is(lead({ rttMs: 800, ofB }).chosen, "bc");
  }
});

test("placement: a voter with a problem is a poor leader", (t) => {
  const isPoor = (ofB) => lead({ rttMs: 1, ofB }).placement.isPoorLeader(0, members, "b");
  const cutOff = { roundTrips: [{ peer: "c", ms: Number.POSITIVE_INFINITY }] };
  for (const ofB of [{ isUnfit: true }, { wasWorse: true }, { diskMs: 100 }, cutOff]) t.true(isPoor(ofB));
  t.false(isPoor({ wasDrained: true }));
});

test("placement: a day of rounds that favor both sides equally proves nothing, but one-sided rounds do", (t) => {
  const random = seededRandom(1);
  const isProven = (better, worse, rounds) => {
    const evidence = new Evidence();
    for (let round = 0; round < rounds && !evidence.isBetter(1); round++) {
      const drawn = random.float();
      evidence.add(drawn < better ? "better" : drawn < better + worse ? "worse" : "similar");
    }
    return evidence.isBetter(1);
  };
  for (const share of [0.01, 0.05, 0.1, 0.2]) t.false(isProven(share, share, 86_400), `${share}`);
  t.true(isProven(0.3, 0, 120));
  t.deepEqual([isProven(1, 0, 9), isProven(1, 0, 10)], [false, true]);
});
