import { World } from "@coterie/simulation";
import test from "ava";
import { all, list } from "./beginning.ts";
import { smallJournal } from "./small-journal.ts";

/** Allows only reads, and awaits `beforeOpen` before it opens a file or lists a folder. */
const readOnly = (disk, beforeOpen = () => {}) => ({
  async list(folder) {
    await beforeOpen();
    return disk.list(folder);
  },
  async open(path, options) {
    if (options?.create) throw new Error(`${path} is created`);
    await beforeOpen();
    const file = await disk.open(path);
    const [read, size, close] = ["read", "size", Symbol.asyncDispose].map((name) => file[name].bind(file));
    return { path, read, size, [Symbol.asyncDispose]: close };
  },
});

const commandsOf = (records) =>
  records.filter(({ kind }) => kind === "command").map(({ command }) => command);

/** The tests of `readLog`, which every protocol must pass. */
export function testReadLog(name, create, createGroups, readLog) {
  async function hosts(isShared, voters, more = {}) {
    const world = new World({
      seed: 1,
      nodes: 3,
      async start(host) {
        const groups = isShared && (await createGroups(host, smallJournal));
        const open = (group) => {
          const options = { voters: voters.includes(host.id) ? voters : [], stateMachine: list(), ...more };
          return groups ? groups.open(group, options) : create(host, { ...smallJournal, ...options, group });
        };
        return { open, g: await open("g"), other: await open("other") };
      },
    });
    await world.call("n1", ({ g }) => g.barrier());
    const read = (id, given = {}, beforeOpen = undefined) => {
      const options = { group: "g", stateMachine: list(), ...given };
      return world.call(id, () =>
        Array.fromAsync(readLog(readOnly(world.host(id).disk, beforeOpen), options)),
      );
    };
    return { world, read };
  }

  for (const isShared of [false, true]) {
    const title = `${name}: readLog of ${isShared ? "a shared" : "an own"} journal`;

    test(`${title} decodes entries, and labels those after the snapshot`, async (t) => {
      const { world, read } = await hosts(isShared, ["n1"]);
      const index = await world.call("n1", async ({ g, other }) => {
        await g.propose("one");
        await other.propose("elsewhere");
        const { index } = await g.takeSnapshot();
        await g.addLearner("n2");
        return index;
      });
      // A command before the learner's first answer would cause another snapshot.
      await world.runFor(200);
      const session = await world.call("n1", async ({ g }) => {
        const opened = await g.openSession();
        await opened.propose("two");
        await opened.close();
        return opened.id;
      });
      const records = await read("n1");
      const { term, lastIndex } = world.node("n1").g.status();
      const [before, after] = [
        { term, mayBeUncommitted: false },
        { term, mayBeUncommitted: true },
      ];
      t.like(records, [
        { ...before, index: 1, kind: "noop" },
        { ...before, index, kind: "command", command: "one" },
        { ...after, kind: "members", voters: ["n1"], learners: ["n2"], outgoing: [] },
        { ...after, kind: "open-session", session },
        { ...after, kind: "command", command: "two", session, sequence: 1 },
        { ...after, index: lastIndex, kind: "close-session", session },
      ]);
      t.true(records.at(-1).time > records[0].time);

      const decode = () => {
        throw new Error("unknown format");
      };
      const bytes = new Uint8Array(list().commands.encode("one"));
      const refused = await read("n1", { stateMachine: { commands: { decode } } });
      t.like(refused[1], { kind: "undecodable", bytes, error: "unknown format" });
      await t.throwsAsync(read("n1", { group: "missing" }), { name: "GroupStateError" });
      for (const wrong of [{ group: "../g" }, { stateMachine: {} }, { from: 1 }])
        await t.throwsAsync(read("n1", wrong), { name: "OptionError" });
    });

    test(`${title} leaves out overwritten entries`, async (t) => {
      const { world, read } = await hosts(isShared, all);
      const { leader } = world.node("n1").g.status();
      const others = all.filter((id) => id !== leader);
      const heal = world.partition([leader], others);
      const lost = ["a", "b", "c", "d", "e"];
      await world.call(leader, ({ g }) =>
        Promise.allSettled(lost.map((one) => g.propose(one, { timeoutMs: 300 }))),
      );
      t.deepEqual(commandsOf(await read(leader)), lost);
      await world.runFor(5_000);
      await world.call(others[0], ({ g }) => g.propose("kept"));
      heal();
      await world.runFor(5_000);
      t.deepEqual(commandsOf(await read(leader)), ["kept"]);
    });

    test(`${title} leaves out a destroyed group`, async (t) => {
      const { world, read } = await hosts(isShared, ["n1"]);
      await world.call("n1", ({ g }) => g.propose("old").then(() => g.destroy()));
      await t.throwsAsync(read("n1"), { name: "GroupStateError" });
      await world.call("n1", async ({ open }) => (await open("g")).propose("new"));
      t.deepEqual(commandsOf(await read("n1")), ["new"]);
    });

    for (const compacts of [false, true])
      test(`${title} has no gap while the node ${compacts ? "removes" : "fills"} segments`, async (t) => {
        // The node writes before one step of the reader, and each step has its turn.
        for (let step = 1, opened = 1; step <= opened; step++) {
          const { world, read } = await hosts(isShared, ["n1"], { trailingEntries: 2 });
          const { g } = world.node("n1");
          const write = async (count) => {
            for (let i = 0; i < count; i++) await g.propose(`${g.status().lastIndex + 1} `.padEnd(15_000));
          };
          await world.call("n1", () =>
            write(7)
              .then(() => g.takeSnapshot())
              .then(() => write(7)),
          );
          const { lastIndex } = g.status();
          opened = 0;
          const records = await read("n1", {}, async () => {
            if (++opened !== step) return;
            for (let round = 0; round < (compacts ? 4 : 1); round++) {
              await write(10);
              if (compacts) await g.takeSnapshot();
            }
          });
          const [first, ...rest] = records;
          t.is(first.kind, "compacted");
          t.deepEqual(
            rest.map(({ command }) => Number(command)),
            rest.map((_, i) => first.index + 1 + i),
          );
          t.true(rest.at(-1).index >= lastIndex);
        }
      });
  }
}
