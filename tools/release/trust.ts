// Registers the release workflow as a package's trusted publisher, with `npm trust`.
import { setTimeout as sleep } from "node:timers/promises";
import { type CommandOptions, run, runInTerminal } from "./command.ts";

/** A workflow that may publish, with the field names of `npm trust list --json`. */
export interface Publisher {
  readonly repository: string;
  readonly file: string;
  readonly environment: string;
}

interface Listed extends Partial<Publisher> {
  readonly id: string;
  readonly permissions?: readonly string[];
}

export type Npm = Pick<CommandOptions, "cwd" | "env">;

/** npm recommends this pause between registrations, to stay below its rate limit. */
const pauseMs = 2_000;

/** The job of .github/workflows/release.yml that publishes, in the repository with this web address. */
export function publisherIn(url: string): Publisher {
  const { host, pathname } = new URL(url);
  if (host !== "github.com")
    throw new Error("npm trusts only workflows on github.com: use `npm run release:publish` for other hosts");
  return { repository: pathname.slice(1), file: "release.yml", environment: "npm" };
}

/** Whether this version of npm can give a trusted publisher the permission to publish. */
export function canTrust(version: string): boolean {
  return version.trim().localeCompare("11.15.0", "en", { numeric: true }) >= 0;
}

/** Throws if `trust` would fail for every package, so that the owner learns of it before anything is published. */
export async function checkNpm(npm: Npm): Promise<void> {
  if (!canTrust(await run("npm", ["--version", "--loglevel=error"], npm)))
    throw new Error("this needs npm 11.15 or later: run `npm install --global npm@11`");
  await run("npm", ["whoami"], npm).catch((cause: Error) => {
    throw new Error(`npm does not know who you are: run \`npm login\`. ${cause.message}`, { cause });
  });
}

/** The package's trusted publishers. npm asks for a second factor only if its output goes to a terminal. */
async function listed(name: string, npm: Npm): Promise<Listed[]> {
  const list = (): Promise<string> => run("npm", ["trust", "list", name, "--json", "--loglevel=error"], npm);
  const printed = await list().catch(async (error: Error) => {
    if (!/\bEOTP\b/.test(error.message)) throw error;
    console.log("npm asks for your second factor. Choose to skip this question for the next 5 minutes.");
    await runInTerminal("npm", ["trust", "list", name], npm);
    return list().catch((cause: Error) => {
      const advice = "run this again in a terminal, and let npm skip the second factor for 5 minutes";
      throw new Error(`${advice}. ${cause.message}`, { cause });
    });
  });
  // npm prints one object after another, and nothing for an empty list.
  return Array.from(printed.matchAll(/^\{$.*?^\}$/gms), ([text]) => JSON.parse(text) as Listed);
}

/**
 * Lets `publisher` publish the package, if it begins within 48 hours. Replaces its earlier registration, because npm's list does
 * not show whether that has expired. Never replaces another publisher.
 */
export async function trust(name: string, publisher: Publisher, npm: Npm): Promise<void> {
  const fields = Object.entries(publisher) as [keyof Publisher, string][];
  const existing = await listed(name, npm);
  const isWanted = (one: Listed): boolean =>
    fields.every(([key, value]) => one[key] === value) &&
    (one.permissions?.includes("createPackage") ?? true);
  const earlier = existing.find(isWanted);
  if (earlier === undefined && existing[0] !== undefined)
    throw new Error(
      `${name} trusts another publisher, ${JSON.stringify(existing[0])}: to replace it, run \`npm trust revoke ${name} --id ${existing[0].id}\` first`,
    );
  if (earlier && !(await runInTerminal("npm", ["trust", "revoke", name, `--id=${earlier.id}`], npm)))
    throw new Error(
      `npm did not remove the earlier registration for ${name}: fix the cause, and run this again`,
    );
  const flags = fields.map(([key, value]) => `--${key}=${value}`);
  if (!(await runInTerminal("npm", ["trust", "github", name, ...flags, "--allow-publish", "--yes"], npm)))
    throw new Error(`npm did not register the workflow for ${name}: fix the cause, and run this again`);
  await sleep(pauseMs);
}
