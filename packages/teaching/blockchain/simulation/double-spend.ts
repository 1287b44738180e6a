import { World } from "@coterie/simulation";
import {
  type Blockchain,
  createBlockchain,
  createKey,
  drawChain,
  type Hash,
  simulatedMiner,
} from "../src/index.ts";

const keyOf = (digit: string) => createKey(digit.repeat(64));
export const [payer, shop, rival] = [keyOf("a"), keyOf("b"), keyOf("c")];
const miners = ["1", "2", "3", "4", "5"].map(keyOf);

/** The result of spending one coin on both sides of a network partition. */
export interface DoubleSpend {
  readonly world: World<Blockchain>;
  /** Both payments, with their confirmations just before the partition was healed. */
  readonly payments: readonly { readonly id: Hash; readonly to: string; readonly confirmations: number }[];
  /** The chain as seen by a node on the losing side. */
  readonly picture: string;
}

/**
 * Partitions a network. The payer spends the same coin at a shop on one side and with another recipient on the other, and
 * both payments are confirmed. After the partition is healed, the side with more work keeps its history.
 */
export async function doubleSpend(seed: number): Promise<DoubleSpend> {
  const world = new World<Blockchain>({
    seed,
    nodes: 5,
    start: (host, nodes) => {
      const key = host.id === "n1" ? payer : miners[nodes.indexOf(host.id)]!;
      const miner = simulatedMiner(key.owner, { triesPerSecond: 3 });
      return createBlockchain(host, { peers: nodes, blockSeconds: 1, firstTries: 16, miner });
    },
  });
  const [few, many] = [world.ids.slice(0, 2), world.ids.slice(2)];
  await world.until(() => world.ids.every((id) => world.node(id)?.balance(payer.owner)), 60_000);
  const heal = world.partition(few, many);
  const paid = new Map<string, Hash>();
  const pay = (at: string, to: typeof shop): void =>
    world.on(at, (node) => void node.pay(payer, to.owner, 50).then((id) => paid.set(at, id)));
  pay("n2", shop);
  pay("n5", rival);
  await world.until(
    () => ["n2", "n5"].every((at) => paid.has(at) && world.node(at)!.confirmations(paid.get(at)!) >= 2),
    120_000,
  );
  const payments = [
    { at: "n2", to: "the shop" },
    { at: "n5", to: "another" },
  ].map(({ at, to }) => ({
    id: paid.get(at)!,
    to,
    confirmations: world.node(at)!.confirmations(paid.get(at)!),
  }));
  // Labels the blocks of both payments, before one of them is removed.
  const labels = new Map(
    payments.map(({ to }, i) => {
      const node = world.node(i === 0 ? "n2" : "n5")!;
      return [node.headers.at(node.receipt(payments[i]!.id)!.block_height)!.hash, `pays ${to}`];
    }),
  );
  heal();
  const agree = (): boolean => new Set(world.ids.map((id) => world.node(id)!.best.hash)).size === 1;
  await world.until(
    () => payments.filter(({ id }) => world.node("n2")!.confirmations(id) > 0).length === 1 && agree(),
    60_000,
  );
  const loser = world.ids.find((id) => [...world.node(id)!.headers.tips].length > 1) ?? "n2";
  const picture = drawChain(world.node(loser)!.headers, {
    title: "One coin is spent on both sides of a partition, and the branch with less work loses",
    label: ({ hash }) => labels.get(hash) ?? "",
  });
  return { world, payments, picture };
}
