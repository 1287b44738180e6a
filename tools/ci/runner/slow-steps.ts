// The steps that `.ci/run` adds to `npm test`, because they are slow or need a registry. All use the build of `npm test`.
import type { Place } from "./command.ts";
import { placeOf, projectsWith, scriptOf } from "./projects.ts";
import type { Results } from "./results.ts";

/** Some trials are silent for a long time. */
const silenceMs = 15 * 60_000;
/** The packed packages run as they do for users, without the tests' compile cache. */
const packed: Place = { silenceMs, env: { NODE_COMPILE_CACHE: undefined } };

const namesIn = (output: string, pattern: RegExp): string[] => [
  ...new Set([...output.matchAll(pattern)].map(([, name]) => name!)),
];

/** The packages that `release:check` has rejected, if it has tried all. */
export const failedPackages = (output: string): string[] =>
  /^pack: \d+ of \d+ packages/m.test(output) ? namesIn(output, /^pack: (\S+) FAILED$/gm) : [];

/** Selects the rows of the table of `platforms` that have a "no". */
export const failedPlatformChecks = (output: string): string[] =>
  namesIn(output, /^\| (.+?) +\|(?:.*\|)? no +\|/gm).map((name) => `--only=${name}`);

function runScript(results: Results, project: string, script: string): Promise<void> {
  const name = `${script} of ${project}`;
  const place = { ...placeOf(project), silenceMs };
  const command = scriptOf(project, script)!;
  return /^ava [\w ./=-]+$/.test(command)
    ? results.tests(name, command.split(" ").slice(1), place)
    : results.realCheck(name, ["sh", "-c", command], place);
}

export async function runSlowSteps(results: Results): Promise<void> {
  await results.realCheck(
    "release:check",
    ["node", "tools/release/check.ts", "--no-build"],
    packed,
    failedPackages,
  );
  await results.realCheck(
    "platforms",
    ["node", "tools/platforms/src/main.ts", "--no-build"],
    packed,
    failedPlatformChecks,
  );
  await runScript(results, "apps/docs", "site");
  await runScript(results, "packages/servers/zookeeper", "kazoo");
  await runScript(results, "tools/plugin", "generated");
  await runScript(results, "packages/services/cluster", "backup");
  for (const project of projectsWith("trials")) await runScript(results, project, "trials");
  await results.repeatFailures();
}
