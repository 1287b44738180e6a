import { seededRandom } from "@coterie/host";
import type { LinkStatus } from "@coterie/ports";
import { jsonCodec, World } from "@coterie/simulation";
import test from "ava";
import {
  RumorCore,
  type RumorCoreOptions,
  type RumorMessage,
} from "../../src/core/dissemination/rumor-core.ts";
import { createRumors } from "../../src/index.ts";

const count = 200;

/** One of four nodes has told a burst five seconds ago. The links of n4 have 128 kbit/s. */
async function afterBurst() {
  const heard = new Map<string, string[]>();
  const world = new World({
    seed: 1,
    nodes: 4,
    network: (...ends) => (ends.includes("n4") ? { bytesPerMs: 16 } : {}),
    start: (host, peers) => {
      const channel = createRumors(host, { peers, codec: jsonCodec<string>() });
      heard.set(host.id, heard.get(host.id) ?? []);
      channel.receive((_, { id }) => void heard.get(host.id)!.push(id));
      return channel;
    },
  });
  await world.runFor(1_000);
  await world.call("n1", async (channel) => {
    for (let i = 0; i < count; i++) channel.tell("x".repeat(4_000));
  });
  await world.runFor(5_000);
  return { world, heard };
}

test("a burst of rumors reaches a slow node once, and does not wait for it, even with a frozen peer", async (t) => {
  const { world, heard } = await afterBurst();
  t.true(heard.get("n2")!.length >= 0.95 * count);
  t.true(heard.get("n4")!.length < 0.6 * count);
  world.pause("n3");
  await world.runFor(90_000);
  t.true(heard.get("n4")!.length >= 0.95 * count, `${heard.get("n4")!.length}`);
  for (const ids of heard.values()) t.is(new Set(ids).size, ids.length);
  t.deepEqual(world.warnings, []);
});

test("a node warns if it closes while it keeps rumors for a slow peer", async (t) => {
  const { world } = await afterBurst();
  await world.runFor(3_000);
  await world.call("n1", async (channel) => channel[Symbol.asyncDispose]());
  t.regex(world.warnings[0]!.text, /too_late_total/);
});

const core = (options: Partial<RumorCoreOptions<string>> = {}) =>
  new RumorCore<string>({
    id: "a",
    peers: ["b", "c"],
    random: seededRandom(1),
    idOf: (item) => item,
    bytesOf: () => 2 ** 17,
    feedback: true,
    loss: "counter",
    k: 2,
    fanout: 2,
    periodMs: 1,
    messageBytesMax: 1_000,
    rumorsMax: 1_000,
    rememberMax: 1_000,
    contactsMax: 2,
    queues: true,
    ...options,
  });

const sent = (node: RumorCore<string>, to: string): RumorMessage<string>[] =>
  node.drain().flatMap((effect) => (effect.type === "send" && effect.to === to ? [effect.message] : []));

/** A node has spread rumors of 128 KiB to the end, while the link to "b" has delivered nothing. */
function withFullPeer(rumors: number, options: Partial<RumorCoreOptions<string>> = {}) {
  const link = { silentMs: 0, queuedBytes: 2 ** 20, deliveredBytes: 0, receivedBytes: 0 } as LinkStatus;
  const peers = ["b", "c"];
  const node = core({ peers, links: (peer) => (peer === "b" ? link : undefined), ...options });
  const runUntil = (end: number) => {
    while (node.deadline <= end) node.advance(node.deadline);
    return sent(node, "b").flatMap(({ offer }) => offer ?? []);
  };
  for (let i = 0; i < rumors; i++) node.tell(`p/${i}`, 0);
  const [offer] = runUntil(3_000);
  const request = (ids: readonly string[], uptimeMs = 10_000) => {
    node.receive("b", { rumors: [], known: [], request: { serial: offer!.serial, ids, uptimeMs } }, 3_000);
    return sent(node, "b").flatMap(({ rumors }) => rumors);
  };
  return { node, peers, offer, runUntil, request };
}

test("a skipped peer gets one packet for each request, and only rumors that it lacks", (t) => {
  const { offer, request } = withFullPeer(40, { bytesOf: () => 2 ** 14, messageBytesMax: 2 ** 17 });
  const [, ...lacked] = offer!.ids;
  t.true(lacked.length > 1);
  t.deepEqual(request(lacked), [lacked[0]]);
  t.deepEqual(request(lacked), []);
});

test("a peer gets no skipped rumors from before its start", (t) => {
  const { node, offer, request } = withFullPeer(10);
  t.deepEqual(request(offer!.ids, 1), []);
  t.is(node.metrics().too_late_total, 0);
});

test("skipped rumors are bounded, and count as lost once the peer shows that it runs", (t) => {
  const { node, request } = withFullPeer(800);
  t.like(node.metrics(), { hot: 0, skipped: 512, too_late_total: 0 });
  request([]);
  t.true(node.metrics().too_late_total! > 100);
});

test("the rumors for a silent peer are offered again, and then dropped without a warning", (t) => {
  const { node, offer, runUntil } = withFullPeer(800);
  t.deepEqual(runUntil(40_000), Array(6).fill(offer));
  t.like(node.metrics(), { skipped: 0, too_late_total: 0 });
  t.is(node.deadline, Number.POSITIVE_INFINITY);
});

test("a peer that is no longer listed gets no skipped rumors", (t) => {
  const { node, peers, offer, request } = withFullPeer(10);
  peers.shift();
  t.deepEqual(request(offer!.ids), []);
  t.is(node.metrics().skipped, 0);
});

test("no rumors are kept without a queue, where syncs repair them", (t) => {
  t.is(withFullPeer(10, { queues: false }).offer, undefined);
});

const late = (rumors: string[], ids: string[] = []) => ({ rumors, known: [], offer: { serial: 1, ids } });

test("a late rumor is delivered once, and is not relayed", (t) => {
  const node = core();
  node.receive("b", late(["p/1"]), 0);
  node.receive("c", late(["p/1"]), 0);
  t.deepEqual(node.drain(), [{ type: "heard", item: "p/1", from: "b" }]);
  t.is(node.deadline, Number.POSITIVE_INFINITY);
});

test("an offer is judged beyond rememberMax, and an id that is too old for that is reported", (t) => {
  const node = core({ rememberMax: 2 });
  const wanted = (...ids: string[]) => {
    node.receive("b", late([], ids), 0);
    return sent(node, "b")[0]!.request!.ids;
  };
  node.receive("b", late(["p/1", "p/3", "p/4", "p/5"]), 0);
  t.deepEqual(wanted("p/1", "p/2"), ["p/2"]);
  t.is(node.metrics().too_late_total, 0);
  node.receive("b", late(Array.from({ length: 16_384 }, (_, i) => `q/${i}`)), 0);
  t.deepEqual(wanted("p/2", "p/3"), []);
  t.is(node.metrics().too_late_total, 1);
});
