// Round trips and collective operations, compared with Open MPI (Debian's openmpi-bin and python3-mpi4py) and with the bare
// transport between two processes. Open MPI runs in its own network namespace, because its daemon listens on all interfaces.
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import type { Bench } from "@coterie/bench";

export const peers: Readonly<Record<string, string>> = {};

type Figures = Readonly<Record<string, number>>;
type Run = (processes: number, order: string) => Promise<Figures>;

const execute = promisify(execFile);
const here = import.meta.dirname;

const onNode =
  (program: string): Run =>
  async (processes, order) => {
    const launcher = join(here, "../src/run/main.ts");
    const args = ["--conditions=@coterie/source", launcher, "-n", `${processes}`, join(here, program), order];
    return JSON.parse((await execute(process.execPath, args)).stdout);
  };
const ours: Run = onNode("exchange.ts");
const transport: Run = onNode("transport.ts");

const openMpi: Run = async (processes, order) => {
  const mpirun = `mpirun --allow-run-as-root --oversubscribe -n ${processes} /usr/bin/python3 "$0" "$1"`;
  const args = ["-n", "sh", "-c", `ip link set lo up && exec ${mpirun}`, join(here, "exchange.py"), order];
  return JSON.parse((await execute("unshare", args)).stdout);
};

/** Undefined if it was not measured. */
function median(rounds: readonly Figures[], name: string): number | undefined {
  const values = rounds.map((figures) => figures[name]).filter((value) => value !== undefined);
  return values.sort((a, b) => a - b)[values.length >> 1];
}

export async function run(bench: Bench): Promise<void> {
  const isQuick = bench.args.includes("--quick");
  const rounds = isQuick ? 1 : 3;
  const sizes = isQuick ? [1, 65_536] : [1, 1_024, 65_536, 1 << 20, 1 << 24];
  const order = JSON.stringify([sizes, 1]);
  for (const processes of [2, 4, 8]) {
    const mine: Figures[] = [];
    const theirs: Figures[] = [];
    const bare: Figures[] = [];
    for (let round = 0; round < rounds; round++) {
      mine.push(await ours(processes, order));
      if (processes === 2) bare.push(await transport(2, JSON.stringify([sizes, 1])));
      await openMpi(processes, order).then(
        (figures) => theirs.push(figures),
        (error) =>
          bench.note(`Open MPI was not measured: ${String(error.stderr || error.message).split("\n")[0]}`),
      );
    }
    for (const name of Object.keys(mine[0]!))
      bench.report({
        case: `${name}, ${processes} processes`,
        unit: "µs",
        better: "lower",
        ours: median(mine, name)!,
        peers: { "Open MPI": median(theirs, name), "the transport alone": median(bare, name) },
      });
  }
}
