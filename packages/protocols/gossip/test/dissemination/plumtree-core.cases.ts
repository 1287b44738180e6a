import { seededRandom } from "@coterie/host";
import test from "ava";
import { names, Rounds } from "../../bench/rounds.ts";
import {
  PlumtreeCore,
  type PlumtreeCoreOptions,
  type TreeMessage,
} from "../../src/core/dissemination/plumtree-core.ts";
import { ringNeighbours } from "../../src/index.ts";

const core = (more: Partial<PlumtreeCoreOptions<string>> = {}) =>
  new PlumtreeCore<string>({
    id: "a",
    neighbours: ["b", "c", "d"],
    idOf: (item) => item,
    bytesOf: (item) => item.length,
    senderOf: (id) => (id.includes("#") ? id.split("#")[0]! : "one"),
    waitingMax: 100,
    lazyIntervalMs: 10,
    graftTimeoutMs: 100,
    optimiseHops: 3,
    keepBytesMax: 1_000,
    missingMax: 100,
    rememberMax: 1_000,
    ...more,
  });

const gossip = (item: string, hops = 0): TreeMessage<string> => ({ $case: "gossip", value: { item, hops } });
const iHave = (id: string, hops = 0): TreeMessage<string> => ({
  $case: "iHave",
  value: { announcements: [{ id, hops }] },
});
const graft = (id: string): TreeMessage<string> => ({ $case: "graft", value: { id, tree: "" } });
const prune: TreeMessage<string> = { $case: "prune", value: { tree: "" } };

/** The messages sent, as `to kind item`. */
const sent = (node: PlumtreeCore<string>) =>
  node.drain().flatMap((effect) => {
    if (effect.type !== "send") return [];
    const { to, message } = effect;
    if (message.$case === "gossip") return [`${to} gossip ${message.value.item}/${message.value.hops}`];
    if (message.$case === "iHave")
      return [`${to} has ${message.value.announcements.map(({ id }) => id).join(" ")}`];
    return [message.$case === "graft" ? `${to} graft ${message.value.id}` : `${to} prune`];
  });

test("eager links send items, lazy ones announce them, and a duplicate makes its link lazy", (t) => {
  const node = core();
  node.receive("b", gossip("x"), 0);
  t.deepEqual(sent(node), ["c gossip x/1", "d gossip x/1"]);
  node.receive("c", gossip("x"), 1);
  t.deepEqual(sent(node), ["c prune"]);
  node.receive("d", prune, 1);
  node.tell("y", 2);
  node.tell("z", 3);
  t.deepEqual(sent(node), ["b gossip y/0", "b gossip z/0"]);
  t.is(node.deadline, 12);
  node.advance(12);
  t.deepEqual(sent(node), ["c has y z", "d has y z"]);
  t.is(node.deadline, Number.POSITIVE_INFINITY);
});

test("an announced item that does not arrive is requested from one announcer after the other", (t) => {
  const node = core();
  for (const peer of ["b", "c"]) node.receive(peer, prune, 0);
  node.receive("b", iHave("x"), 0);
  node.receive("c", iHave("x"), 5);
  node.advance(99);
  t.deepEqual(sent(node), []);
  node.advance(100);
  t.deepEqual(sent(node), ["b graft x"]);
  node.advance(200);
  t.deepEqual(sent(node), ["c graft x"]);
  node.advance(300);
  t.deepEqual([sent(node), node.metrics().given_up_total, node.deadline], [[], 1, 1_900]);
  t.is(node.metrics().eager, 3);
  // It is reported only if it is still missing then.
  node.receive("c", gossip("x"), 400);
  node.advance(1_900);
  t.deepEqual(
    [node.drain().filter(({ type }) => type === "lost"), node.deadline],
    [[], Number.POSITIVE_INFINITY],
  );
});

test("an announced item that arrives in time is not requested", (t) => {
  const node = core();
  node.receive("b", iHave("x"), 0);
  node.receive("c", gossip("x"), 50);
  node.advance(1_000);
  t.false(sent(node).some((line) => line.includes("graft")));
});

test("a graft makes the link eager and returns the item while it is cached", (t) => {
  const node = core({ keepBytesMax: 2, neighbours: ["b"] });
  node.receive("b", prune, 0);
  for (const item of ["x", "y", "z"]) node.tell(item, 0);
  sent(node);
  node.receive("b", graft("x"), 1);
  t.deepEqual(sent(node), []);
  node.receive("b", graft("z"), 1);
  t.deepEqual(sent(node), ["b gossip z/0"]);
  node.tell("w", 2);
  t.deepEqual(sent(node), ["b gossip w/0"]);
});

test("an item that returns after its id was forgotten is cached once", (t) => {
  const node = core({ rememberMax: 1 });
  for (const item of ["x", "y", "x", "y", "x"]) node.receive("b", gossip(item), 0);
  t.is(node.metrics().kept_bytes, 2);
});

test("a link with enough fewer hops replaces the link that delivered the item", (t) => {
  const node = core();
  node.receive("b", prune, 0);
  node.receive("b", iHave("x", 1), 0);
  node.receive("c", gossip("x", 4), 1);
  t.deepEqual(sent(node), ["d gossip x/5", "b graft ", "c prune"]);
  const other = core();
  other.receive("b", prune, 0);
  other.receive("b", iHave("x", 1), 0);
  other.receive("c", gossip("x", 3), 1);
  t.deepEqual(sent(other), ["d gossip x/4"]);
});

test("links follow the overlay", (t) => {
  let neighbours = ["b", "c"];
  const node = core({ neighbours: () => neighbours });
  node.tell("x", 0);
  node.receive("c", prune, 0);
  neighbours = ["c", "e"];
  sent(node);
  node.tell("y", 1);
  t.deepEqual(sent(node), ["e gossip y/0"]);
  node.receive("stranger", prune, 2);
  node.receive("stranger", graft(""), 2);
  t.deepEqual([node.metrics().eager, node.metrics().lazy], [1, 1]);
});

function cluster(count: number) {
  const ids = names(count);
  let up = ids;
  const cores = new Map(
    ids.map((id) => [id, core({ id, neighbours: () => ringNeighbours(up, id, 2) })] as const),
  );
  const rounds = new Rounds<TreeMessage<string>, PlumtreeCore<string>>(cores, seededRandom(1), true);
  let now = 0;
  return {
    cores,
    fail(id: string) {
      cores.delete(id);
      const noticed = (): void => {
        up = up.filter((other) => other !== id);
      };
      return { noticed };
    },
    /** Broadcasts from `id` and lets time pass. Returns how many nodes received the item, and how often it was sent. */
    broadcast(id: string, item: string) {
      const before = payloads(cores);
      cores.get(id)!.tell(item, now);
      rounds.collect(id);
      for (const end = now + 1_000; now < end; now += 10) rounds.round(now);
      const heard = [...cores.values()].filter((node) => node.has(item)).length;
      return { heard, payloads: payloads(cores) - before };
    },
  };
}

const payloads = (cores: ReadonlyMap<string, PlumtreeCore<string>>) =>
  [...cores.values()].reduce(
    (sum, node) => sum + node.metrics().heard_total! + node.metrics().repeated_total!,
    0,
  );

test("in steady state every node receives each item once: n - 1 payloads", (t) => {
  const nodes = cluster(60);
  t.is(nodes.broadcast("n0", "first").heard, 60);
  t.true(nodes.broadcast("n0", "second").payloads <= 62);
  t.deepEqual(nodes.broadcast("n0", "third"), { heard: 60, payloads: 59 });
  // From any node: the tree is shared.
  t.is(nodes.broadcast("n37", "fourth").heard, 60);
});

test("the tree repairs itself when nodes fail, before and after the overlay changes", (t) => {
  const nodes = cluster(60);
  nodes.broadcast("n0", "first");
  nodes.broadcast("n0", "second");
  const failed = ["n3", "n20", "n21", "n40", "n55"].map((id) => nodes.fail(id));
  t.is(nodes.broadcast("n0", "third").heard, 55);
  for (const { noticed } of failed) noticed();
  t.is(nodes.broadcast("n1", "fourth").heard, 55);
  t.is(nodes.broadcast("n0", "fifth").heard, 55);
});

test("announcements wait no longer than the first of them, and are sent in batches of limited size", (t) => {
  const node = core({ neighbours: ["b"], senderOf: () => "a" });
  node.receive("b", prune, 0);
  for (let i = 0; i < 300; i++) node.tell(`${i}`, i / 100);
  t.is(node.deadline, 12.56);
  node.advance(13);
  const batches = sent(node).map((line) => line.split(" ").slice(2));
  t.deepEqual([batches.length, batches.flat()], [2, Array.from({ length: 300 }, (_, i) => `${i}`)]);
});

test("a lazy link that delivers a new item becomes eager, and a known item is never requested", (t) => {
  const node = core({ neighbours: ["b"] });
  node.receive("b", prune, 0);
  node.receive("b", iHave("x", 0), 0);
  node.receive("b", gossip("x", 9), 1);
  node.receive("b", iHave("x"), 2);
  node.tell("y", 3);
  t.deepEqual([sent(node), node.deadline], [["b gossip y/0"], Number.POSITIVE_INFINITY]);
});

test("an item that is larger than the cache can be requested until the next one arrives", (t) => {
  const node = core({ neighbours: [], keepBytesMax: 4 });
  const kept = (item: string) => {
    node.tell(item, 0);
    for (const id of ["aa", "bb", "large", "c"]) node.receive("b", graft(id), 0);
    return sent(node).map((line) => line.slice(9, -2));
  };
  t.deepEqual(["aa", "bb", "large", "c"].map(kept).map(String), ["aa", "aa,bb", "large", "c"]);
});

test("a node that closes sends its recent items, which its neighbours can no longer request", (t) => {
  const node = core({ neighbours: ["b", "c"] });
  node.tell("old", 0);
  node.receive("b", gossip("relayed"), 900);
  for (const peer of ["b", "c"]) node.receive(peer, prune, 900);
  node.tell("x", 900);
  node.advance(910);
  t.deepEqual(sent(node).slice(-2), ["b has x", "c has x"]);
  node.flush(1_000);
  t.deepEqual(sent(node), ["b gossip x/0", "c gossip x/0"]);
});

test("a sender that keeps competing with another takes its own tree", (t) => {
  const node = core();
  for (let at = 0; at < 1_000; at += 100) {
    node.receive("b", gossip(`b#${at}`), at);
    node.tell(`a#${at}`, at);
  }
  t.true(node.drain().findLast(({ message }) => message?.$case === "gossip").message.value.onOwnTree);
});

test("a node keeps the trees of the latest 2,048 senders", (t) => {
  const node = core({ neighbours: ["b", "c"] });
  for (let i = 0; i <= 2_048; i++) node.receive("c", { $case: "prune", value: { tree: `s${i}` } }, 0);
  for (const item of ["s1#x", "s0#x"])
    node.receive("b", { $case: "gossip", value: { item, hops: 0, onOwnTree: true } }, 0);
  t.deepEqual(sent(node), ["c gossip s0#x/1"]);
});

test("an item prunes no link if it closely follows another, or was requested", (t) => {
  const sender = core({ neighbours: ["b"] });
  for (const at of [0, 9, 10]) sender.tell(`${at}`, at);
  sender.receive("b", graft("0"), 11);
  const prunes = sender.drain().map(({ message }) => {
    const node = core();
    for (const from of ["b", "c"]) node.receive(from, message, 0);
    return sent(node).includes("c prune");
  });
  t.deepEqual(prunes, [true, false, true, false]);
});
