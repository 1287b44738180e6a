import type { NodeId } from "@coterie/host";
import { World } from "@coterie/simulation";
import test from "ava";
import { identifierOf, xor } from "../../src/core/identifiers.ts";
import { createKademlia, type Dht, type KademliaOptions } from "../../src/index.ts";

/** A table whose nodes have at most one seed each. Only the first nodes are up. */
class Peers {
  readonly world: World<Dht<unknown>>;

  constructor(seed: number, nodes: number, up: number, options: Partial<KademliaOptions<unknown>> = {}) {
    this.world = new World({
      seed,
      nodes,
      start: (host, ids) => {
        const addressOf = (id: NodeId): string => host.transport.address.replace(host.id, id);
        const at = ids.indexOf(host.id);
        // Later nodes use a seed that joined not long before.
        const seeds = at === 0 ? [] : [addressOf(ids[at - 1 - (at % Math.min(at, 3))]!)];
        return createKademlia(host, { seeds, repairIntervalMs: 1_000, contacts: 8, ...options });
      },
    });
    for (const id of this.world.ids.slice(up)) this.world.crash(id);
  }

  get up(): readonly NodeId[] {
    return this.world.ids.filter((id) => this.world.node(id));
  }

  async ask<Answer>(id: NodeId, call: (node: Dht<unknown>) => Promise<Answer>): Promise<Answer> {
    let outcome: { readonly answer: Answer } | { readonly error: unknown } | undefined;
    this.world.on(id, (node) => {
      call(node).then(
        (answer) => (outcome = { answer }),
        (error) => (outcome = { error }),
      );
    });
    await this.world.until(() => outcome !== undefined, 20_000);
    if (outcome === undefined) throw new Error(`${id} has not answered`);
    if ("error" in outcome) throw outcome.error;
    return outcome.answer;
  }
}

const keys = Array.from({ length: 25 }, (_, i) => `key ${i}`);

test("lookups find the nearest of all nodes, although each node knows few [slow]", async (t) => {
  for (const [paths, nodes] of [
    [1, 24],
    [3, 50],
  ] as const) {
    const peers = new Peers(1, nodes, nodes, { paths });
    await peers.world.runFor(4_000);
    let asked = 0;
    for (const [i, key] of keys.slice(0, 20).entries()) {
      const { owners, path } = await peers.ask(peers.up[(i * 7) % nodes]!, (node) => node.lookup(key));
      const id = identifierOf(key);
      const byDistance = peers.up.toSorted((a, b) => xor(identifierOf(a), id) - xor(identifierOf(b), id));
      t.deepEqual(owners, byDistance.slice(0, 3), key);
      asked += path.length - 1;
    }
    t.true(asked / 20 < 30, `${asked / 20} nodes asked`);
    const known = peers.up.map((id) => peers.world.node(id)!.metrics().contacts!);
    t.true(Math.max(...known) < 40, `${known}`);
    t.deepEqual(peers.world.failures, []);
  }
});

test("a node that reaches too few others reports it, and a node that leaves hands over its values", async (t) => {
  const peers = new Peers(3, 5, 5);
  const { world } = peers;
  await world.runFor(3_000);
  await peers.ask("n1", (node) => node.put("a", "kept"));
  for (const id of ["n2", "n3"]) {
    await peers.ask(id, (node) => node.leave());
    world.crash(id);
  }
  t.is((await peers.ask("n4", (node) => node.get("a"))).value, "kept");
  for (const id of ["n1", "n5"]) world.crash(id);
  await t.throwsAsync(
    peers.ask("n4", (node) => node.get("b", { timeoutMs: 3_000 })),
    { code: "DHT_TOO_FEW_HOLDERS" },
  );
});
