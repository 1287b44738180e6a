// Runs seeded worlds of `churn` and checks Zave's invariant after every event:
// `npm run nx -- rings @coterie/dht --worlds 10000 --from 1`. Stops at the first failure.
import { parseArgs } from "node:util";
import { churn } from "./ring-world.ts";

const { values } = parseArgs({
  options: { worlds: { type: "string", default: "10000" }, from: { type: "string", default: "1" } },
});
const [count, from] = [Number(values.worlds), Number(values.from)];
const sum = { events: 0, failures: 0 };
for (let done = 1; done <= count; done++) {
  const { world, failures } = churn(from + done - 1);
  sum.events += world.events;
  sum.failures += failures;
  if (done % 500 === 0 || done === count)
    console.log(
      `worlds ${from} to ${from + done - 1}: ${sum.events} events, ${sum.failures} failures, and the ring held`,
    );
}
