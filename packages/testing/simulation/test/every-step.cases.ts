// Small systems, each correct and with one bug. `faultAtEveryStep` must tell them apart.
import { deepEqual, equal } from "node:assert/strict";
import test from "ava";
import { faultAtEveryStep, jsonCodec, outsideSteps, World } from "../src/index.ts";

async function write(disk, path, text, { sync = true } = {}) {
  const file = await disk.open(path, { create: true });
  await file.write(0, [Buffer.from(text)]);
  if (sync) await file.sync();
  await disk.syncFolder("");
}

async function read(disk, path) {
  if (!(await disk.list("")).includes(path)) return undefined;
  return Buffer.from(await (await disk.open(path)).read(0, 100)).toString();
}

/** Moves a file's content to another file. */
function move(bug?: string) {
  const start = ({ disk }) => {
    let isCopied = false;
    return {
      disk,
      async move() {
        const text = await read(disk, "old");
        if (text === undefined) return;
        if (bug === "swapped") await disk.remove("old");
        if (!isCopied) {
          isCopied = bug === "memory";
          await write(disk, "new", text, { sync: bug !== "no sync" });
        }
        await disk.remove("old");
      },
    };
  };
  return faultAtEveryStep({
    async prepare() {
      const world = new World({ seed: 1, nodes: 1, start });
      await world.call("n1", ({ disk }) => write(disk, "old", "text"));
      return { world, at: "n1" };
    },
    call: (node) => node.move(),
    atOnce: (_value, _scene, trial) => trial.cutPower(),
    check: async (_, { world }) => equal(await world.call("n1", ({ disk }) => read(disk, "new")), "text"),
  });
}

test("a correct operation survives a fault at every step, and the counts show the faults", async (t) => {
  const counts = await move();
  t.deepEqual(
    counts.kinds,
    ["create new", "write new", "sync new", "fsync ", "remove old"].map((text) => `caller: ${text}`),
  );
  t.deepEqual(counts.faults, { kill: 4, blackout: 4, error: 5, power: 2, slow: 2 });
  t.like(counts, { steps: 5, trials: 17, failed: 5, unknown: 10 });
});

test("faults at every step find swapped steps, memory that outlives a failed write, and a missing sync", async (t) => {
  await t.throwsAsync(move("swapped"), { message: /^\w+ at step \d of 6 \(n1: \w+ (new|old)\)/ });
  await t.throwsAsync(move("memory"), { message: /^error at step 1 of 5 \(n1: create new\)/ });
  await t.throwsAsync(move("no sync"), { message: /'text'/ });
});

/** n1 asks n2 to store a text. With `waitMs`, it takes silence for success. */
function copy({ waitMs = 100, silence = "fails", faults }) {
  const start = (host) => {
    const channel = host.transport.open("copy", jsonCodec());
    let stored = () => {};
    channel.receive((from, { type }) => {
      if (type === "stored") return stored();
      write(host.disk, "copy", "text").then(
        () => channel.send(from, { type: "stored" }),
        (error) => host.fail(error),
      );
    });
    const copy = () =>
      new Promise<void>((resolve, reject) => {
        stored = resolve;
        channel.send("n2", { type: "store" });
        host.clock.wake(host.clock.now() + waitMs, () =>
          silence === "fails" ? reject(new Error("no answer")) : resolve(),
        );
      });
    return { disk: host.disk, copy };
  };
  return faultAtEveryStep({
    faults,
    prepare: async () => ({ world: new World({ seed: 1, nodes: 2, start }), at: "n1" }),
    call: (node) => node.copy(),
    atOnce: (_value, _scene, trial) => trial.cutPower(),
    check: async (_, { world }) => equal(await world.call("n2", ({ disk }) => read(disk, "copy")), "text"),
  });
}

test("a slow peer, a lost message and a cut find a success that comes too early", async (t) => {
  const { kinds, failed } = await copy({ faults: undefined });
  t.true(kinds.includes("peer: send copy stored") && failed > 5);
  for (const fault of ["slow", "error", "cut"])
    await t.throwsAsync(copy({ silence: "succeeds", faults: [fault] }), {
      message: new RegExp(`^${fault} at step 1 of 6 \\(n1: send copy store\\)`),
    });
});

/** Adds a row to a database outside the world, unless it is there. */
function insert(how: "blindly" | "after a look" | "atomically", faults?) {
  return faultAtEveryStep({
    faults,
    async prepare() {
      const rows: string[] = [];
      const database = {
        has: async (row) => rows.includes(row),
        add: async (row) => (how === "atomically" && rows.includes(row) ? 0 : rows.push(row)),
      };
      const start = (host) => outsideSteps(host, "database", database, ["has", "add"]);
      return { world: new World({ seed: 1, nodes: 1, start }), at: "n1", rows };
    },
    call: async (database) => (how === "after a look" && (await database.has("row"))) || database.add("row"),
    check: (_, { rows }) => deepEqual(rows, ["row"]),
  });
}

test("steps outside the world fail before and after their effect, and a call can run twice at once", async (t) => {
  await t.throwsAsync(insert("blindly"), { message: /^kill at step 2 of 2 \(n1: after database.add\)/ });
  t.like(await insert("after a look"), { steps: 4, failed: 4 });
  await t.throwsAsync(insert("after a look", ["twice"]), { message: /^twice at step 1/ });
  t.like(await insert("atomically", ["twice"]), { trials: 2 });
});

test("faults at every step need the same world each time, and no node may stop without a cause", async (t) => {
  let runs = 0;
  const prepare = async () => ({ world: new World({ seed: 1, nodes: 2, start: (host) => host }), at: "n1" });
  const call = ({ disk }) => write(disk, "x".repeat(++runs), "text");
  await t.throwsAsync(faultAtEveryStep({ prepare, call, check() {} }), { message: /the same world/ });
  const check = (_, { world }) => world.host("n2").fail(new Error("broken"));
  await t.throwsAsync(faultAtEveryStep({ prepare, call, check }), { message: /n2 failed: Error: broken/ });
});

test("options with which no fault would be tried are refused", async (t) => {
  const prepare = async () => ({ world: new World({ seed: 1, nodes: 1, start: (host) => host }), at: "n1" });
  const sound = { prepare, call: ({ disk }) => write(disk, "x", "text"), check() {} };
  t.true((await faultAtEveryStep(sound)).trials > 0);
  for (const [wrong, message] of [
    [{ faults: ["powr"] }, /faults must be a list of kill, /],
    [{ faults: "kill" }, /faults must be a list/],
    [{ faults: ["meanwhile"] }, /needs a function/],
    [{ faults: [] }, /would try no fault/],
    [{ only: () => false }, /has 0 steps/],
    [{ trialsMax: 0 }, /trialsMax must be at least 1/],
    [{ check: undefined }, /check must be a function/],
  ])
    await t.throwsAsync(faultAtEveryStep({ ...sound, ...wrong }), { name: "WorldOptionsError", message });
});
