import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { parseFlags } from "../../src/run/flags.ts";
import { type Plan, planOf } from "../../src/run/plan.ts";

export const certificate = (name: string): string => join(import.meta.dirname, "../certificates", name);

/** The plan of a server with these lines in `zoo.cfg`, or without the file. */
export function plan(
  lines: readonly string[] | null,
  args: readonly string[] = [],
  variables: Record<string, string> = {},
  others: Record<string, string> = {},
): Promise<Plan> {
  const files: Record<string, string | undefined> = { "/conf/zoo.cfg": lines?.join("\n"), ...others };
  const read = async (file: string) =>
    files[file] === undefined ? readFile(file) : Buffer.from(files[file]);
  const flags = parseFlags([...(lines ? ["/conf/zoo.cfg"] : []), ...args])!;
  return planOf(flags, { variables, hostName: "zoo1", read });
}

export const stores = (own = "server.p12", trusted = "trust.p12"): string[] => [
  `ssl.keyStore.location=${certificate(own)}`,
  "ssl.keyStore.password=secret",
  `ssl.trustStore.location=${certificate(trusted)}`,
  "ssl.trustStore.password=secret",
];
