import { parseArgs } from "node:util";
import { celery } from "./celery/scenario.ts";
import { manifests } from "./kubernetes/manifests.ts";
import { kubernetes } from "./kubernetes/scenario.ts";
import { migration } from "./migration/scenario.ts";
import { patroni } from "./patroni.ts";
import { MissingProductError } from "./programs.ts";
import { type Scenario, type Settings, Testbed } from "./testbed.ts";

const scenarios: Record<string, Scenario> = {
  kubernetes,
  manifests,
  "patroni-etcd": patroni("etcd"),
  "patroni-zookeeper": patroni("zookeeper"),
  "celery-classic": celery("classic"),
  "celery-quorum": celery("quorum"),
  migration,
};

const usage = `npm run nx -- products @coterie/products [SCENARIO]... [--seconds 70] [--timeout 180] [--keep] [--steps]

Scenarios: ${Object.keys(scenarios).join(", ")}.
"patroni" and "celery" select both of their scenarios. By default, all scenarios run.

--seconds  how long Kubernetes works while members are killed
--timeout  the limit for each step, in seconds
--keep     keeps the folder with data and logs
--steps    prints each step`;

function refuse(problem: string): never {
  console.error(`${problem}\n\n${usage}`);
  process.exit(2);
}

function positive(flag: string, text: string): number {
  return /^[1-9]\d{0,5}$/.test(text)
    ? Number(text)
    : refuse(`${flag} must be a number of seconds, not ${text}.`);
}

function parse(): { names: string[]; settings: Settings } {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      seconds: { type: "string", default: "70" },
      timeout: { type: "string", default: "180" },
      keep: { type: "boolean", default: false },
      steps: { type: "boolean", default: false },
    },
  });
  const all = Object.keys(scenarios);
  const names = positionals.flatMap((word) => {
    const matches = all.filter((name) => name === word || name.startsWith(`${word}-`));
    return matches.length > 0 ? matches : refuse(`There is no scenario ${word}.`);
  });
  const seconds = positive("--seconds", values.seconds);
  const timeoutMs = positive("--timeout", values.timeout) * 1000;
  return {
    names: names.length > 0 ? names : all,
    settings: { seconds, timeoutMs, keep: values.keep, verbose: values.steps },
  };
}

/** Runs one scenario, prints its verdict, and resolves with whether it has passed. */
async function judge(name: string, settings: Settings, interrupted: AbortSignal): Promise<boolean> {
  await using testbed = new Testbed(settings, interrupted);
  const title = () => (testbed.versions.length > 0 ? `${name} (${testbed.versions.join(", ")})` : name);
  try {
    const facts = await scenarios[name]!(testbed);
    testbed.signal.throwIfAborted();
    console.log(`PASS ${title()}: ${facts}`);
    return true;
  } catch (thrown) {
    const error = (testbed.signal.aborted ? testbed.signal.reason : thrown) as Error;
    const isMissing = error instanceof MissingProductError;
    if (!isMissing && !interrupted.aborted) console.error(testbed.logTails());
    console.log(`${isMissing ? "MISSING" : "FAIL"} ${title()}: ${error.message}`);
    return false;
  }
}

let chosen: ReturnType<typeof parse>;
try {
  chosen = parse();
} catch (error) {
  refuse((error as Error).message);
}
const interruption = new AbortController();
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const)
  process.on(signal, () => interruption.abort(new Error(`interrupted by ${signal}`)));
for (const name of chosen.names) {
  if (!(await judge(name, chosen.settings, interruption.signal))) process.exitCode = 1;
  if (interruption.signal.aborted) break;
}
