// `node spec/folders/main.ts [WORDS]` prints the verdicts of the searches whose names contain WORDS, and with WORDS their traces.
import { search } from "./search.ts";
import { searches } from "./searches.ts";

const secondsMax = 120;
const words = process.argv[2];
const chosen = searches.filter(({ name }) => name.includes(words ?? ""));
if (chosen.length === 0) throw new Error(`No search has "${words}" in its name.`);

for (const { name, isPlanted, model } of chosen) {
  const { verdict, states, trace } = search(model(), secondsMax);
  const isExpected = isPlanted ? trace.length > 0 : verdict === "holds";
  console.log(`${isExpected ? "ok" : "UNEXPECTED"}: ${name}: ${verdict}, ${states} states`);
  if (words || !isExpected) for (const step of trace) console.log(`    ${step}`);
  if (!isExpected) process.exitCode = 1;
}
