// npm run nx -- lifetimes @coterie/cluster [--seeds 1000] [--from 1]
import { parseArgs } from "node:util";
import { runLifetime } from "./lifetime.ts";

const { values } = parseArgs({
  options: { seeds: { type: "string", default: "100" }, from: { type: "string", default: "1" } },
});
const [from, seeds] = [Number(values.from), Number(values.seeds)];
if (!Number.isSafeInteger(from) || !Number.isSafeInteger(seeds) || seeds < 1)
  throw new Error("--seeds and --from must be whole numbers, and --seeds above 0.");

const totals: Record<string, number> = {};
let failed = 0;
for (let seed = from; seed < from + seeds; seed++) {
  const { violation, story, counts } = await runLifetime(seed);
  for (const [kind, count] of Object.entries(counts)) totals[kind] = (totals[kind] ?? 0) + count;
  if (violation === undefined) continue;
  failed++;
  if (seeds === 1) console.log(story.join("\n"));
  console.log(`seed ${seed}: ${violation}`);
}
console.log(totals);
console.log(`${seeds} clusters, ${failed} with a violation. --from SEED --seeds 1 prints the story of one.`);
process.exitCode = failed > 0 ? 1 : 0;
