import { resolve } from "node:path";
import { dataFolderOf } from "@coterie/host";
import { plainValue } from "@coterie/options";
import { recoverQuorum } from "@coterie/raft";
import { inStoppedNode, runServer, type ServerProcess } from "@coterie/service-kit/internal/node";
import { version } from "../version.ts";
import { lostWrites } from "./first-start.ts";
import { configurationOf } from "./flags.ts";
import { layout, startMember } from "./member.ts";
import { checkRootPassword } from "./setting-notices.ts";
import { usage } from "./usage.ts";

async function main(args: readonly string[], { warn, start }: ServerProcess): Promise<void> {
  const [first, ...others] = args;
  if (first === "copy") return (await import("./copy.ts")).copy(others);
  if (first === "--version" || first === "-version") return console.log(`etcd Version: ${version}`);
  const configuration = configurationOf(args, process.env);
  if (configuration === null) return console.log(usage);
  for (const notice of configuration.notices) warn(notice);
  const { path: data, isNew } = dataFolderOf(configuration.data, warn);
  checkRootPassword(configuration.rootPassword ?? "", isNew, warn);
  const { address, consoleUrl } = await startMember({ ...configuration, data }, start);
  console.log(`etcd clients can connect to ${address}.`);
  console.log(`The data is in ${resolve(data)}`);
  if (consoleUrl) console.log(`The console is at ${consoleUrl}`);
}

const recover: typeof recoverQuorum = async (disk, options) => {
  if (options.acceptLoss) await lostWrites.set(disk);
  return recoverQuorum(disk, options);
};

/** Runs the command line, including `--help`. On an error it prints one line and ends the process. */
export async function run(args: readonly string[]): Promise<void> {
  const ports = "--listen-client-urls, --listen-peer-urls, --listen-metrics-urls or --console";
  await runServer({ name: "coterie-etcd", ...layout, ports, recoverQuorum: recover, main }, args);
  // An adopted folder may lack writes too.
  if (args[0] === "adopt" && !args.includes("--help") && !args.includes("-h"))
    await inStoppedNode(plainValue(args.at(-1)!), (disk) => lostWrites.set(disk));
}
