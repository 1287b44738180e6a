// npm run nx -- soak @coterie/typing [--seconds 600] [--seed N]
import { randomInt } from "node:crypto";
import { parseArgs } from "node:util";
import { chromium } from "@coterie/browser";
import { runSession } from "./session.ts";

const { values } = parseArgs({
  options: {
    seconds: { type: "string", default: "600" },
    seed: { type: "string", default: String(randomInt(1_000_000)) },
  },
});
const [seconds, seed] = [Number(values.seconds), Number(values.seed)];
if (!(seconds > 0) || !Number.isSafeInteger(seed) || chromium === undefined) {
  console.error(
    "Give a positive --seconds and an integer --seed. Chromium must be on the path or named in CHROMIUM.",
  );
  process.exit(2);
}

console.log(`seed ${seed}`);
let endMs: number | undefined;
const { faults, rounds, words, wordsAtRisk } = await runSession({
  seed,
  continues() {
    endMs ??= performance.now() + seconds * 1_000;
    return performance.now() < endMs;
  },
  log: console.log,
});
for (const fault of faults) console.log(`FAULT: ${fault}`);
console.log(
  `seed ${seed}: ${rounds} rounds, ${words} words (${wordsAtRisk} in tabs that were closed too early), ${faults.length} faults`,
);
process.exitCode = faults.length > 0 ? 1 : 0;
