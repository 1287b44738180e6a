import { contract } from "./support/group.ts";

contract(
  "a service is found while its node is running, and again after its session was lost",
  async (t, Group) => {
    const group = await Group.open("names");
    await group.world.until(() => group.leader !== null, 20_000);
    const leader = group.leader!;
    const [a, b] = ["n1", "n2", "n3"].filter((id) => id !== leader) as [string, string];
    const [nameA, nameB] = [group.nameOf(a), group.nameOf(b)];
    const seen: string[] = [];
    group.start("n4", async (node) => {
      for await (const servers of node.names.watch("web")) seen.push([...servers.keys()].join());
    });
    const entries: AsyncDisposable[] = [];
    for (const id of [a, b])
      entries.push(await group.ask(id, (node) => node.names.register("web", `http://${id}`)));
    t.deepEqual(
      await group.ask("n4", (node) => node.names.find("web")),
      new Map([
        [nameA, `http://${a}`],
        [nameB, `http://${b}`],
      ]),
    );
    const heal = group.isolate(a);
    await group.world.until(() => seen.at(-1) === nameB, 20_000);
    t.is(seen.at(-1), nameB, "gone with its session");
    heal();
    await group.world.until(() => seen.at(-1) === `${nameA},${nameB}`, 20_000);
    t.is(seen.at(-1), `${nameA},${nameB}`, "and back by itself");
    await group.ask(b, () => entries[1]![Symbol.asyncDispose]() as Promise<void>);
    t.deepEqual([...(await group.ask(leader, (node) => node.names.find("web"))).keys()], [nameA]);
  },
);

contract("the services below a service's name are not found as its nodes", async (t, Group) => {
  const group = await Group.open("names");
  await group.ask("n1", (node) => node.names.register("web/admin", "http://admin"));
  await group.ask("n1", (node) => node.names.register("web", ""));
  await group.ask("n1", (node) => node.files.write("/services/web/fixed", "http://fixed"));
  t.deepEqual(
    await group.ask("n2", (node) => node.names.find("web")),
    new Map([
      ["fixed", "http://fixed"],
      [group.nameOf("n1"), ""],
    ]),
  );
});
