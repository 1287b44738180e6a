import test from "ava";
import {
  type Change,
  ConflictError,
  type Coordination,
  createGuard,
  StaleTokenError,
} from "../../src/index.ts";
import { contract, Group } from "../support/group.ts";

contract(
  "a watch sees every change once and in order, and resumes from a revision elsewhere",
  async (t, Group) => {
    const group = await Group.open("watch");
    const follow =
      (seen: Change[], from?: number, enough = Number.POSITIVE_INFINITY) =>
      async (node: Coordination) => {
        for await (const change of node.files.watch("/config", { from })) {
          seen.push(change);
          if (seen.length >= enough) break;
        }
      };
    const seen: Change[] = [];
    group.start("n1", follow(seen));
    await group.ask("n1", (node) => node.files.write("/config/a", "1"));
    const { revision } = await group.ask("n2", (node) => node.files.write("/config/a", "2"));
    await group.ask("n3", (node) => node.files.write("/configuration", "another"));
    await group.ask("n3", (node) => node.files.remove("/config/a"));
    await group.world.until(() => seen.length === 4, 10_000);
    t.deepEqual(
      seen.map(({ path, type }) => `${type} ${path}`),
      ["created /config", "created /config/a", "written /config/a", "removed /config/a"],
    );
    const resumed: Change[] = [];
    await group.ask("n2", follow(resumed, seen[1]!.revision, 2));
    t.deepEqual(resumed, seen.slice(2));
    t.is(resumed[0]!.revision, revision);
  },
);

contract("of two concurrent read-modify-writes, one gets a conflict", async (t, Group) => {
  const group = await Group.open("compare and set");
  const { revision } = await group.ask("n1", (node) => node.files.write("/x", "0", { ifRevision: 0 }));
  await group.ask("n2", (node) => node.files.write("/x", "1", { ifRevision: revision }));
  const late = group.ask("n3", (node) => node.files.write("/x", "2", { ifRevision: revision }));
  const { revision: found } = await t.throwsAsync(late, { instanceOf: ConflictError });
  t.like(await group.ask("n3", (node) => node.files.read("/x")), { content: "1", revision: found });
});

contract("an ephemeral file is removed when its node stops", async (t, Group) => {
  const group = await Group.open("ephemeral");
  await group.ask("n1", (node) => node.files.write("/up/n1", "", { ephemeral: true }));
  const names = () => group.ask("n2", async (node) => (await node.files.list("/up")).names);
  t.deepEqual(await names(), ["n1"]);
  group.world.crash("n1", "process");
  await group.world.runFor(2_000);
  t.deepEqual(await names(), ["n1"]);
  await group.world.runFor(6_000);
  t.deepEqual(await names(), []);
});

contract("invalid arguments cause errors that say what to do", async (t, Group) => {
  const group = await Group.open("arguments");
  for (const path of ["x", "/a//b", "/a/", "/a/../b", `/${"x".repeat(1_100)}`, "/\ud800", 7 as never])
    await t.throwsAsync(
      group.ask("n1", (node) => node.files.write(path, "")),
      { code: "COTERIE_OPTION" },
    );
  const large = "x".repeat(262_145);
  await t.throwsAsync(
    group.ask("n1", (node) => node.files.write("/x", large)),
    { message: /at most 262144/ },
  );
  await t.throwsAsync(
    group.ask("n1", (node) => node.withLock("", () => {})),
    { code: "COTERIE_OPTION" },
  );
});

test("a guard admits only the latest holder", (t) => {
  const guard = createGuard(5);
  guard.admit(5);
  guard.admit(8);
  t.is(guard.token, 8);
  t.throws(() => guard.admit(7), { instanceOf: StaleTokenError });
  t.throws(() => guard.admit(Number.NaN), { code: "COTERIE_OPTION" });
});

test("a misspelled condition is refused, as the file would be unprotected", async (t) => {
  const group = await Group.open("mistyped");
  for (const [message, call] of [
    [/"ifRevison".* Did you mean ifRevision\?/, ({ files }) => files.write("/a", "1", { ifRevison: 3 })],
    [/"holder".* Did you mean holding\?/, ({ files }) => files.write("/a", "1", { holder: {} })],
    [/"revision"/, ({ files }) => files.transaction([{ path: "/a", content: "1", revision: 3 }])],
    [/names.register has no option "ttlMs"/, ({ names }) => names.register("web", "here", { ttlMs: 5 })],
  ])
    await t.throwsAsync(group.ask("n1", call), { name: "OptionError", message });
  t.is(await group.ask("n1", ({ files }) => files.read("/a")), null);
});
