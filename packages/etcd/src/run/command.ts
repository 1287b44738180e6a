import { resolve } from "node:path";
import { version } from "../version.ts";
import { configurationOf } from "./flags.ts";
import { startMember } from "./member.ts";
import { usage } from "./usage.ts";
import { limitYoungHeap } from "./young-heap.ts";

async function serve(args: readonly string[]): Promise<void> {
  const configuration = configurationOf(args, process.env);
  if (configuration === null) return console.log(usage);
  for (const notice of configuration.notices) console.error(`coterie-etcd: ${notice}`);
  limitYoungHeap();
  const member = await startMember(configuration);
  console.log(`etcd clients can connect to ${member.address}.`);
  console.log(`The data is in ${resolve(configuration.data)}`);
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
