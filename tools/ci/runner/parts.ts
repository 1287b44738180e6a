// The parts of `.ci/run --all`. Each can run alone, and must take at most half an hour on two CPUs.
import { basename } from "node:path";

/** The gate tests these packages at full depth, and installs their tarballs. */
export const gatePackages: readonly string[] =
  "clocks crdt hashing gossip commit raft paxos transport host log-engine replication".split(" ");

/** A project belongs to the first part whose pattern matches its folder. The last pattern matches all. */
const patterns: Readonly<Record<string, RegExp>> = {
  cluster: /^packages\/services\/cluster$/,
  services: /^packages\/(services|servers)\//,
  protocols: /^packages\//,
  apps: /^apps\//,
  tools: /^/,
};

/** A project's nx tags, which name the parts that run its slow tests and its trials. */
export const tagsOf = (folder: string): string[] => [
  `part:${Object.keys(patterns).find((part) => patterns[part]!.test(folder))}`,
  ...(folder.startsWith("packages/") && gatePackages.includes(basename(folder)) ? ["part:gate"] : []),
];

/** The arguments of each call of nx. `nx affected` has no `--projects`, so these exclude all other projects. */
export const parts: Readonly<Record<string, readonly string[]>> = {
  gate: ["-t test", "-t test -c full --exclude=*,!tag:part:gate", "-t install-together"],
  ...Object.fromEntries(
    Object.keys(patterns).map((part) => [
      part,
      [
        `-t test -c full --exclude=*,!tag:part:${part},tag:part:gate`,
        `-t trials backup generated --exclude=*,!tag:part:${part}`,
      ],
    ]),
  ),
  tarballs: ["-t tarballs"],
};
