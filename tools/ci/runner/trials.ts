// The steps that `npm test` leaves out, because they take minutes or need a registry. They run one at a time, after the build.
import type { Place } from "./command.ts";
import { placeOf, scriptOf } from "./projects.ts";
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
  const place = { ...placeOf(project, { TEST_DEPTH: "full" }), silenceMs };
  const command = scriptOf(project, script)!;
  return /^ava [\w ./=-]+$/.test(command)
    ? results.tests(name, command.split(" ").slice(1), place)
    : results.realCheck(name, ["sh", "-c", command], place);
}

/** These scripts are trials too. They have their own names, because contributors also run them alone. */
const namedTrials: Readonly<Record<string, readonly string[]>> = {
  "apps/docs": ["site"],
  "packages/servers/zookeeper": ["kazoo"],
  "packages/services/cluster": ["backup"],
  "tools/plugin": ["generated"],
};

/** The names of a project's scripts that run trials. */
export const trialsOf = (project: string): string[] => [
  ...(namedTrials[project] ?? []),
  ...(scriptOf(project, "trials") ? ["trials"] : []),
];

export async function runTrials(results: Results, projects: readonly string[]): Promise<void> {
  for (const project of projects)
    for (const script of trialsOf(project)) await runScript(results, project, script);
}

const releaseCheck = ["node", "tools/release/check.ts", "--no-build"] as const;

export const installTogether = (results: Results, packages: readonly string[]): Promise<void> =>
  results.realCheck("release:check --together", [...releaseCheck, "--together", ...packages], packed);

export const installEach = (results: Results): Promise<void> =>
  results.realCheck("release:check", releaseCheck, packed, failedPackages);

export const tryPlatforms = (results: Results): Promise<void> =>
  results.realCheck(
    "platforms",
    ["node", "tools/e2e/platforms/src/main.ts", "--no-build"],
    packed,
    failedPlatformChecks,
  );
