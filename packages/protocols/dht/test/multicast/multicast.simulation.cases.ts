import { BusyError, type NodeId } from "@coterie/host";
import { divertWarnings } from "@coterie/options";
import { collectionSizes, jsonCodec, World, type WorldOptions } from "@coterie/simulation";
import test from "ava";
import { identifierOf } from "../../src/core/identifiers.ts";
import { KnownRing, placed } from "../../src/core/known-ring.ts";
import { parentOf } from "../../src/core/multicast/tree.ts";
import { createMulticast, type Multicast } from "../../src/index.ts";

type Node = Multicast<number>;

/** Nodes, some of them in a group, with the messages that they received. */
class Groups {
  readonly world: World<Node>;
  members: readonly NodeId[];
  readonly heard = new Map<NodeId, number[]>();
  readonly stops = new Map<NodeId, () => void>();
  missed = 0;

  constructor(seed: number, nodes: number, network: WorldOptions<Node>["network"] = {}) {
    const start = (host: Parameters<typeof createMulticast>[0]): Node =>
      createMulticast<number>(host, { members: () => this.members, refreshIntervalMs: 200 });
    this.world = new World({ seed, nodes, start, network });
    this.members = this.world.ids;
  }

  join(id: NodeId): void {
    const numbers: number[] = [];
    this.heard.set(id, numbers);
    this.world.on(id, (node) => {
      const stop = node.join("news", (number, { missed }) => {
        numbers.push(number);
        this.missed += missed;
      });
      this.stops.set(id, stop);
    });
  }

  async send(by: NodeId, number: number): Promise<void> {
    this.world.on(by, (node) => node.send("news", number));
    await this.world.runFor(50);
  }

  get root(): NodeId {
    return KnownRing.of(this.members, 1).successors(identifierOf("news"), 1)[0]!.node;
  }

  sum(metric: string): number {
    return this.members.reduce((sum, id) => sum + this.world.node(id)!.metrics()[metric]!, 0);
  }
}

test("a message reaches all members of a group, once and in order, and no other node; no node sends it to all", async (t) => {
  const groups = new Groups(1, 60);
  await groups.world.run(10);
  const inGroup = groups.members.slice(0, 30);
  for (const id of inGroup) groups.join(id);
  await groups.world.runFor(300);
  for (let number = 0; number < 20; number++) await groups.send(groups.members[number * 3]!, number);
  for (const id of inGroup)
    t.deepEqual(
      groups.heard.get(id),
      Array.from({ length: 20 }, (_, i) => i),
      id,
    );
  const most = Math.max(...groups.members.map((id) => groups.world.node(id)!.metrics().children!));
  t.true(most < 15, `${most} children`);
  t.is(groups.missed, 0);
  t.deepEqual(groups.world.failures, []);
});

test("the tree repairs itself after the root and a forwarder fail and a new node becomes the root, without duplicates", async (t) => {
  const groups = new Groups(2, 30);
  const { world } = groups;
  const all = world.ids;
  // A node that would be the root joins last.
  const last = groups.root;
  groups.members = all.filter((id) => id !== last);
  await world.run(10);
  const inGroup = groups.members.filter((id) => id !== groups.root).slice(0, 12);
  for (const id of inGroup) groups.join(id);
  await world.runFor(500);
  await groups.send(inGroup[0]!, 1);
  const forwarder = (): NodeId | undefined =>
    groups.members.find(
      (id) => !inGroup.includes(id) && id !== groups.root && world.node(id)!.metrics().forwarding,
    );
  for (const gone of [groups.root, forwarder()]) {
    t.truthy(gone);
    world.crash(gone!);
    groups.members = groups.members.filter((id) => id !== gone);
    await world.runFor(1_000);
    await groups.send(inGroup[0]!, 2);
  }
  groups.members = [...groups.members, last];
  await world.runFor(1_000);
  t.is(groups.root, last);
  await groups.send(inGroup[3]!, 3);
  for (const id of inGroup) t.deepEqual(groups.heard.get(id), [1, 2, 2, 3], id);
});

test("over a network that loses and duplicates messages, members learn how many were lost", async (t) => {
  const groups = new Groups(3, 20, { loss: 0.05, duplicate: 0.2 });
  await groups.world.run(10);
  for (const id of groups.members) groups.join(id);
  await groups.world.runFor(2_000);
  for (let number = 0; number < 100; number++) await groups.send(groups.root, number);
  for (const [id, numbers] of groups.heard) {
    t.is(new Set(numbers).size, numbers.length, `${id} heard something twice`);
    t.true(numbers.length > 50, `${id} heard ${numbers.length}`);
  }
  const heard = [...groups.heard.values()].reduce((sum, numbers) => sum + numbers.length, 0);
  const late = [...groups.heard.values()].reduce(
    (sum, numbers) => sum + (numbers[0] ?? 0) + (99 - (numbers.at(-1) ?? 0)),
    0,
  );
  t.is(groups.missed, 20 * 100 - heard - late);
});

test("when all members have left, no node forwards messages", async (t) => {
  const groups = new Groups(4, 30);
  await groups.world.run(10);
  for (const id of groups.members.slice(0, 10)) groups.join(id);
  // Also when a member leaves right after joining.
  groups.join("n20");
  groups.world.on("n20", () => groups.stops.get("n20")!());
  await groups.world.runFor(500);
  t.true(groups.sum("children") >= 9);
  for (const id of groups.members.slice(0, 10)) groups.world.on(id, () => groups.stops.get(id)!());
  await groups.world.runFor(500);
  t.deepEqual([groups.sum("groups"), groups.sum("forwarding"), groups.sum("children")], [0, 0, 0]);
});

test("invalid group names and messages are rejected", async (t) => {
  const groups = new Groups(5, 1);
  await groups.world.run(10);
  const node = groups.world.node("n1")!;
  t.throws(() => node.join("", () => {}), { code: "COTERIE_OPTION" });
  t.throws(() => node.send("x".repeat(257), 1), { code: "COTERIE_OPTION" });
  t.throws(() => (node as Multicast<unknown>).send("x", "y".repeat(2 ** 21)), {
    code: "DHT_VALUE_TOO_LARGE",
  });
});

test("a burst waits at the sender, the root and the forwarders", async (t) => {
  const groups = new Groups(6, 5, { linkBytesMax: 300, bytesPerMs: 2 });
  const { world, members, root } = groups;
  await world.run(10);
  for (const id of members) groups.join(id);
  await world.runFor(500);
  t.true(world.node(root)!.metrics().children! < members.length - 1);
  const child = members.find((id) => id !== root)!;
  const numbers = Array.from({ length: 60 }, (_, i) => i);
  for (const sender of [child, root]) {
    world.on(sender, (node) => {
      for (const number of numbers) node.send("news", number);
    });
    await world.runFor(2_000);
    for (const id of members) t.deepEqual(groups.heard.get(id)!.splice(0), numbers, id);
  }
  t.is(groups.sum("dropped_total"), 0);
});

for (const [place, links, padding] of [
  ["the channel", { linkBytesMax: 300, bytesPerMs: 1 }, 0],
  ["the outbox", { bytesPerMs: 200 }, 10_000],
])
  test(`a subscription does not expire while its node's burst waits in ${place}`, async (t) => {
    const groups = new Groups(6, 2, links);
    const { world, members, root } = groups;
    const sender = members.find((id) => id !== root)!;
    await world.run(10);
    groups.join(sender);
    await world.runFor(200);
    world.on(sender, (node) => {
      for (let number = 0; number < 60; number++) node.send("news", `${number}`.padEnd(padding));
    });
    await world.runFor(5_000);
    t.is(groups.heard.get(sender)!.length, 60);
  });

test("a node hears what it sends right after it has joined thousands of groups", async (t) => {
  const { world, members } = new Groups(6, 2, { bytesPerMs: 1_000 });
  await world.run(10);
  const names = Array.from({ length: 4_000 }, (_, i) => `room-${i}-${"x".repeat(60)}`);
  let heard = 0;
  world.on(members[0]!, (node) => {
    for (const name of names) node.join(name, () => heard++);
    for (const name of names.toReversed()) node.send(name, 1);
  });
  await world.runFor(600);
  t.is(heard, names.length);
});

test("a node that closes right after a burst sends or counts each message", async (t) => {
  const groups = new Groups(6, 2, { linkBytesMax: 300, bytesPerMs: 10 });
  const { world, members, root } = groups;
  const sender = members.find((id) => id !== root)!;
  await world.run(10);
  groups.join(root);
  world.on(sender, (node) => {
    for (let number = 0; number < 30; number++) node.send("news", number);
    void node[Symbol.asyncDispose]();
  });
  await world.runFor(200);
  const { length } = groups.heard.get(root)!;
  t.true(length > 0 && length < 30);
  t.is(groups.sum("dropped_total"), 30 - length);
});

test("messages for a root without an address are dropped and counted", async (t) => {
  const groups = new Groups(7, 2);
  const { world, members, root } = groups;
  await world.run(10);
  const sender = members.find((id) => id !== root)!;
  world.host(sender)!.transport.disconnect(root);
  await groups.send(sender, 1);
  t.is(world.node(sender)!.metrics().dropped_total, 1);
});

test.serial("the rejection of an async listener becomes a warning", async (t) => {
  const warnings: string[] = [];
  t.teardown(divertWarnings((text) => warnings.push(text)));
  const groups = new Groups(8, 1);
  await groups.world.run(10);
  groups.world.on("n1", (node) => node.join("news", () => Promise.reject(new Error("no reader"))));
  await groups.send("n1", 1);
  t.regex(warnings.join(), /A listener of "news" threw.*no reader/);
});

test("a group that was left leaves nothing behind, whatever its name", async (t) => {
  const { world } = new Groups(9, 1);
  await world.run(10);
  const before = collectionSizes(world.node("n1")!, [world.host("n1"), world]);
  world.on("n1", (node) => {
    for (const group of ["a", "b", "constructor"]) node.join(group, () => {})();
  });
  await world.runFor(10);
  t.deepEqual(collectionSizes(world.node("n1")!, [world.host("n1"), world]), before);
});

/** The node n1 is the root of all groups, and has a thin link to n2. */
async function thinLink(): Promise<{ world: World<Multicast<string>>; warnings: string[] }> {
  const warnings: string[] = [];
  const warn = (text: string): void => void warnings.push(text);
  const world = new World<Multicast<string>>({
    seed: 1,
    nodes: 2,
    network: { linkBytesMax: 20_000, bytesPerMs: 10 },
    start: (host) => createMulticast(Object.assign(host, { warn }), { members: ["n1"] }),
  });
  await world.runFor(10);
  return { world, warnings };
}

test("a message passes another group's backlog, which warns when it is old and still arrives in order", async (t) => {
  const { world, warnings } = await thinLink();
  const frames = Array.from({ length: 50 }, (_, i) => `${i}`.padEnd(10_000));
  const heard: string[] = [];
  world.on("n2", (node) => ["video", "alarms"].map((group) => node.join(group, (text) => heard.push(text))));
  await world.runFor(500);
  world.on("n1", (node) => {
    for (const frame of frames) node.send("video", frame);
    node.send("alarms", "fire");
  });
  await world.runFor(29_000);
  t.deepEqual([heard.slice(0, 4).includes("fire"), warnings], [true, []]);
  await world.runFor(30_000);
  t.true(heard.filter((text) => text !== "fire").join() === frames.join());
  t.regex(
    warnings.join(),
    /^"multicast:groups" has a backlog for n2: .* "video" has waited for 30 seconds[^"]*$/,
  );
});

test("a node hears what it sends right after it has joined, while another group has a backlog", async (t) => {
  const { world } = await thinLink();
  const heard: string[] = [];
  world.on("n2", (node) => {
    for (let i = 0; i < 50; i++) node.send("video", "".padEnd(10_000));
    node.join("chat", () => {})();
    node.join("chat", (text) => heard.push(text));
    for (const text of "abc") node.send("chat", text);
  });
  await world.runFor(5_000);
  t.deepEqual(heard, [..."abc"]);
});

test("a child that changes its parent still gets the backlog of the former one", async (t) => {
  const groups = new Groups(6, 5, { linkBytesMax: 300, bytesPerMs: 2 });
  const { world, members, root } = groups;
  const ring = KnownRing.of(members, 1);
  const child = members.find(
    (id) => id !== root && parentOf(placed(id), identifierOf("news"), ring) !== root,
  )!;
  groups.members = [root, child];
  await world.run(10);
  groups.join(child);
  await world.runFor(500);
  const numbers = Array.from({ length: 200 }, (_, i) => i);
  world.on(root, (node) => numbers.map((number) => node.send("news", number)));
  groups.members = members;
  await world.runFor(500);
  t.true(groups.sum("forwarding") > 1 && groups.heard.get(child)!.length < 100);
  await world.runFor(8_000);
  t.deepEqual(groups.heard.get(child), numbers);
});

test("a message reaches neither a listener that joins meanwhile, nor one that has left", async (t) => {
  const groups = new Groups(9, 1);
  await groups.world.run(10);
  const heard: number[] = [];
  await groups.world.call("n1", (node) => {
    const join = (): void => {
      const leave = node.join("news", (number) => {
        leave();
        if (heard.push(number) < 5) join();
        leaveOther();
      });
    };
    join();
    const leaveOther = node.join("news", () => t.fail());
  });
  for (const number of [1, 2]) await groups.send("n1", number);
  t.deepEqual(heard, [1, 2]);
});

test("a message that cannot be decoded does not hide the losses before it", async (t) => {
  const codec = jsonCodec<number>();
  const decode = (bytes: Uint8Array): number => codec.decode(bytes) || JSON.parse("invalid");
  const world = new World<Node>({
    seed: 1,
    nodes: 2,
    start: (host) => createMulticast(host, { members: ["n1"], codec: { ...codec, decode } }),
  });
  const counts: number[] = [];
  await world.call("n2", (node) => void node.join("news", (_, { missed }) => counts.push(missed)));
  const send = (number: number): Promise<unknown> => {
    world.on("n1", (node) => node.send("news", number));
    return world.runFor(100);
  };
  await world.runFor(100);
  await send(1);
  world.pause("n2");
  await world.runFor(5_000);
  await send(2);
  world.resume("n2");
  await world.runFor(1_500);
  for (const number of [0, 3, 4]) await send(number);
  t.deepEqual(counts, [0, 1, 0]);
});

for (const [parentMs, childMs] of [
  [100, 1_000.5],
  [100, 1],
])
  test(`a child that refreshes every ${childMs} ms stays with a parent that does every ${parentMs} ms, until it stops`, async (t) => {
    const world = new World<Node>({
      seed: 1,
      nodes: 2,
      start: (host) =>
        createMulticast(host, { members: ["n1"], refreshIntervalMs: host.id === "n1" ? parentMs : childMs }),
    });
    let heard = 0;
    await world.call("n2", (node) => void node.join("news", () => heard++));
    await world.runFor(100);
    world.pause("n2");
    for (let number = 0; number < 40; number++) {
      if (number === 4) world.resume("n2");
      world.on("n1", (node) => node.send("news", number));
      await world.runFor(50);
    }
    t.is(heard, 40);
    world.crash("n2");
    await world.runFor(3_200);
    t.is(world.node("n1")!.metrics().children, 0);
  });

/** Sends frames of almost 1 MiB until one is refused, but at most `count`. Returns how many were accepted. */
function sendFrames(node: Multicast<string>, count: number): number {
  for (let sent = 0; sent < count; sent++)
    try {
      node.send("video", "".padEnd(2 ** 20 - 16));
    } catch (error) {
      if (error instanceof BusyError) return sent;
      throw error;
    }
  return count;
}

/** The node n1 is the root of all groups. Its child n2 counts the messages of each. */
async function fastLink() {
  const world = new World<Multicast<string>>({
    seed: 1,
    nodes: 2,
    network: { linkBytesMax: 2 ** 21, bytesPerMs: 50_000 },
    start: (host) => createMulticast(host, { members: ["n1"] }),
  });
  const heard = { video: 0, alarms: 0 };
  await world.call("n2", (node) => {
    for (const group of ["video", "alarms"] as const) node.join(group, () => heard[group]++);
  });
  await world.runFor(100);
  return { world, heard, send: (count: number) => world.call("n1", (node) => sendFrames(node, count)) };
}

test("send refuses what it cannot hold, but not another group's message, and goes on when there is room", async (t) => {
  const { world, heard, send } = await fastLink();
  const [first, second] = [await send(140), await send(20)];
  t.true(first > 120 && first < 140 && second < 20, `${first} and ${second}`);
  world.on("n1", (node) => node.send("alarms", "fire"));
  await world.runFor(4_000);
  t.is(await send(5), 5);
  await world.runFor(500);
  t.deepEqual(heard, { video: first + second + 5, alarms: 1 });
  t.is(world.node("n1")!.metrics().dropped_total, 0);
});

test("the backlog of a child that has stopped does not make send throw", async (t) => {
  const { world, send } = await fastLink();
  world.pause("n2");
  await send(140);
  t.true((await send(20)) < 20);
  await world.runFor(4_000);
  t.is(await send(20), 20);
});
