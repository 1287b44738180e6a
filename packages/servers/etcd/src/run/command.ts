import { resolve } from "node:path";
import { dataFolderOf } from "@coterie/host";
import { version } from "../version.ts";
import { configurationOf } from "./flags.ts";
import { startMember } from "./member.ts";
import { usage } from "./usage.ts";
import { limitYoungHeap } from "./young-heap.ts";

const emptyFolderAdvice =
  'The folder was empty. If most members of an earlier cluster have lost their folders, stop and follow "Loss of a majority" in docs/operating.md.';

async function serve(args: readonly string[]): Promise<void> {
  const configuration = configurationOf(args, process.env);
  if (configuration === null) return console.log(usage);
  const warn = (text: string): void => console.error(`coterie-etcd: ${text}`);
  for (const notice of configuration.notices) warn(notice);
  const folder = dataFolderOf(configuration.data, warn);
  limitYoungHeap();
  const member = await startMember({ ...configuration, data: folder.path });
  console.log(`etcd clients can connect to ${member.address}.`);
  console.log(`The data is in ${resolve(folder.path)}`);
  if (folder.isNew && !configuration.joins && configuration.members.size > 1) console.log(emptyFolderAdvice);
  for (const signal of ["SIGINT", "SIGTERM"] as const)
    process.once(signal, () => void member[Symbol.asyncDispose]());
  member.failed.addEventListener("abort", () => {
    console.error(`coterie-etcd: ${(member.failed.reason as Error).message}`);
    process.exit(1);
  });
}

/** Runs the command line, including `--help`. On an error it prints one line and ends the process. */
export async function run(args: readonly string[]): Promise<void> {
  try {
    const [first, ...others] = args;
    if (first === "copy") return await (await import("./copy.ts")).copy(others);
    if (first === "--version" || first === "-version") console.log(`etcd Version: ${version}`);
    else await serve(args);
  } catch (error) {
    console.error(`coterie-etcd: ${(error as Error).message}`);
    if ((error as NodeJS.ErrnoException).code === "EADDRINUSE")
      console.error(
        "Stop the program that listens there, or change --listen-client-urls or --listen-metrics-urls.",
      );
    // Resources that were opened before the error would keep the process alive.
    process.exit(2);
  }
}
