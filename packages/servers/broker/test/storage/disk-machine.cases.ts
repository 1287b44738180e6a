import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createHost } from "@coterie/host";
import { type Disk, DiskFullError, memoryDisk } from "@coterie/storage";
import test from "ava";
import { admit } from "../../src/amqp091/connection.ts";
import { createBroker } from "../../src/create-broker.ts";
import { Server } from "../../src/node/server.ts";
import { DiskMachine } from "../../src/node/storage/disk-machine.ts";
import { DiskOverflow } from "../../src/node/storage/disk-overflow.ts";
import { TemporaryOverflow } from "../../src/node/storage/temporary-overflow.ts";
import { settingsOf } from "../../src/options.ts";
import { Client, smallRaft } from "../support/brokers.ts";
import { declare, Harness, operation } from "../support/harness.ts";

const at = [1, 1] as const;
const count = 300;

/** A member that has just started with a disk, and a client of its own. */
class Member {
  readonly harness: Harness;
  readonly machine: DiskMachine;
  readonly overflow: DiskOverflow;
  static #processes = 0;
  readonly #life = ++Member.#processes;
  records: ReadonlyMap<string, Uint8Array> = new Map();

  private constructor(disk: Disk, overflow: DiskOverflow) {
    this.harness = new Harness((heard) => new DiskMachine(disk, overflow, heard));
    this.machine = this.harness.machine as DiskMachine;
    this.overflow = overflow;
  }

  static async start(disk: Disk): Promise<Member> {
    const member = new Member(disk, (await DiskOverflow.open(disk, 2_000))!);
    member.records = new Map(await member.machine.open());
    const about = { vhost: "/", user: "guest", salt: "s", name: "", hearsCancel: true };
    member.#apply([
      operation([1, 0], "client.enter", about),
      operation(at, "channel.open", {}),
      operation(at, "queue.declare", { ...declare, queue: "long" }),
    ]);
    return member;
  }

  #apply(operations: Parameters<Harness["apply"]>[0]): readonly string[] {
    return this.harness.apply(operations, "a", this.#life);
  }

  put(text: string): void {
    const about = { exchange: "", key: "long", mandatory: false, immediate: false };
    this.#apply(
      Array.from({ length: count }, (_, i) => operation(at, "basic.publish", about, { body: `${text}${i}` })),
    );
  }

  take(): string {
    const get = operation(at, "basic.get", { queue: "long", noAck: true });
    return this.#apply(Array.from({ length: count }, () => get))
      .map((line) => line.split(" ").at(-1))
      .join();
  }

  async keep(position: number): Promise<void> {
    await this.machine.store(new Map([["position", Uint8Array.of(position)]]));
    await this.machine.sync();
  }
}

const all = (text: string): string => Array.from({ length: count }, (_, i) => `${text}${i}`).join();

for (const isInterrupted of [false, true])
  test(`the file shrinks although its last pages are in use${isInterrupted ? ", also after a crash" : ""}`, async (t) => {
    const disk = memoryDisk();
    let member = await Member.start(disk);
    await using file = await disk.open("broker/waiting");
    for (let i = 0; i < 10; i++) member.put(`${i}-`);
    await member.keep(1);
    const before = await file.size();
    for (let i = 0; i < 9; i++) member.take();
    await member.keep(2);
    t.is(await file.size(), before);
    if (isInterrupted) {
      t.true(await member.overflow.compact());
      member = await Member.start(disk);
      await member.machine.store(new Map());
    }
    await member.machine.tidy();
    t.true((await file.size()) < before / 5);
    t.is((await Member.start(disk)).take(), all("9-"));
  });

test("a restarted node has its last checkpoint, whatever happened after it", async (t) => {
  const disk = memoryDisk();
  const first = await Member.start(disk);
  first.put("a");
  await first.keep(7);
  t.is(first.take(), all("a"));
  first.put("b");
  await first.machine.store(new Map([["position", Uint8Array.of(8)]]));

  const second = await Member.start(disk);
  t.deepEqual([...second.records], [["position", Uint8Array.of(7)]]);
  t.is(second.take(), all("a"));
});

test("the name of the messages' file is synced before a checkpoint can refer to it", async (t) => {
  const disk = memoryDisk();
  const synced: string[] = [];
  disk.syncFolder = async (folder) => {
    for (const name of await disk.list(folder)) synced.push(`${folder}/${name}`);
  };
  await DiskOverflow.open(disk);
  t.true(synced.includes("broker/waiting"));
});

test("a check replaces a damaged checkpoint, so that the node can restart", async (t) => {
  const disk = memoryDisk();
  const member = await Member.start(disk);
  member.put("a");
  await member.keep(7);
  for (const name of await disk.list("broker/checkpoints")) {
    await using file = await disk.open(`broker/checkpoints/${name}`);
    await file.write((await file.size()) >> 1, [Buffer.from("damage")]);
  }
  await Array.fromAsync(member.machine.verify());
  t.is((await Member.start(disk)).take(), all("a"));
});

test("space on the disk is freed and reused", async (t) => {
  const disk = memoryDisk();
  const file = async (): Promise<number> => (await disk.open("broker/waiting")).size();
  const member = await Member.start(disk);
  const sizes: number[] = [];
  for (let round = 0; round < 6; round++) {
    member.put(`${round}.`);
    await member.keep(round);
    sizes.push(await file());
    t.is(member.take(), all(`${round}.`));
  }
  await member.keep(9);
  t.is(await file(), 0);
  t.true(sizes.at(-1)! <= 2.5 * sizes[0]!, `${sizes}`);
});

test("on a full disk messages are still delivered, and saved once there is space", async (t) => {
  let isFull = true;
  const disk = beforeWrites(
    memoryDisk(),
    (path) => isFull && path !== "broker/trial" && Promise.reject(new DiskFullError()),
  );
  const first = await Member.start(disk);
  first.put("a");
  await first.overflow.written();
  t.true(first.overflow.isFull);
  t.false(await first.machine.sync());
  t.is(first.take(), all("a"));
  first.put("b");
  await first.overflow.written();
  await first.overflow.retry();
  t.true(first.overflow.isFull);
  isFull = false;
  await first.overflow.retry();
  t.false(first.overflow.isFull);
  t.true(await first.machine.sync());
  t.is((await Member.start(disk)).take(), all("b"));
});

async function flipBit(disk: Disk, path: string, at: number): Promise<void> {
  await using file = await disk.open(path);
  await file.write(at, [(await file.read(at, 1)).map((byte) => byte ^ 1)]);
}

async function verifiedBytes({ machine }: Member): Promise<number> {
  let sum = 0;
  for await (const bytes of machine.verify()) sum += bytes;
  return sum;
}

async function* snapshotOf({ machine }: Member): AsyncIterable<Uint8Array> {
  yield* machine.snapshot();
}

test("a snapshot that does not fit frees the old state's space, and can be restored again later", async (t) => {
  for (const fullFile of [/waiting/, /checkpoints/]) {
    let isFull = false;
    const disk = beforeWrites(
      memoryDisk(),
      (path) => isFull && fullFile.test(path) && Promise.reject(new DiskFullError()),
    );
    const [member, other] = [await Member.start(disk), await Member.start(memoryDisk())];
    member.put("old");
    await member.keep(1);
    other.put("new");
    isFull = true;
    const { machine } = member;
    await t.throwsAsync(machine.restore(snapshotOf(other), new Map()), { code: "DISK_FULL" });
    t.deepEqual([machine.fullDisk.bytes(), (await machine.fullDisk.reopen()).size], [0, 0]);
    t.deepEqual(await disk.list("broker/checkpoints"), []);
    isFull = false;
    await machine.restore(snapshotOf(other), new Map());
    t.is((await Member.start(disk)).take(), all("new"));
  }
});

test("a damaged message is found, is never delivered or skipped, and is replaced by a snapshot", async (t) => {
  const disk = memoryDisk();
  const [member, other] = [await Member.start(disk), await Member.start(memoryDisk())];
  for (const one of [member, other]) one.put("a");
  await member.keep(1);
  t.true((await verifiedBytes(member)) > 8_000);
  await flipBit(disk, "broker/waiting", 4_100);
  const damage = { code: "BROKER_CORRUPT", message: /broker\/waiting is damaged at byte 4096/ };
  await t.throwsAsync(verifiedBytes(member), damage);
  t.throws(() => [...member.machine.snapshot()], damage);
  t.throws(() => member.take(), damage);
  t.throws(() => member.machine.state.vhost("/").queues.get("long")!.peek(count), damage);
  await member.machine.restore(snapshotOf(other), new Map());
  await t.notThrowsAsync(verifiedBytes(member));
  t.is((await Member.start(disk)).take(), all("a"));
});

test("a running node writes a damaged checkpoint again, and a starting node can replace it", async (t) => {
  const disk = memoryDisk();
  const damage = async (): Promise<void> =>
    flipBit(disk, `broker/checkpoints/${(await disk.list("broker/checkpoints"))[0]}`, 200);
  const member = await Member.start(disk);
  member.put("a");
  await member.keep(1);
  await damage();
  await verifiedBytes(member);
  t.is((await Member.start(disk)).take(), all("a"));

  await damage();
  const overflow = (await DiskOverflow.open(disk, 2_000))!;
  const machine = new Harness((heard) => new DiskMachine(disk, overflow, heard)).machine as DiskMachine;
  await t.throwsAsync(machine.open(), { code: "SNAPSHOT_CORRUPT" });
  await machine.clear();
  t.is(await (await disk.open("broker/waiting")).size(), 0);
  t.deepEqual([...(await Member.start(disk)).records], []);
});

test("a segment that differs from what was written to the temporary file is refused", async (t) => {
  await using overflow = new TemporaryOverflow(tmpdir());
  const [first, second] = [overflow.write(Buffer.from("1000")), overflow.write(Buffer.from("1100"))];
  t.is(Buffer.from(overflow.read(first)).toString(), "1000");
  // The file has no name, so the test points the segment at other bytes, and then beyond the end.
  for (const page of [(second as unknown as { page: number }).page, 9])
    t.throws(() => overflow.read(Object.assign(first, { page })), { code: "BROKER_CORRUPT" });
});

test("a snapshot replaces the state while a checkpoint is being saved", async (t) => {
  const disk = memoryDisk();
  const [other, member] = [await Member.start(memoryDisk()), await Member.start(disk)];
  other.put("b");
  member.put("a");
  let keeping: Promise<boolean> | undefined;
  const chunks = async function* (): AsyncIterable<Uint8Array> {
    yield* other.machine.snapshot();
    keeping = member.machine.sync();
  };
  await member.machine.restore(chunks(), new Map([["position", Uint8Array.of(2)]]));
  await keeping;
  const again = await Member.start(disk);
  t.deepEqual([...again.records], [["position", Uint8Array.of(2)]]);
  t.is(again.take(), all("b"));
});

test("a disk without correct synchronous reads is not used", async (t) => {
  t.truthy(await DiskOverflow.open(memoryDisk()));
  for (const readNow of [undefined, () => Buffer.from("encrypted")]) {
    const disk = memoryDisk();
    const open = disk.open.bind(disk);
    disk.open = async (path, options) => Object.assign(await open(path, options), { readNow });
    t.is(await DiskOverflow.open(disk), undefined);
  }
});

test("a folder whose messages are in snapshots opens completely, and stores them outside of the log from then on [slow]", async (t) => {
  const directory = await mkdtemp(join(tmpdir(), "coterie-broker-"));
  const log: Parameters<typeof createBroker>[1]["log"] = (host, options) =>
    smallRaft(host, { ...options, snapshotEntries: 5, trailingEntries: 0 });
  const options = { log, voters: ["a"], port: 0 };
  const texts = Array.from({ length: 20 }, (_, i) => `${i}`);
  for (const isOld of [true, false, false]) {
    await using host = await createHost({ id: "a", listen: "tcp://127.0.0.1:*", directory });
    const server = isOld
      ? new Server(host, settingsOf(options), new TemporaryOverflow(directory))
      : await createBroker(host, options);
    await using broker = server;
    if (server instanceof Server && isOld) await server.start((socket) => admit(server, socket));
    await using client = await Client.connect(broker.address);
    await client.channel.assertQueue("kept");
    if (isOld) for (const text of texts.slice(0, 15)) await client.put("kept", text);
    else {
      t.is(await client.take("kept"), texts.shift());
      for (const text of texts.slice(-5)) await client.put("kept", text);
    }
  }
  await rm(directory, { recursive: true });
});

/** Calls `before` ahead of each write to the disk. */
function beforeWrites(disk, before) {
  const open = disk.open.bind(disk);
  disk.open = async (path, options) => {
    const file = await open(path, options);
    const write = file.write.bind(file);
    return Object.assign(file, {
      write: async (...args) => Promise.resolve(before(path)).then(() => write(...args)),
    });
  };
  return disk;
}

test("entries and a snapshot wait while more than 64 MiB are being written", async (t) => {
  let gate = Promise.withResolvers();
  const member = await Member.start(
    beforeWrites(memoryDisk(), (path) => path === "broker/waiting" && gate.promise),
  );
  const steps = [];
  const chunks = async function* () {
    yield* new Harness().machine.snapshot();
    steps.push("done");
  };
  for (const call of [
    () => member.machine.store(new Map()),
    () => member.machine.restore(chunks(), new Map()),
  ]) {
    gate = Promise.withResolvers();
    member.put("a");
    member.overflow.bytesInFlight += 2 ** 26;
    const done = Promise.resolve(call()).then(() => steps.push("done"));
    await new Promise(setImmediate);
    t.deepEqual(steps.splice(0), []);
    gate.resolve();
    await done;
    steps.length = 0;
  }
});

test("a snapshot or a checkpoint that the disk has not taken is no success", async (t) => {
  for (const [error, path] of [
    [new DiskFullError(), /waiting/],
    [new DiskFullError(), /checkpoints/],
    [new Error("the disk has failed"), /waiting/],
    [new Error("the disk has failed"), /checkpoints/],
  ]) {
    const [member, other] = [
      await Member.start(beforeWrites(memoryDisk(), (one) => path.test(one) && Promise.reject(error))),
      await Member.start(memoryDisk()),
    ];
    other.put("a");
    await t.throwsAsync(member.machine.restore(snapshotOf(other), new Map()), {
      message: /disk (is full|has failed)/,
    });
    t.not(await member.machine.sync().catch(() => false), true);
  }
});

test("a checkpoint has the records as of its start, without deleted or replaced ones", async (t) => {
  const disk = memoryDisk();
  const { machine } = await Member.start(disk);
  const record = (name, value = Uint8Array.of(1)) => new Map([[name, value]]);
  for (const changes of [record("a"), record("b"), record("a", null)]) void machine.store(changes);
  const saving = machine.sync();
  void machine.store(record("c"));
  await machine.close();
  t.deepEqual([(await Member.start(disk)).records, await saving], [record("b"), true]);
  await machine.restore(ReadableStream.from([...machine.snapshot()]), record("d"));
  t.deepEqual((await Member.start(disk)).records, record("d"));
});

test("a check of the disk skips segments that were reused meanwhile, and saves no checkpoint in the middle of an entry", async (t) => {
  const disk = memoryDisk();
  const member = await Member.start(disk);
  member.put("a");
  await member.overflow.written();
  const checking = member.machine.verify()[Symbol.asyncIterator]();
  await checking.next();
  member.take();
  member.put("b");
  await member.overflow.written();
  await t.notThrowsAsync(Array.fromAsync(checking));
  await member.keep(1);
  const names = await disk.list("broker/checkpoints");
  await flipBit(disk, `broker/checkpoints/${names[0]}`, 200);
  member.put("c");
  await verifiedBytes(member);
  t.deepEqual(await disk.list("broker/checkpoints"), names);
});

test("the temporary file keeps a segment until its last reference is released, and then uses its pages again", async (t) => {
  await using overflow = new TemporaryOverflow(tmpdir());
  const contents = [65_537, 65_536, 1, 70_000, 5].map((length, i) => Buffer.alloc(length, i + 1));
  const segments = contents.slice(0, 2).map((bytes) => overflow.write(bytes));
  overflow.retain(segments[0]);
  overflow.release(segments[0]);
  segments.push(overflow.write(contents[2]));
  t.true(contents[0].equals(overflow.read(segments[0])));
  overflow.release(segments[0]);
  segments.push(...contents.slice(3).map((bytes) => overflow.write(bytes)));
  t.deepEqual(
    segments.map(({ page }) => page),
    [0, 2, 3, 0, 4],
  );
  for (const i of [1, 2, 3, 4]) t.true(contents[i].equals(overflow.read(segments[i])));
});
