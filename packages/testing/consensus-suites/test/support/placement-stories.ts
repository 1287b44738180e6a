import { withHost, withTransport } from "@coterie/host";
import test from "ava";
import { earlier, scene } from "./placement-scene.ts";

const far = (s) => s.links("n1", { rttMs: 800 });
const cut =
  (...pairs) =>
  (s) =>
    s.world.cut(pairs.map((pair) => pair.split(">")));
const importing =
  (id, bytes = 10_000) =>
  (s) =>
    s.write(id, { callers: 16, bytes, pauseMs: 0 });
const writing = (s) => s.write("n2");
const unmeasured = (host) =>
  withHost(host, { transport: withTransport(host.transport, { link: undefined }) });
/** The setup may have drained a node, which then rests for a minute. */
const rested = (s) => s.world.runFor(60_000);
const voters = ["n1", "n2", "n3"];

/** A story with `because` ends with one handover for each group. In the others, n1 goes on leading. */
export const quickStories = {
  "links of 800 ms": { steps: [far, writing], because: /links are slow.* about 10\d\d ms under n1/ },
  "a member that does not hear the leader": {
    steps: [cut("n1>n3")],
    because: /no working link with n3/,
    to: "n2",
  },
  "a slow disk": { steps: [(s) => s.disk("n1", 300), writing], because: /disk is slow/ },
  "quiet groups behind links of 800 ms": { groups: 6, steps: [far], because: /of 6 groups/ },
  "the highest priority behind links of 800 ms": {
    options: { priorities: { n1: 1 } },
    steps: [far],
    because: /links/,
  },
  "an import on equally thin links": { network: { mbit: 0.5 }, steps: [importing("n1")] },
};

export const longStories = {
  ...quickStories,
  "links of 100 ms": { steps: [rested, (s) => s.links("n1", { rttMs: 100 })], because: /links/ },
  "links of 800 ms and an import": {
    steps: [far, (s) => s.write("n2", { callers: 8, bytes: 10_000 })],
    afterMs: 30_000,
    because: /links/,
  },
  "links of 800 ms among links of 100 ms": {
    network: { rttMs: 100, jitterMs: 10 },
    steps: [far, importing("n2", 1_000)],
    afterMs: 30_000,
    because: /links/,
  },
  "links of 800 ms that the transport does not measure": {
    wrap: unmeasured,
    steps: [far, writing],
    because: /links/,
  },
  "one link of 800 ms": {
    steps: [rested, (s) => s.links("n1", { rttMs: 800 }, ["n3"])],
    because: /links/,
    to: "n2",
  },
  "links that lose a fifth": {
    steps: [rested, (s) => s.links("n1", { loss: 0.2 }), writing],
    because: /lose messages/,
    withinMs: 90_000,
  },
  "thin links at the leader": {
    network: { mbit: 10 },
    steps: [rested, (s) => s.links("n1", { mbit: 1 }), importing("n1")],
    because: /links/,
    afterMs: 30_000,
  },
  "thin links at the leader and an import elsewhere": {
    network: { mbit: 10, rttMs: 20 },
    steps: [rested, (s) => s.links("n1", { mbit: 0.5, rttMs: 20 }), importing("n2", 50_000)],
    because: /links/,
    withinMs: 45_000,
    afterMs: 30_000,
  },
  "a disk of 50 ms": { steps: [rested, (s) => s.disk("n1", 50), writing], because: /disk/ },
  "a slow disk under shared groups": {
    groups: 3,
    steps: [(s) => s.disk("n1", 300), writing],
    because: /disk/,
  },
  "a member that the leader does not hear": { steps: [cut("n3>n1"), writing], because: /with n3/, to: "n2" },
  "a cut link at the highest priority": {
    options: { priorities: { n1: 2, n3: 1 } },
    steps: [cut("n1>n3", "n3>n1")],
    because: /with n3/,
    to: "n2",
  },
  "five members with three cut links": {
    nodes: 5,
    steps: [cut("n1>n5", "n5>n2", "n3>n5")],
    because: /with n5/,
    to: "n4",
  },
  "five members, of which two are slow": {
    nodes: 5,
    steps: [far, (s) => s.links("n2", { rttMs: 800 }), writing],
    because: /to n[345]/,
  },
  "a stranded learner": {
    nodes: 4,
    learners: ["n4"],
    steps: [cut("n1>n4", "n4>n2")],
    because: /with n4/,
    to: "n3",
  },
  "a witness": { options: { witness: "n2" }, steps: [far], because: /links/, to: "n3" },
  "five members, of which one sends no measurements": {
    nodes: 5,
    wrap: (host) => (host.id === "n2" ? earlier(host) : host),
    steps: [far],
    because: /to n[345]/,
  },
  "2,000 quiet groups": { groups: 2_000, steps: [far], because: /groups/ },
  "members that send no measurements": {
    wrap: (host) => (host.id === "n1" ? host : earlier(host)),
    steps: [far, writing],
  },
  "the highest priority in a distant region": {
    options: { priorities: { n1: 1 } },
    steps: [(s) => s.links("n1", { rttMs: 200 })],
  },
  "only the witness reaches all": { options: { witness: "n2" }, steps: [cut("n1>n3", "n3>n1")] },
  "a follower that is down": { steps: [(s) => s.world.crash("n3"), writing] },
  "a slow follower": { steps: [(s) => s.links("n3", { rttMs: 800 }), (s) => s.disk("n3", 300), writing] },
  "equally slow links": { network: { rttMs: 800, jitterMs: 20 }, steps: [writing] },
  "equally slow disks": { steps: [(s) => voters.map((id) => s.disk(id, 100, 100)), writing] },
  "equally lossy links": { network: { loss: 0.1 }, steps: [writing], afterMs: 1_200_000 },
  "an import on a follower": { network: { mbit: 2, rttMs: 20 }, steps: [importing("n2", 100_000)] },
  "an import through a shared uplink": {
    nodes: 7,
    learners: ["n4", "n5", "n6", "n7"],
    network: { uplinkMbit: 2 },
    steps: [importing("n1")],
  },
  "an import with one thin follower": {
    network: { mbit: 2 },
    steps: [(s) => s.links("n3", { mbit: 0.5 }), importing("n1")],
  },
  "bursts on thin links": {
    network: { mbit: 1 },
    steps: [(s) => s.write("n1", { bytes: 50_000, pauseMs: 700 })],
  },
};

/** `quietMs`: for how long nothing more may change at the end. */
export function tell(protocol, stories, quietMs) {
  for (const [name, story] of Object.entries(stories)) {
    const { steps, because, to, withinMs, groups = 1, afterMs = quietMs } = story;
    test.serial(
      `placement: ${name}: the leader ${because ? "hands over once" : "stays"} [slow]`,
      async (t) => {
        const s = await scene(protocol, story);
        for (const step of steps) await step(s);
        if (because) t.true(await s.isReplaced(withinMs));
        await s.world.runFor(afterMs);
        t.is(s.leaders.length, because ? groups : 0, s.handovers().join("\n"));
        t.regex(s.handovers().join("\n"), because ?? /^$/);
        if (to) t.is(s.ledBy(to).length, groups);
        t.deepEqual(s.world.failures, []);
      },
    );
  }
}
