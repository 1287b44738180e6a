import { execFile, spawnSync } from "node:child_process";
import { resolve } from "node:path";
import { promisify } from "node:util";
import { needs } from "@coterie/test-support";
import test from "ava";

const execute = promisify(execFile);
const here = (name: string): string => resolve(import.meta.dirname, name);

/** Open MPI's daemon listens on all interfaces, so it runs in a network namespace that only has loopback. */
const inside = ["-n", "sh", "-c", 'ip link set lo up && exec "$0" "$@"'];
const isThere =
  spawnSync("unshare", [...inside, "mpirun", "--version"]).status === 0 &&
  spawnSync("/usr/bin/python3", ["-c", "import mpi4py"]).status === 0;

const run = needs("Open MPI", isThere, test);
if (!isThere) console.log("Open MPI and mpi4py are not installed or cannot run: the comparison is skipped.");

run("small programs return the same as on Open MPI", async (t) => {
  const size = "3";
  const execArgv = ["--conditions=@coterie/source", "--disable-warning=ExperimentalWarning"];
  const ours = await execute(process.execPath, [
    ...execArgv,
    here("../src/run/main.ts"),
    "-n",
    size,
    here("programs/small-programs.ts"),
  ]);
  const options = ["--allow-run-as-root", "--oversubscribe", "-n", size];
  const theirs = await execute("unshare", [
    ...inside,
    "mpirun",
    ...options,
    "/usr/bin/python3",
    here("programs/small-programs.py"),
  ]);
  t.deepEqual(JSON.parse(ours.stdout), JSON.parse(theirs.stdout));
});
