import test from "ava";
import { readProperties, writeProperties } from "../../src/amqp/properties.ts";
import { Reader } from "../../src/amqp/reader.ts";
import { readTable, type Table, writeTable } from "../../src/amqp/table.ts";
import { Writer } from "../../src/amqp/writer.ts";
import { Brokers, Client } from "../support/brokers.ts";
import { declare, Harness, operation } from "../support/harness.ts";

/** Numbers as sent and as received: type and bytes. Without a second item they arrive as sent. */
const numbers: readonly (readonly [sent: string, received?: string])[] = [
  // Clients disagree on integers of 8 and 16 bits.
  ["b ff", "I ffffffff"],
  ["B ff", "I 000000ff"],
  ["s fffe", "I fffffffe"],
  ["u fffe", "I 0000fffe"],
  ["I 0000002a"],
  ["I 80000000"],
  ["i 0000002a", "l 000000000000002a"],
  ["i ffffffff", "l 00000000ffffffff"],
  ["l 000000000000002a"],
  ["l ffffffffffffffff"],
  ["l 7fffffffffffffff"],
  ["L 000000000000002a", "l 000000000000002a"],
  ["f 3dcccccd"],
  ["f 40000000"],
  ["d 3fb999999999999a"],
  ["d 4000000000000000"],
  ["D 02 0000007b"],
  ["D ff ffffffff"],
  ["T 0000000067000000"],
  // Microseconds, and a value beyond the last date.
  ["T 0006092b1f2e4000"],
  ["T ffffffffffffffff"],
];

const bytesOf = (text: string): Buffer =>
  Buffer.concat([Buffer.from(text[0]!), Buffer.from(text.slice(1).replaceAll(" ", ""), "hex")]);
const behindLength = (parts: readonly Buffer[]): Buffer => {
  const length = Buffer.alloc(4);
  length.writeUInt32BE(Buffer.concat(parts).length);
  return Buffer.concat([length, ...parts]);
};
const named = (name: string, value: Buffer): Buffer =>
  Buffer.concat([Buffer.from([name.length]), Buffer.from(name), value]);

/** The numbers in a table, in an array, and in a nested table. */
function tableOf(side: 0 | 1): Buffer {
  const values = numbers.map((pair) => bytesOf(pair[side] ?? pair[0]));
  const fields = values.map((value, i) => named(`n${i}`, value));
  const table = Buffer.concat([Buffer.from("F"), behindLength(fields)]);
  const array = Buffer.concat([Buffer.from("A"), behindLength([...values, table])]);
  return behindLength([...fields, named("in", array)]);
}

const written = (table: Table): string => {
  const writer = new Writer();
  writeTable(writer, table);
  return writer.finish().toString("hex");
};

test.serial("numbers keep their types at any depth of a table", (t) => {
  const sent = tableOf(0);
  const table = readTable(new Reader(sent));
  // The table must not refer to the input, which may be reused.
  sent.fill(0);
  t.is(written(table), tableOf(1).toString("hex"));
});

test.serial("queue arguments may be integers of any size", (t) => {
  const harness = new Harness();
  harness.enter(1);
  const at = [1, 1] as const;
  const asked = (ttl: bigint | number) =>
    operation(at, "queue.declare", {
      ...declare,
      queue: "q",
      arguments: new Map([
        ["x-message-ttl", ttl],
        ["x-max-priority", typeof ttl === "bigint" ? 3n : 3],
      ]),
    });
  t.regex(harness.apply([asked(1_000n)])[0]!, /declare-ok/);
  t.regex(harness.apply([asked(1_000)])[0]!, /declare-ok/);
  const { settings } = harness.machine.state.vhosts.get("/")!.queues.get("q")!;
  t.like(settings, { ttlMs: 1_000, priorityMax: 3 });
  t.regex(harness.apply([asked(2n ** 60n)])[0]!, /406.*whole number, not 1152921504606846976/);
});

test.serial("counts have 64 bits, and clients get headers as they were sent", async (t) => {
  await using brokers = await Brokers.start(1);
  const [node] = brokers.nodes;
  await using client = await Client.connect(node!.address);
  const { channel } = client;
  const round = { "x-dead-letter-exchange": "", "x-dead-letter-routing-key": "q" };
  await channel.assertQueue("q", { arguments: { "x-queue-type": "quorum", ...round } });
  await client.put("q", "x", { headers: { id: { "!": "int64", value: 42 }, small: 42 } });
  const headers = (): Table => {
    const { vhosts } = (node as unknown as { readonly machine: Harness["machine"] }).machine.state;
    return readProperties(vhosts.get("/")!.queues.get("q")!.peek(1)[0]!.properties).headers!;
  };
  t.deepEqual([headers().get("id"), headers().get("small")], [42n, 42]);
  for (const count of [1n, 2n]) {
    const message = await channel.get("q");
    if (message === false) return t.fail("nothing has come");
    channel.nack(message, false, false);
    await channel.checkQueue("q");
    t.is((headers().get("x-death") as readonly Table[])[0]!.get("count"), count);
  }
  t.deepEqual([headers().get("id"), headers().get("small")], [42n, 42]);
  // The JavaScript API returns plain numbers.
  const { properties } = node!.messages("q")[0]!;
  t.like(properties.headers, { id: 42, small: 42 });
  t.notThrows(() => writeProperties(readProperties(writeProperties({ headers: headers() }))));
});
