// npm run nx -- damage @coterie/cluster [--rounds 500] [--seed TEXT] [--verbose]
//
// Damages one file of one of three processes in each round. The seed decides what is damaged, but not the timing of the processes.
import { parseArgs } from "node:util";
import { DamageTrial } from "./trial.ts";

const { values } = parseArgs({
  options: {
    rounds: { type: "string", default: "500" },
    seed: { type: "string", default: String(Date.now()) },
    verbose: { type: "boolean" },
  },
});
const say = (text: string): void => console.log(`${process.uptime().toFixed(1).padStart(6)} s ${text}`);

say(`seed ${values.seed}`);
await using trial = new DamageTrial(values.seed, values.verbose ? say : () => {});
await trial.begin();
for (let round = 1; round <= Number(values.rounds); round++)
  await trial.round({}, (text) => say(`${round}. ${text}`));
await trial.end();
console.table(Object.fromEntries([...trial.counts].sort()));
say(
  `No read was wrong, all ${trial.acknowledged} acknowledged writes are there, and three voters are healthy.`,
);
