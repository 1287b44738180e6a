import test from "ava";
import { Group } from "./group.ts";

test("a service is found while its node is running, and again after its session was lost", async (t) => {
  const group = await Group.open("names");
  await group.world.until(() => group.leader !== null, 20_000);
  const leader = group.leader!;
  const [a, b] = ["n1", "n2", "n3"].filter((id) => id !== leader) as [string, string];
  const seen: string[] = [];
  group.start(leader, async (node) => {
    for await (const servers of node.names.watch("web")) seen.push([...servers.keys()].join());
  });
  const entries: AsyncDisposable[] = [];
  for (const id of [a, b])
    entries.push(await group.ask(id, (node) => node.names.register("web", `http://${id}`)));
  t.deepEqual(
    await group.ask("n4", (node) => node.names.find("web")),
    new Map([
      [a, `http://${a}`],
      [b, `http://${b}`],
    ]),
  );
  const heal = group.world.partition(
    [a],
    ["n1", "n2", "n3", "n4"].filter((id) => id !== a),
  );
  await group.world.until(() => seen.at(-1) === b, 20_000);
  t.is(seen.at(-1), b, "gone with its session");
  heal();
  await group.world.until(() => seen.at(-1) === `${a},${b}`, 20_000);
  t.is(seen.at(-1), `${a},${b}`, "and back by itself");
  await group.ask(b, () => entries[1]![Symbol.asyncDispose]() as Promise<void>);
  t.deepEqual([...(await group.ask(leader, (node) => node.names.find("web"))).keys()], [a]);
});
