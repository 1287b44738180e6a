import { type NodeId, seededRandom, type Transport } from "@coterie/host";
import type { SendOptions } from "@coterie/ports";
import test from "ava";
import { Members, type MembersOptions } from "../../simulation/members.ts";
import { ReplyTimes } from "../../src/core/failure-detector/reply-times.ts";
import { noLinks } from "../../src/core/links.ts";
import { hashRecord, hashText, MemberList } from "../../src/core/membership/member-list.ts";
import { type MemberRecord, type Message, State } from "../../src/gen/membership.ts";
import { ringNeighbours } from "../../src/index.ts";
import { openMembershipChannel } from "../../src/node/membership/membership-channel.ts";

function recordOf(id: NodeId, state: State = State.ALIVE, incarnation = 1): MemberRecord {
  return { id, address: `memory://${id}`, incarnation, state, metadata: new Uint8Array(0), accuser: "" };
}

function started(size: number, options: Partial<MembersOptions> = {}) {
  const cluster = new Members({ seed: 1, ...options });
  const ids = cluster.startAll(size);
  cluster.cores.run(3_000);
  return { cluster, ids };
}

test("the neighbors depend only on who is in service, whatever has happened before", (t) => {
  const random = seededRandom(1);
  const list = new MemberList(random);
  for (let step = 0; step < 200; step++) {
    const record = recordOf(`n${random.between(1, 40)}`, random.float() < 0.7 ? State.ALIVE : State.DEAD);
    const member = list.get(record.id);
    if (member === undefined) list.add(record, 0);
    else if (random.float() < 0.2) list.remove(member);
    else list.replace(member, record, 0);
    if (random.float() < 0.6) continue;
    const ids = [...list.values()].filter(({ place }) => place >= 0).map(({ record }) => record.id);
    t.deepEqual(
      list.neighbors("own").map(({ record }) => record.id),
      ringNeighbours(ids, "own"),
    );
  }
});

test("an idle member keeps to its neighbors above 17 members, unless its list is full", (t) => {
  const peersOfFirst = (size: number, membersMax: number): NodeId[] => {
    const peers = new Set<NodeId>();
    const { cluster } = started(size, {
      settings: { membersMax },
      sent: (from, to, _, now) => void (from === "n1" && now > 5_000 && peers.add(to)),
    });
    cluster.cores.run(15_000);
    return [...peers].sort();
  };
  const ids = Array.from({ length: 18 }, (_, i) => `n${i + 1}`);
  t.deepEqual(peersOfFirst(18, 100), ringNeighbours(ids, "n1").toSorted());
  t.true(peersOfFirst(17, 100).length > 6);
  t.true(peersOfFirst(18, 17).length > 6);
});

test("members gossip an event to strangers, and new metadata to their neighbors", (t) => {
  let toStrangers = 0;
  let isCounting = false;
  const { cluster } = started(18, {
    sent(from, to, { kind }) {
      if (isCounting && kind === undefined && cluster.core(from).states.isStranger(to)) toStrangers++;
    },
  });
  cluster.cores.run(6_000);
  isCounting = true;
  cluster.core("n1").states.update(new Uint8Array(1));
  cluster.cores.touch("n1");
  cluster.cores.run(8_000);
  t.is(toStrangers, 0);
  cluster.core("n1").publish("news", new Uint8Array(0));
  cluster.cores.touch("n1");
  cluster.cores.run(10_000);
  // Each member also passes the event to its successor.
  t.true(toStrangers > 18);
});

test("a member finds a failed member that is nobody's neighbor", (t) => {
  const { cluster, ids } = started(18, { settings: { syncIntervalMs: 500 } });
  const ghost = ["a", "b", "c", "d"].find((id) => !ringNeighbours([...ids, id], "n1").includes(id))!;
  // No other member knows it, and syncs do not notice the difference.
  const { states } = cluster.core("n1");
  states.members.add(recordOf(ghost), cluster.cores.now);
  const others = cluster.core("n2").states;
  states.sums = () => others.sums();
  t.true(cluster.cores.until(() => cluster.state("n1", ghost) !== State.ALIVE, 200_000));
  t.is(states.members.get(ghost)!.record.accuser, "n1");
});

test("a member that has missed a refutation and does not ask the suspect gets it from a neighbor", (t) => {
  const { cluster, ids } = started(18);
  const { states } = cluster.core("n1");
  const suspect = states.members.get(ids.find((id) => id !== "n1" && states.isStranger(id))!)!.record;
  // In a cluster of this size, all members would ask the suspect.
  Object.defineProperty(states, "size", { value: 10_000 });
  // The next regular sync must come too late to help.
  const syncs = (): number => cluster.core("n1").metrics().comparisons_total!;
  cluster.cores.run(25_000);
  const before = syncs();
  cluster.cores.until(() => syncs() > before, 60_000);
  cluster.cores.run(cluster.cores.now + 100);
  const began = cluster.cores.now;
  const earlier = { ...suspect, incarnation: suspect.incarnation - 1 };
  states.members.replace(states.members.get(suspect.id)!, earlier, cluster.cores.now);
  for (const accuser of ["x", "y", "z"])
    states.merge({ ...earlier, state: State.SUSPECT, accuser }, "n2", "gossip", cluster.cores.now);
  cluster.cores.touch("n1");
  cluster.cores.run(began + 17_000);
  t.deepEqual(
    cluster.told.filter(({ at }) => at >= began).map(({ change }) => change),
    ["suspected", "updated"],
  );
});

test("a suspicion and its refutation have different hashes", (t) => {
  for (let incarnation = 1; incarnation <= 4; incarnation++)
    t.not(
      hashRecord(hashText("a"), recordOf("a", State.SUSPECT, incarnation)),
      hashRecord(hashText("a"), recordOf("a", State.ALIVE, incarnation + 1)),
    );
});

test("in a large cluster, two refutations do not lead to the hash of an earlier failure", (t) => {
  const { cluster, ids } = started(20);
  for (const id of ids) {
    const { states } = cluster.core(id);
    const failed = hashRecord(hashText(id), { ...states.own, state: State.DEAD });
    for (let i = 0; i < 2; i++)
      states.merge({ ...states.own, state: State.DEAD }, "other", "gossip", cluster.cores.now);
    t.not(hashRecord(hashText(id), states.own), failed);
  }
});

test("the replies of a few neighbors displace the old times of other members", (t) => {
  const times = new ReplyTimes(noLinks);
  for (let i = 0; i < 32; i++) {
    const [id, tookMs] = i < 16 ? [`stranger${i}`, 800] : [`neighbor${i % 4}`, 8];
    times.pinged(id, i, 0);
    times.replied(id, i, tookMs);
    times.forgetOld();
  }
  t.is(times.enoughFor(1), 10);
});

test("probes and syncs are upkeep, and answers and batches of events are not", (t) => {
  const marks: boolean[] = [];
  const send = (_to: NodeId, _message: Message, options?: SendOptions) =>
    marks.push(options?.upkeep === true);
  const channel = openMembershipChannel({ open: () => ({ send }) } as unknown as Transport);
  const empty = { incarnation: 1, cluster: 0, records: [], events: [], kind: undefined };
  const payload = new Uint8Array(400);
  const event = { origin: "a", number: 1, name: "news", payload, queryTimeoutMs: 0 };
  const records = Array.from({ length: 50 }, (_, i) => recordOf(`n${i}`));
  channel.send("b", { ...empty, kind: { $case: "ping", value: { sequence: 1, introduce: false } } });
  channel.send("b", { ...empty, kind: { $case: "page", value: { records, wanted: [] } } });
  channel.send("b", { ...empty, kind: { $case: "answer", value: { number: 1, payload } } });
  channel.send("b", { ...empty, events: [event, event] });
  t.deepEqual(marks, [true, true, false, false]);
});
