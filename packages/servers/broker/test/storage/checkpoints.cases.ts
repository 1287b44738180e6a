// A member keeps working while its disk is slow or full. After a crash at any point, it has exactly the state of a checkpoint.
import { deepEqual, equal, ok } from "node:assert/strict";
import { forEachSeed } from "@coterie/log-engine/test/draws";
import { DiskFullError, memoryDisk } from "@coterie/storage";
import { Situations } from "@coterie/test-support/situations";
import test from "ava";
import { MemoryMachine } from "../../src/core/machine.ts";
import { DiskMachine } from "../../src/node/storage/disk-machine.ts";
import { DiskOverflow } from "../../src/node/storage/disk-overflow.ts";
import { declare, Harness, memoryOverflow, operation, RecordedOutput } from "../support/harness.ts";

const turn = () => new Promise(setImmediate);
const [waiting, checkpoints] = ["broker/waiting", "broker/checkpoints"];
const at = [1, 1];
const queues = ["p", "q"];
const about = { vhost: "/", user: "guest", salt: "s", name: "", hearsCancel: true };
const to = (key, exchange = "") => ({ exchange, key, mandatory: false, immediate: false });

/** A disk whose changes of files wait in `pending`. Each open file performs its changes in order. */
class SlowDisk {
  pending = [];
  isFull = false;
  /** The messages' file as of its last sync. */
  synced = new Uint8Array(0);
  #inner = memoryDisk();

  get disk() {
    const get = (inner, name) =>
      name === "open" ? (...args) => this.#open(...args) : inner[name].bind(inner);
    return new Proxy(this.#inner, { get });
  }

  async #open(path, options) {
    const file = await this.#inner.open(path, options);
    for (const name of ["write", "truncate", "sync"]) {
      const change = file[name].bind(file);
      file[name] = async (...args) => {
        const before = name === "sync" && path === waiting && file.readNow(0, 2 ** 30);
        if (this.isSlow) await new Promise((go) => this.pending.push({ file, go }));
        if (name === "write" && this.isFull) throw new DiskFullError();
        if (before) this.synced = before;
        return change(...args);
      };
    }
    return file;
  }

  advance(file) {
    this.pending
      .splice(
        this.pending.findIndex((one) => one.file === file),
        1,
      )[0]
      .go();
    return turn();
  }

  async finish() {
    await turn();
    while (this.pending.length > 0) await this.advance(this.pending[0].file);
  }

  async read(path = waiting) {
    return (await this.#inner.open(path)).readNow(0, 2 ** 30);
  }

  /** What a crash leaves. */
  async crashed(losesWrites) {
    const copy = new SlowDisk();
    await copy.#inner.createFolder(checkpoints);
    copy.synced = losesWrites ? this.synced : await this.read();
    for (const path of [
      waiting,
      ...(await this.#inner.list(checkpoints)).map((name) => `${checkpoints}/${name}`),
    ]) {
      const file = await copy.#inner.open(path, { create: true });
      await file.write(0, [path === waiting ? copy.synced : await this.read(path)]);
    }
    return copy;
  }
}

async function start(slow, segmentBytes) {
  const overflow = await DiskOverflow.open(slow.disk, segmentBytes);
  const machine = new DiskMachine(slow.disk, overflow, new RecordedOutput());
  const records = await machine.open();
  return { slow, overflow, machine, index: Number(Buffer.from(records.get("index") ?? "0")) };
}

const contentsOf = ({ state }) =>
  queues.map((name) => {
    const messages = state.vhosts.get("/")?.queues.get(name)?.peek(1e6) ?? [];
    return messages.map(({ body }) => `${Buffer.from(body.subarray(0, 6))}/${body.length}`).join();
  });

async function* inPieces(chunks) {
  const all = Buffer.concat([...chunks]);
  for (let from = 0, size = 1; from < all.length; from += size, size = (3 * size) % 70_001)
    yield all.subarray(from, from + size);
}

async function restored(chunks) {
  const machine = new MemoryMachine(memoryOverflow, new RecordedOutput());
  await machine.restore(inPieces(chunks));
  return machine;
}

test("after a crash at any point, a member has its checkpoint, and in the end it has freed all its pages [slow]", async (t) => {
  const situations = new Situations(
    "messages leave while a checkpoint is being saved",
    "a checkpoint fails on a full disk",
    "a checkpoint succeeds after the disk was full",
    "a crash during a checkpoint",
    "a snapshot is read after its messages have left",
    "a snapshot is abandoned",
    "a restore fails",
    "a restore succeeds",
  );
  await forEachSeed(8, async ({ pick, between, isLikely }) => {
    const segmentBytes = pick([300, 5_000]);
    let member = await start(new SlowDisk(), segmentBytes);
    const model = new MemoryMachine(memoryOverflow, new RecordedOutput());
    /** The log, and the contents of the queues after each entry. */
    const [entries, history] = [[], [contentsOf(model)]];
    let [saved, bodies, saving, snapshot, wasFull] = [0, 0];
    const records = (index) => new Map([["index", Buffer.from(`${index}`)]]);
    const applyAt = (index) => {
      member.machine.apply(entries[index - 1], { index, time: 0 });
      member.machine.store(records(index));
    };
    const write = (...operations) => {
      const index = entries.push({ node: "a", life: 1, number: entries.length + 1, wall: 0, operations });
      model.apply(entries.at(-1), { index, time: 0 });
      history.push(contentsOf(model));
      applyAt(index);
    };
    const save = () => {
      const { length } = entries;
      saving ??= member.machine.sync().then((isSaved) => {
        situations.reach("a checkpoint fails on a full disk", !isSaved);
        situations.reach("a checkpoint succeeds after the disk was full", isSaved && wasFull === true);
        [saving, saved, wasFull] = [undefined, isSaved ? length : saved, !isSaved];
      });
    };
    const makeRoom = async () => {
      await member.slow.finish();
      member.slow.isFull = false;
      await Promise.all([member.overflow.retry(), member.slow.finish()]);
      equal(member.overflow.isFull, false);
    };
    const many = (most, make) => Array.from({ length: between(1, most) }, make);
    const take = (operations) => {
      situations.reach("messages leave while a checkpoint is being saved", saving !== undefined);
      write(...operations);
    };
    const purge = (queue) => operation(at, "queue.purge", { queue, nowait: true });
    const put = () => {
      const body = () => `${++bodies}`.padEnd(pick([6, 6, 200, 200, 200, 1_500, 9_000]), ".");
      write(...many(20, () => operation(at, "basic.publish", to(pick(queues)), { body: body() })));
    };
    const get = () => take(many(30, () => operation(at, "basic.get", { queue: pick(queues), noAck: true })));
    const steps = [
      put,
      put,
      put,
      get,
      () => take([purge(pick(queues))]),
      save,
      save,
      () => member.slow.finish(),
      async () => {
        if (member.slow.isFull) await makeRoom();
        else member.slow.isFull = isLikely(0.5);
      },
      async () => {
        if (snapshot === undefined) {
          const chunks = member.machine.snapshot();
          snapshot = { chunks, first: chunks.next().value, contents: history.at(-1) };
          return;
        }
        const { chunks, first, contents } = snapshot;
        snapshot = undefined;
        if (isLikely(0.3)) return situations.reach("a snapshot is abandoned", chunks.return().done);
        deepEqual(contentsOf(await restored([first, ...chunks])), contents);
        situations.reach(
          "a snapshot is read after its messages have left",
          !history.at(-1)[0].startsWith(contents[0]),
        );
      },
      async () => {
        await makeRoom();
        const fails = isLikely(0.5);
        const chunks = async function* () {
          yield* model.snapshot();
          if (fails) throw new Error("the sender has stopped");
        };
        const restoring = member.machine
          .restore(chunks(), records(entries.length))
          .catch(({ message }) => message);
        await member.slow.finish();
        equal(await restoring, fails ? "the sender has stopped" : undefined);
        situations.reach(fails ? "a restore fails" : "a restore succeeds");
        if (!fails) saved = entries.length;
      },
    ];
    write(
      operation([1, 0], "client.enter", about),
      operation(at, "channel.open", {}),
      ...queues.map((queue) => operation(at, "queue.declare", { ...declare, queue })),
    );
    for (let step = 0; step < 50; step++) {
      const { slow } = member;
      slow.isSlow = true;
      await pick(steps)();
      await turn();
      for (let i = between(0, 8); i > 0 && slow.pending.length > 0; i--)
        await slow.advance(pick(slow.pending).file);
      deepEqual(contentsOf(member.machine), history.at(-1));
      const restarted = await start(await slow.crashed(isLikely(0.5)), segmentBytes);
      ok(restarted.index >= saved, "a saved checkpoint stays");
      deepEqual(contentsOf(restarted.machine), history[restarted.index]);
      if (!isLikely(saving ? 0.12 : 0.03)) continue;
      situations.reach("a crash during a checkpoint", saving !== undefined);
      [member, saving, snapshot] = [restarted];
      for (let index = member.index + 1; index <= entries.length; index++) applyAt(index);
    }
    snapshot?.chunks.return();
    await makeRoom();
    write(...queues.map(purge));
    save();
    await member.slow.finish();
    deepEqual(
      [saved, member.overflow.bytesInFlight, (await member.slow.read()).length],
      [entries.length, 0, 0],
    );
  });
  t.deepEqual(situations.missed, []);
});

test("delayed and expiring messages that need several records are all in a snapshot and in a checkpoint", async (t) => {
  const member = await start(new SlowDisk());
  const harness = new Harness(() => member.machine);
  const delaying = { type: "x-delayed-message", arguments: new Map([["x-delayed-type", "fanout"]]) };
  const lettering = new Map([
    ["x-dead-letter-exchange", ""],
    ["x-dead-letter-routing-key", "q"],
  ]);
  const bodies = [5, 300_000, 5, 140_000, 140_000, 5].map((size, i) => `${i}`.padEnd(size, "."));
  harness.enter(1);
  harness.apply([
    ...queues.map((queue) => operation(at, "queue.declare", { ...declare, queue })),
    operation(at, "queue.declare", { ...declare, queue: "expiring", arguments: lettering }),
    operation(at, "exchange.declare", { ...declare, ...delaying, exchange: "later", internal: false }),
    operation(at, "queue.bind", {
      queue: "p",
      exchange: "later",
      key: "",
      nowait: true,
      arguments: new Map(),
    }),
    operation(at, "basic.publish", to("expiring"), { body: "stays" }),
    ...bodies.flatMap((body, i) => [
      operation(at, "basic.publish", to("", "later"), {
        body,
        properties: { headers: new Map([["x-delay", 10 + i]]) },
      }),
      operation(at, "basic.publish", to("expiring"), { body, properties: { expiration: `${10 + i}` } }),
    ]),
  ]);
  await member.machine.sync();
  const expected = bodies.map((body) => `${body.slice(0, 6)}/${body.length}`).join();
  for (const machine of [await restored(member.machine.snapshot()), (await start(member.slow)).machine]) {
    t.deepEqual(contentsOf(machine), ["", ""]);
    machine.apply(
      { node: "b", life: 1, number: 1, wall: 1_000_100, operations: [] },
      { index: 9, time: 100 },
    );
    t.deepEqual(contentsOf(machine), [expected, expected]);
  }
});
