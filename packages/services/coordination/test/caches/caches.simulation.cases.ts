import { TimeoutError } from "@coterie/host";
import type { Cache, Coordination } from "../../src/index.ts";
import { Clients, contract, type Group } from "../support/group.ts";

/** A cache of a folder at each of these nodes, once all of them answer by themselves. */
async function cachesAt(
  group: Group,
  ids: readonly string[],
  folder = "/config",
): Promise<Map<string, Cache>> {
  const caches = new Map<string, Cache>();
  for (const id of ids) group.world.on(id, (node) => caches.set(id, node.files.cache(folder)));
  const areCurrent = (): boolean => [...caches.values()].every(({ isCurrent }) => isCurrent);
  await group.world.until(() => caches.size === ids.length && areCurrent(), 20_000);
  return caches;
}

const write = (content: string, timeoutMs?: number) => (node: Coordination) =>
  node.files.write("/config/web", content, { timeoutMs });

contract("every cache returns acknowledged writes without a round trip", async (t, Group) => {
  const group = await Group.open("caches");
  const caches = await cachesAt(group, ["n1", "n2", "n4"]);
  for (let i = 0; i < 10; i++) {
    await group.ask(`n${(i % 4) + 1}`, write(String(i)));
    // A client fetches a changed file at its next read.
    if (Group === Clients)
      for (const [id, cache] of caches) await group.ask(id, () => cache.read("/config/web"));
    // The node is cut off from all others, so only its own cache can answer.
    const heals = [...caches.keys()].map((id) => group.isolate(id));
    for (const [id, cache] of caches)
      t.like(await group.ask(id, () => cache.read("/config/web")), { content: String(i) }, id);
    for (const heal of heals) heal();
  }
  await group.ask("n3", (node) => node.files.remove("/config/web"));
  for (const [id, cache] of caches) {
    t.is(await group.ask(id, () => cache.read("/config/web")), null);
    t.deepEqual((await group.ask(id, () => cache.list("/config"))).names, []);
  }
});

contract(
  "a writer waits for a suspended cache until its lease is over, and the cache then asks the group",
  async (t, Group) => {
    const group = await Group.open("stopped cache");
    const caches = await cachesAt(group, ["n4"]);
    await group.ask("n1", write("old"));
    group.world.pause("n4");
    const late = group.ask("n1", write("new", 500));
    const { mayCommit } = await t.throwsAsync(late, { instanceOf: TimeoutError });
    t.true(mayCommit);
    const since = group.world.now;
    await group.ask("n1", write("newer"));
    t.true(group.world.now - since > 1_000);
    await group.ask("n1", write("newest"));
    group.world.resume("n4");
    t.false(caches.get("n4")!.isCurrent);
    t.like(await group.ask("n4", () => caches.get("n4")!.read("/config/web")), { content: "newest" });
    await group.world.until(() => caches.get("n4")!.isCurrent, 10_000);
  },
);

contract("writers do not wait for closed caches, or for caches of other files", async (t, Group) => {
  const group = await Group.open("closed cache");
  const caches = await cachesAt(group, ["n4"]);
  const others = await cachesAt(group, ["n4"], "/configuration");
  const cache = caches.get("n4")!;
  group.world.on("n4", () => cache[Symbol.dispose]());
  await group.world.runFor(1_000);
  group.world.pause("n4");
  await group.ask("n1", write("at once", 500));
  group.world.resume("n4");
  t.false(cache.isCurrent);
  t.like(await group.ask("n4", () => cache.read("/config/web")), { content: "at once" });
  await t.throwsAsync(
    group.ask("n4", () => others.get("n4")!.read("/config/web")),
    { code: "COTERIE_OPTION" },
  );
});
