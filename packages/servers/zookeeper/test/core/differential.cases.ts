import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { type Random, seededRandom } from "@coterie/host";
import { freePorts, needs } from "@coterie/test-support";
import test from "ava";
import { op } from "../../src/core/codes.ts";
import { JuteWriter } from "../../src/jute/writer.ts";
import { type Answer, Client, creating, deleting, reading, readStat, setting } from "../support/client.ts";
import { Ensemble } from "../support/ensemble.ts";
import { readAll } from "../support/read-all.ts";

/** The path in Debian's package `zookeeper`. */
const jar = "/usr/share/java/zookeeper.jar";

/** ZooKeeper, on loopback, with its own folder. */
class Original implements AsyncDisposable {
  readonly address: string;
  readonly #java: ChildProcess;
  readonly #directory: string;

  private constructor(address: string, java: ChildProcess, directory: string) {
    this.address = address;
    this.#java = java;
    this.#directory = directory;
  }

  static async start(): Promise<Original> {
    const directory = await mkdtemp(join(tmpdir(), "zookeeper-"));
    const [port] = await freePorts(1);
    const lines = [
      `dataDir=${directory}`,
      `clientPort=${port}`,
      "clientPortAddress=127.0.0.1",
      "admin.enableServer=false",
      "tickTime=2000",
    ];
    await writeFile(join(directory, "zoo.cfg"), lines.join("\n"));
    const main = "org.apache.zookeeper.server.quorum.QuorumPeerMain";
    const args = [
      "-Xmx256m",
      "-XX:TieredStopAtLevel=1",
      "-XX:+UseSerialGC",
      "-cp",
      jar,
      main,
      join(directory, "zoo.cfg"),
    ];
    const original = new Original(`127.0.0.1:${port}`, spawn("java", args, { stdio: "ignore" }), directory);
    for (let tries = 0; ; tries++)
      try {
        await using client = await Client.connect(original.address);
        if (client.session !== 0n) return original;
      } catch (error) {
        if (tries > 200) throw error;
        await sleep(200);
      }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#java.kill();
    await once(this.#java, "exit");
    await rm(this.#directory, { recursive: true, force: true });
  }
}

type Operation = readonly [type: number, record: () => JuteWriter];

const names = ["a", "b", "c"];

/** Draws a path. There are few, so that operations interact; some are invalid. */
function path(random: Random): string {
  const depth = random.between(1, 3);
  const parts = Array.from({ length: depth }, () => names[random.between(0, 2)]!);
  const wrong = ["/zookeeper", "relative", "//", "/a/", "/."];
  return random.float() < 0.03 ? wrong[random.between(0, wrong.length - 1)]! : `/d/${parts.join("/")}`;
}

function draw(random: Random): Operation {
  const at = path(random);
  const version = random.float() < 0.5 ? -1 : random.between(0, 3);
  const data = "x".repeat(random.between(0, 20));
  const acl = (): JuteWriter => {
    const schemes = [
      ["world", "anyone"],
      ["auth", ""],
      ["unknown", "x"],
      ["ip", "127.0.0.1"],
    ] as const;
    const [scheme, id] = schemes[pickAcl]!;
    return new JuteWriter().int(1).int(31).text(scheme).text(id);
  };
  const pickAcl = random.float() < 0.7 ? 0 : random.between(0, 3);
  const choice = random.between(0, 12);
  if (choice <= 3) {
    const flags = random.between(0, 3);
    const record = (): JuteWriter => new JuteWriter().text(at).text(data).raw(acl().finish()).int(flags);
    return [choice < 2 ? op.create : op.create2, record];
  }
  if (choice <= 5) return [op.setData, () => setting(at, data, version)];
  if (choice === 6) return [op.delete, () => deleting(at, version)];
  if (choice === 7) return [op.getData, () => reading(at)];
  if (choice === 8) return [op.exists, () => reading(at)];
  if (choice === 9) return [op.getChildren2, () => reading(at)];
  if (choice === 10) return [op.setAcl, () => new JuteWriter().text(at).raw(acl().finish()).int(version)];
  if (choice === 11) return [op.getAcl, () => new JuteWriter().text(at)];
  const parts = Array.from({ length: random.between(1, 4) }, () => drawWrite(random));
  return [
    op.multi,
    () => {
      const record = new JuteWriter();
      for (const [type, one] of parts) record.int(type).bool(false).int(-1).raw(one().finish());
      return record.int(-1).bool(true).int(-1);
    },
  ];
}

function drawWrite(random: Random): Operation {
  for (;;) {
    const operation = draw(random);
    if (([op.create, op.create2, op.setData, op.delete] as number[]).includes(operation[0])) return operation;
  }
}

/** Everything in a reply except times and ids. */
function plain(type: number, { error, record }: Answer): unknown {
  if (error !== 0) return { error };
  const stat = () => {
    const { mzxid: _, ...rest } = readStat(record);
    return rest;
  };
  switch (type) {
    case op.create:
      return record.text();
    case op.create2:
      return [record.text(), stat()];
    case op.setData:
    case op.exists:
    case op.setAcl:
      return stat();
    case op.getData:
      return [Buffer.from(record.buffer() ?? []).toString(), stat()];
    case op.getChildren2:
      return [record.vector(() => record.text()).sort(), stat()];
    case op.getAcl:
      return [record.vector(() => [record.int(), record.text(), record.text()]), stat()];
    case op.multi: {
      const results: unknown[] = [];
      for (;;) {
        const inner = record.int();
        if (record.bool()) return results;
        const code = record.int();
        const answer = { error: code, record } as Answer;
        if (inner === -1) results.push([code, record.int()]);
        else results.push([inner, inner === op.delete ? null : plain(inner, answer)]);
      }
    }
    default:
      return null;
  }
}

const run = needs("ZooKeeper", existsSync(jar), test.serial);

run(
  "hundreds of random operations get the same replies as from ZooKeeper, including errors [slow]",
  async (t) => {
    await using ensemble = await Ensemble.start(1, { tickMs: 2_000 });
    await using original = await Original.start();
    await using ours = await Client.connect(ensemble.addresses[0]!, 40_000);
    await using theirs = await Client.connect(original.address, 40_000);
    const random = seededRandom(process.env.COTERIE_SEED ?? 1);
    for (const client of [ours, theirs]) await client.create("/d");
    const count = Number(process.env.COTERIE_OPERATIONS ?? 600);
    const many = 50;
    for (let done = 0; done < count; done += many) {
      const operations = Array.from({ length: many }, () => draw(random));
      const answers = [];
      for (const client of [ours, theirs]) {
        for (const [type, record] of operations) client.send(type, record());
        const received = [];
        for (const [type] of operations) received.push(plain(type, (await client.answer())!));
        answers.push(received);
      }
      for (const [i, [type, record]] of operations.entries()) {
        const about = `operation ${done + i}, type ${type}: ${Buffer.from(record().finish()).toString("latin1")}`;
        t.deepEqual(answers[0]![i], answers[1]![i], about);
      }
    }
    await using successor = await Ensemble.start(1, { tickMs: 2_000 });
    await successor.server(0).importFrom(original.address);
    t.deepEqual(
      await readAll(successor.addresses[0]!),
      await readAll(original.address),
      "the import is complete",
    );
  },
);

test.serial("the random operations include every kind", (t) => {
  const random = seededRandom(1);
  t.is(new Set(Array.from({ length: 500 }, () => draw(random)[0])).size, 10);
  t.true(creating("/a").finish().length > 0);
});
