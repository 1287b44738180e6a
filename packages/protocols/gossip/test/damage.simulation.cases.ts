import { type Disk, type Host, withHost } from "@coterie/host";
import { NodeHealth } from "@coterie/node-kit";
import { jsonCodec, World } from "@coterie/simulation";
import test from "ava";
import { createMembership, createReplicatedMap } from "../src/index.ts";

const journal = "gossip/map/0000000000000000.journal";

/** Nodes that report damage to `said`. `harm` runs before a node's next start. */
function worldOf<Node>(nodes: number, create: (host: Host, ids: readonly string[]) => Node | Promise<Node>) {
  const said: string[] = [];
  let harm: ((disk: Disk) => Promise<void>) | undefined;
  const world = new World({
    seed: 1,
    nodes,
    async start(host, ids) {
      await harm?.(host.disk);
      harm = undefined;
      const health = new NodeHealth({ clock: host.clock, warn: (text) => void said.push(text) });
      return create(withHost(host, { health }), ids);
    },
  });
  const restart = async (next?: typeof harm): Promise<void> => {
    world.crash("n1", "process");
    harm = next;
    world.start("n1");
    await world.runFor(100);
  };
  return { world, said, restart };
}

async function cut(disk: Disk, path: string): Promise<void> {
  await using file = await disk.open(path);
  await file.truncate(10);
}

const createMap = (host: Host, peers: readonly string[]) =>
  createReplicatedMap(host, {
    peers,
    codec: jsonCodec<string>(),
    intervalMs: 200,
    journalSegmentBytes: 32_768,
  });

test("a node with a damaged map starts, says so, and fetches the map from its peers", async (t) => {
  const { world, said, restart } = worldOf(2, createMap);
  await world.runFor(100);
  world.on("n1", (map) => void map.set("k", "v"));
  await world.runFor(2_000);
  await restart((disk) => cut(disk, journal));
  await world.runFor(2_000);
  t.is(world.node("n1")!.get("k"), "v");
  t.regex(said.join("\n"), new RegExp(`${journal}.*\n.*replaced`));
});

test("a map without peers is written again from memory, and is refused if it was damaged while the node was down", async (t) => {
  const { world, restart } = worldOf(1, createMap);
  await world.runFor(100);
  world.on("n1", (map) => void map.set("k", "v").then(() => world.host("n1")!.disk.remove(journal)));
  await world.runFor(31_000);
  await restart();
  t.is(world.node("n1")!.get("k"), "v");
  await restart((disk) => disk.remove(journal));
  t.like(world.failures, [{ error: { code: "JOURNAL_CORRUPT", file: journal } }]);
});

test("damaged addresses are reported and stored again", async (t) => {
  const { world, said, restart } = worldOf(2, (host) => createMembership(host, { seeds: ["sim://n1"] }));
  await world.runFor(5_000);
  world.on("n1", () => void cut(world.host("n1")!.disk, "membership/addresses"));
  await world.runFor(30_000);
  await restart((disk) => cut(disk, "membership/addresses"));
  await world.runFor(60_000);
  await restart();
  t.regex(
    said.join("\n"),
    /^membership\/addresses is corrupt.*\n.*from memory\.\n.*is corrupt.*\n.*replaced\.$/,
  );
  t.is(world.node("n1")!.alive().length, 2);
});
