import { join } from "node:path";
import { seededRandom } from "@coterie/host";
import { temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { DiskMachine } from "../../src/node/disk/disk-machine.ts";
import { snapshotOf } from "../support/disk-model.ts";
import { Scene } from "../support/scene.ts";

const ids = ["a", "b", "語".repeat(255)];
const lives = (machine) => ids.map((customId) => machine.query({ type: "life-of-id", queue: "q", customId }));

test("the ids of puts survive snapshots and restarts, and leave nothing behind [slow]", async (t) => {
  const random = seededRandom(1);
  const path = join(temporaryFolder(t), "ids.sqlite");
  const scene = new Scene({ attemptsMax: 1 });
  let disk = new DiskMachine(path);
  await disk.open();
  await disk.restore(scene.machine.snapshot(), new Map());
  let index = 1;
  scene.do = (command) => {
    const at = { index: ++index, time: scene.time };
    const result = scene.machine.apply(command, at);
    t.deepEqual(disk.apply(command, at), result);
    return result;
  };
  scene.do({ type: "upgrade", version: 10 });
  scene.open("q", { rememberMs: 0, keepMs: 400, deadLetters: "dead" });
  const session = scene.session("x");
  scene.consume(session, 1);
  const put = (own) => (id) =>
    scene.do({ type: "put", version: 10, queue: "q", messages: [{ body: Uint8Array.of(1), id, ...own }] });
  const end = (how) => () =>
    scene.do({
      type: "settle",
      session,
      endings: scene.held.map(({ id, attempt }) => ({ id, attempt, how })),
    });
  const cancel = (customId) => scene.do({ type: "cancel-id", version: 10, queue: "q", customId, held: true });
  const retry = () => scene.do({ type: "move", version: 1, queue: "dead", to: "q" });
  const acts = [
    put({}),
    put({ replace: true }),
    put({ rememberMs: 50 }),
    end("acknowledged"),
    end("refused"),
    cancel,
    retry,
  ];
  const states = new Set();
  for (let i = 1; i <= 300; i++) {
    scene.time += 10;
    acts[Math.floor(random.float() * acts.length)](ids[Math.floor(random.float() * ids.length)]);
    if (i % 30 === 0) {
      await scene.restore();
      await disk.store(new Map());
      await disk.close();
      disk = new DiskMachine(path);
      await disk.open();
      t.deepEqual(snapshotOf(disk), snapshotOf(scene.machine));
    }
    t.deepEqual(lives(disk), lives(scene.machine));
    for (const life of lives(disk)) states.add(life?.state);
  }
  for (const state of ["waiting", "held", "done", "failed", "cancelled"]) t.true(states.has(state), state);
  ids.forEach(cancel);
  end("acknowledged")();
  scene.do({ type: "purge", version: 1, queue: "dead" });
  scene.pass(20_000);
  scene.do({ type: "forget-ids", version: 4 });
  for (const { messages, idBytes, history } of [disk.state, scene.machine.state])
    t.deepEqual(
      [messages.size, idBytes, history.archive.postings.size, history.archive.blobs.bytes],
      [0, 0, 0, 0],
    );
  await disk.close();
});

test("a put's own rememberMs applies to its id alone, and the id then frees its room", async (t) => {
  const scene = new Scene({ rememberMs: 1_000 });
  scene.do({ type: "upgrade", version: 10 });
  const put = (id: string, rememberMs: number) => {
    const messages = [{ body: Uint8Array.of(1), id, rememberMs }];
    const [number] = scene.do({ type: "put", version: 10, queue: "q", messages }).values;
    scene.do({ type: "purge", version: 1, queue: "q" });
    return number;
  };
  const all = () => [put("long", 1e9), put("middle", 2_000), put("short", 100)];
  t.deepEqual(all(), [1, 2, 3]);
  await scene.restore();
  scene.pass(99);
  t.deepEqual(all(), [1, 2, 3]);
  scene.pass(1);
  t.deepEqual(all(), [1, 2, 4]);
  scene.pass(1_900);
  t.deepEqual(all(), [1, 5, 6]);
  scene.pass(2_000);
  scene.do({ type: "forget-ids", version: 4 });
  t.is(scene.machine.state.idBytes, "long".length + 64);
  scene.do({ type: "remove-queue", queue: "q" });
  t.is(scene.machine.state.idBytes, 0);
});

test("a lower rememberMs still covers the latest ids, from version 12 on", async (t) => {
  const repeats = async (version: number, rememberMs: number, beforeMs: number, afterMs: number) => {
    const scene = new Scene({ rememberMs: 1_000 });
    scene.do({ type: "upgrade", version });
    scene.pass(900);
    scene.put("first", { id: "a" });
    scene.do({ type: "purge", version: 1, queue: "q" });
    scene.pass(beforeMs);
    scene.open("q", { rememberMs });
    await scene.restore();
    scene.do({ type: "forget-ids", version: 4 });
    scene.put("other", { id: "b" });
    scene.pass(afterMs);
    scene.put("again", { id: "a" });
    return scene.waiting().includes("again");
  };
  t.false(await repeats(12, 100, 0, 99));
  t.true(await repeats(12, 100, 0, 100));
  t.true(await repeats(12, 100, 200, 0));
  t.true(await repeats(12, 0, 0, 0));
  t.true(await repeats(11, 100, 0, 0));
});

test("a lower rememberMs frees the older generation at once, unless its ids still count", (t) => {
  const idsLeft = (rememberMs: number) => {
    const scene = new Scene({ rememberMs: 1_000 });
    scene.do({ type: "upgrade", version: 12 });
    scene.pass(900);
    scene.put("first", { id: "a" });
    const bytes = scene.machine.state.idBytes;
    scene.pass(100);
    scene.put("second", { id: "b" });
    scene.pass(300);
    scene.open("q", { rememberMs });
    return scene.machine.state.idBytes / bytes;
  };
  t.deepEqual([100, 500].map(idsLeft), [1, 2]);
});
