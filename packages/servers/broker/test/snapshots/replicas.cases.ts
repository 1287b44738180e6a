import { deepEqual } from "node:assert/strict";
import { type Random, seededRandom } from "@coterie/host";
import { type Disk, memoryDisk } from "@coterie/storage";
import { depth, isShort } from "@coterie/test-support";
import test from "ava";
import type { Value } from "../../src/amqp/table.ts";
import { type Operation, rulesEntry } from "../../src/core/entries.ts";
import { MemoryMachine } from "../../src/core/machine.ts";
import { applyPolicies } from "../../src/core/queues/queue-policies.ts";
import { latestRules } from "../../src/core/rules.ts";
import { DiskMachine } from "../../src/node/storage/disk-machine.ts";
import { DiskOverflow } from "../../src/node/storage/disk-overflow.ts";
import { declare, empty, memoryOverflow, operation, RecordedOutput, subscribe } from "../support/harness.ts";
import { stateOf } from "../support/state-copy.ts";

const queues = ["p", "q", "r", "s"] as const;
const pick = <Item>(random: Random, items: readonly Item[]): Item =>
  items[random.between(0, items.length - 1)]!;

const enter = { vhost: "/", user: "guest", name: "", hearsCancel: true };

/** Draws any request, on few queues so that requests interact. Invalid ones are rare, because each closes a channel. */
function draw(random: Random, machine: MemoryMachine, node: string, published: () => string): Operation {
  const at = [random.between(1, 3), random.between(1, 2)] as const;
  const connection = machine.state.nodes.get(node)?.connections.get(at[0]);
  if (connection === undefined)
    return operation([at[0], 0], "client.enter", { ...enter, salt: `${node}${at[0]}` });
  const channel = connection.channels.get(at[1]);
  if (channel === undefined) return operation(at, "channel.open", {});
  const queue = pick(random, queues);
  const held = [...channel.unacked.keys()];
  const tag = held.length === 0 || random.float() < 0.01 ? 0 : pick(random, held);
  const flag = random.float() < 0.3;
  const key = pick(random, [queue, "a.b", "a"]);
  const content = {
    body: published(),
    properties: {
      priority: random.between(0, 2),
      deliveryMode: 2,
      expiration: `${random.between(0, 2_000)}`,
      messageId: `${random.between(0, 9)}`,
      headers: new Map<string, Value>([
        ["x-delay", random.between(-500, 1_500)],
        ["x-stream-filter-value", pick(random, ["red", "blue"])],
        ["BCC", flag ? [pick(random, queues), "a"] : []],
      ]),
    },
  };
  const binding = { queue, exchange: "x", key: pick(random, ["a.*", "#", "a"]), nowait: true };
  const { exchanges, queues: declared } = connection.vhost;
  const reading = new Map<string, Value>([
    [
      "x-stream-offset",
      pick<Value>(random, ["first", "last", "next", "1s", random.between(0, 60), new Date(5_000)]),
    ],
    ...(flag ? [["x-stream-filter", "red"] as const] : []),
  ]);
  const choices: (() => Operation)[] = [
    () => {
      const hash = { type: "x-consistent-hash", arguments: new Map([["hash-property", "message_id"]]) };
      if (!exchanges.has("hash"))
        return operation(at, "exchange.declare", { ...declare, ...hash, exchange: "hash", internal: false });
      const weighted = { ...binding, exchange: "hash", key: `${random.between(1, 2)}`, arguments: empty };
      return operation(at, flag ? "queue.unbind" : "queue.bind", weighted);
    },
    () => {
      if (!declared.has("s"))
        return operation(at, "queue.declare", {
          ...declare,
          queue: "s",
          arguments: queueArguments.get("s")!,
        });
      if (channel.prefetch === 0 || channel.prefetchOfAll > 0)
        return operation(at, "basic.qos", { size: 0, count: 2, global: false });
      return operation(at, "basic.consume", { ...subscribe, queue: "s", tag: "", arguments: reading });
    },
    () => operation(at, "exchange.declare", { ...declare, exchange: "x", type: "topic", internal: false }),
    () => {
      const delayed = { type: "x-delayed-message", arguments: new Map([["x-delayed-type", "direct"]]) };
      return operation(at, "exchange.declare", {
        ...declare,
        ...delayed,
        exchange: "later",
        internal: false,
      });
    },
    () => operation(at, "queue.bind", { ...binding, exchange: "later", key: queue, arguments: empty }),
    () => operation(at, "queue.declare", { ...declare, queue, arguments: queueArguments.get(queue)! }),
    () => operation(at, "queue.bind", { ...binding, arguments: empty }),
    () => operation(at, "basic.qos", { size: 0, count: random.between(0, 3), global: flag }),
    () => operation(at, "basic.consume", { ...subscribe, queue, tag: "", noAck: random.float() < 0.1 }),
    () => operation(at, "basic.cancel", { tag: [...channel.consumers.keys()][0] ?? "", nowait: false }),
    () => operation(at, "basic.get", { queue: queue === "s" ? "r" : queue, noAck: flag }),
  ];
  const usual: (() => Operation)[] = [
    () => {
      const publish = {
        exchange: pick(random, ["", "x", ...["later", "hash"].filter((name) => exchanges.has(name))]),
        key,
        mandatory: flag,
        immediate: false,
      };
      return operation(at, "basic.publish", publish, content);
    },
    () => operation(at, "basic.ack", { tag, multiple: flag || tag === 0 }),
    () => operation(at, "basic.nack", { tag, multiple: flag || tag === 0, requeue: random.float() < 0.5 }),
  ];
  const rare = random.float();
  if (rare < 0.005) return operation([at[0], 0], "client.leave", {});
  if (rare < 0.01)
    return operation(at, "queue.delete", { queue, ifUnused: false, ifEmpty: false, nowait: false });
  return pick(random, rare < 0.3 ? choices : usual)();
}

const queueArguments = new Map<string, ReadonlyMap<string, Value>>([
  [
    "p",
    new Map<string, Value>([
      ["x-queue-type", "quorum"],
      ["x-delivery-limit", 1],
      ["x-dead-letter-exchange", ""],
      ["x-dead-letter-routing-key", "r"],
    ]),
  ],
  [
    "q",
    new Map<string, Value>([
      ["x-dead-letter-exchange", "x"],
      ["x-message-ttl", 300],
      ["x-max-priority", 2],
    ]),
  ],
  ["r", new Map([["x-single-active-consumer", true]])],
  [
    "s",
    new Map<string, Value>([
      ["x-queue-type", "stream"],
      ["x-max-age", "2s"],
      ["x-max-length-bytes", 90],
    ]),
  ],
]);

/** Policies, and the entries before which they are set. The second one replaces the first one. */
const policies = new Map([
  [140, { name: "a", pattern: "^[qr]$", definition: { "max-length": 4, "dead-letter-exchange": "hash" } }],
  [230, { name: "a", pattern: "^r$", definition: { "message-ttl": 100, expires: 900 } }],
  [180, { name: "b", pattern: "^s$", definition: { "max-age": "1s" } }],
  [190, { name: "c", pattern: "^x$", definition: { "alternate-exchange": "hash" } }],
]);

/** Also records the properties of deliveries. */
class RecordedProperties extends RecordedOutput {
  override send(...[connection, channel, name, args, content]: Parameters<RecordedOutput["send"]>): void {
    super.send(connection, channel, name, args, content);
    if (content !== undefined) this.lines.push(Buffer.from(content.properties).toString("latin1"));
  }
}

/** A machine that starts from its last checkpoint on a disk. */
async function started(disk: Disk, heard: RecordedOutput): Promise<DiskMachine> {
  const machine = new DiskMachine(disk, (await DiskOverflow.open(disk, 500))!, heard);
  await machine.open();
  return machine;
}

test("members that were restored from a snapshot or restarted send clients the same as the others", async (t) => {
  let delivered = 0;
  let streamed = 0;
  for (let seed = 1; seed <= depth(5); seed++) {
    const random = seededRandom(seed);
    const [first, second, third] = [
      new RecordedProperties(),
      new RecordedProperties(),
      new RecordedProperties(),
    ];
    const disk = memoryDisk();
    let again = await started(disk, third);
    const member = new MemoryMachine(memoryOverflow, first);
    let restored = new MemoryMachine(memoryOverflow, second);
    let bodies = 0;
    const numbers = new Map<string, number>();
    for (let index = 1, time = 0; index <= 400; index++) {
      time += random.between(0, 40);
      const node = pick(random, ["a", "b"]);
      const life = index > 200 ? 2 : 1;
      const number = (numbers.get(node + life) ?? 0) + 1;
      numbers.set(node + life, number);
      const operations = Array.from({ length: random.between(0, 8) }, () =>
        draw(random, member, node, () => `${++bodies}`),
      );
      const entry = { node, life, number, wall: time, operations };
      for (const machine of [member, restored, again]) {
        if (index === 120) machine.apply(rulesEntry(latestRules), { index, time });
        const policy = policies.get(index);
        if (policy !== undefined) {
          const { state } = machine;
          state.access.policies.put({
            ...policy,
            vhost: "/",
            applyTo: "all",
            priority: 0,
            isOperator: false,
          });
          applyPolicies(state, state.vhost("/"));
        }
        machine.apply(entry, { index, time });
      }
      if (index % 50 !== 0) continue;
      const snapshot = member.snapshot();
      const stored = again.sync();
      // The checkpoint has the state as of the call.
      for (const machine of [member, again]) machine.apply({ ...entry, operations: [] }, { index, time });
      await stored;
      again = await started(disk, third);
      restored = new MemoryMachine(memoryOverflow, second);
      await restored.restore(
        (async function* () {
          yield* snapshot;
        })(),
      );
      const state = stateOf(member);
      for (const machine of [restored, again]) deepEqual(stateOf(machine), state);
    }
    t.deepEqual(second.lines, first.lines, `seed ${seed}`);
    t.deepEqual(third.lines, first.lines, `seed ${seed}`);
    t.deepEqual([restored.digest(), again.digest()], [member.digest(), member.digest()]);
    streamed += first.lines.filter((line) => line.includes("x-stream-offset")).length;
    delivered += first.lines.filter((line) => line.includes("basic.deliver")).length;
  }
  t.true(isShort || (delivered > 500 && streamed > 100), `${delivered}, ${streamed}`);
});
