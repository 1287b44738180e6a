#!/usr/bin/env node
import { parseArgs } from "node:util";
import { launch } from "./launch.ts";

const usage = `coterie-mpirun -n PROCESSES PROGRAM [ARGUMENT...]

Starts a program in several processes on this machine. In the program, use
\`await world()\` of @coterie/mpi to get the communicator. The exit code is 0 if
all processes succeed, otherwise that of the first one that failed. The others
are then killed.`;

/** Splits off the program's name and all arguments after it. */
function split(args: readonly string[]): { own: string[]; program: string[] } {
  let at = 0;
  while (at < args.length && args[at]!.startsWith("-")) at += args[at] === "-n" ? 2 : 1;
  return { own: args.slice(0, at), program: args.slice(at) };
}

async function main(args: readonly string[]): Promise<number> {
  const { own, program } = split(args);
  const { values } = parseArgs({
    args: own,
    options: { n: { type: "string", short: "n" }, help: { type: "boolean", short: "h" } },
  });
  if (values.help) {
    console.log(usage);
    return 0;
  }
  const size = Number(values.n);
  const [file, ...rest] = program;
  if (!Number.isInteger(size) || size < 1 || size > 1_024 || file === undefined) {
    console.error(`coterie-mpirun: pass -n with 1 to 1024 processes, and a program.\n\n${usage}`);
    return 2;
  }
  const controller = new AbortController();
  for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, () => controller.abort());
  return launch({ size, file, args: rest }, controller.signal, (rank, how) =>
    console.error(`coterie-mpirun: rank ${rank} has ended with ${how}.`),
  );
}

try {
  process.exitCode = await main(process.argv.slice(2));
} catch (error) {
  console.error(`coterie-mpirun: ${(error as Error).message}`);
  process.exitCode = 2;
}
