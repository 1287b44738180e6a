import test from "ava";
import { type Change, type Coordination, DeniedError } from "../../src/index.ts";
import { Group } from "../support/group.ts";

const denied = { instanceOf: DeniedError };

/** A group in which `n4` is a client: it may read `/config`, and write `/jobs` and the lock of the same name. */
async function open(seed: string): Promise<Group> {
  const group = await Group.open(seed, true);
  await group.ask("n1", async ({ files, rights }) => {
    await files.write("/acl/readers", "n4 n5");
    await files.write("/acl/workers", "n4");
    await rights.set("/config", { read: "readers" });
    await rights.set("/jobs", { read: "readers", write: "workers" });
    await rights.set("/locks/jobs", { write: "workers" });
    await files.write("/config/web", "1");
    await files.write("/secret", "x");
  });
  return group;
}

test("a client can do only what its rights allow", async (t) => {
  const group = await open("rights");
  const as = <Value>(act: (node: Coordination) => Promise<Value>) => group.ask("n4", act);
  t.like(await as(({ files }) => files.read("/config/web")), { content: "1" });
  t.deepEqual((await as(({ files }) => files.list("/config"))).names, ["web"]);
  await as(({ files }) => files.write("/jobs/a", "by n4"));
  t.like(await group.ask("n2", ({ files }) => files.read("/jobs/a")), { content: "by n4" });
  t.is(await as((node) => node.withLock("jobs", () => "held")), "held");
  for (const act of [
    ({ files }: Coordination) => files.read("/secret"),
    ({ files }: Coordination) => files.read("/none"),
    ({ files }: Coordination) => files.list("/"),
    ({ files }: Coordination) => files.write("/config/web", "2"),
    ({ files }: Coordination) => files.remove("/config/web"),
    ({ files }: Coordination) =>
      files.transaction([
        { path: "/jobs/b", content: "" },
        { path: "/secret", ifRevision: 0 },
      ]),
    ({ files }: Coordination) => files.write("/acl/readers", "n4"),
    ({ rights }: Coordination) => rights.set("/jobs", { read: "readers" }),
    (node: Coordination) => node.withLock("another", () => {}),
  ])
    await t.throwsAsync(as<unknown>(act), denied, String(act));
  t.is(await group.ask("n1", ({ files }) => files.read("/jobs/b")), null);
});

test("a client that loses its right cannot read any more, not even from its cache or watch", async (t) => {
  const group = await open("withdrawn");
  const seen: Change[] = [];
  const watch = group.start("n4", async ({ files }) => {
    for await (const change of files.watch("/config")) seen.push(change);
  });
  let cache: ReturnType<Coordination["files"]["cache"]> | undefined;
  group.world.on("n4", ({ files }) => {
    cache = files.cache("/config");
  });
  await group.world.until(() => cache?.isCurrent === true, 20_000);
  await group.ask("n2", ({ files }) => files.write("/config/web", "2"));
  t.like(await group.ask("n4", () => cache!.read("/config/web")), { content: "2" });
  const heal = group.world.partition(["n4"], ["n1", "n2", "n3"]);
  t.like(await group.ask("n4", () => cache!.read("/config/web")), { content: "2" }, "without a round trip");
  heal();
  await group.world.until(() => seen.length === 1, 5_000);
  await group.ask("n1", ({ files }) => files.write("/acl/readers", "n5"));
  await t.throwsAsync(
    group.ask("n4", () => cache!.read("/config/web")),
    denied,
  );
  await group.ask("n1", ({ files }) => files.write("/config/web", "3"));
  await group.world.until(() => "settled" in watch, 5_000);
  t.true((watch.settled as unknown) instanceof DeniedError);
  t.deepEqual(
    seen.map(({ path }) => path),
    ["/config/web"],
  );
});

test("`*` instead of a list means all nodes, and a missing list causes an error", async (t) => {
  const group = await open("all members");
  await group.ask("n1", ({ rights }) => rights.set("/config", { read: "*" }));
  await group.ask("n1", ({ files }) => files.write("/config/new", "for all"));
  t.like(await group.ask("n4", ({ files }) => files.read("/config/new")), { content: "for all" });
  const noList = group.ask("n1", ({ rights }) => rights.set("/config", { read: "n4" }));
  await t.throwsAsync(noList, {
    code: "COTERIE_OPTION",
    message: /first write the names of its nodes to \/acl\/n4/,
  });
});

test("a client's write succeeds although the only member is suspended for two seconds", async (t) => {
  const group = await Group.open("alone", true, ["n1"]);
  const write = (content: string) => (node: Coordination) => node.files.write("/x", content);
  await group.ask("n1", async ({ files, rights }) => {
    await files.write("/acl/all", "n4");
    await rights.set("/x", { write: "all" });
  });
  const { instance } = await group.ask("n4", write("1"));
  const under = group.start("n4", write("2"));
  group.world.pause("n1");
  await group.world.runFor(2_000);
  group.world.resume("n1");
  await group.world.until(() => "settled" in under, 20_000);
  t.like(under.settled, { instance });
});
