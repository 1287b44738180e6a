import { writeFileSync } from "node:fs";
import { sets, simulate, simulatedAddress } from "@coterie/simulation";
import { openStore, type Store } from "./store.ts";

const quorum = Number(process.argv[2] ?? 2);

for (let seed = 1; seed <= 5; seed++) {
  const report = await simulate({
    name: "dynamo",
    nodes: 5,
    node: (host, nodes) => openStore(host, nodes.map(simulatedAddress), quorum),
    workload: sets<Store>({
      add: (store, key, value, wait) => store.add(key, value, wait),
      read: (store, key, wait) => store.values(key, wait),
    }),
    heals: "all",
    seed,
  });
  if (!report.ok) {
    const smallest = await report.shrink();
    console.log(smallest.violation?.message);
    writeFileSync("failure.html", await smallest.diagram());
    process.exit(1);
  }
  console.log(`Seed ${seed} passes.`);
}
