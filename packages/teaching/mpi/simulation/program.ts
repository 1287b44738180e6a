import { World, type WorldOptions } from "@coterie/simulation";
import { type Communicator, type CommunicatorOptions, createCommunicator } from "../src/index.ts";

export interface ProgramOptions {
  readonly size: number;
  readonly seed?: number;
  readonly network?: WorldOptions<unknown>["network"];
  readonly options?: Partial<CommunicatorOptions>;
}

/** What each process returned or threw. */
export type Ends = readonly (readonly ["returned", unknown] | readonly ["threw", Error] | undefined)[];

/** Runs a program on all processes of a simulated world, until all have ended or the time is up. */
export async function run(
  { size, seed = 1, network = {}, options = {} }: ProgramOptions,
  program: (
    comm: Communicator,
    world: { readonly now: () => number; sleep(ms: number): Promise<void> },
  ) => unknown,
): Promise<Ends> {
  const ends: (["returned", unknown] | ["threw", Error] | undefined)[] = Array(size).fill(undefined);
  const world = new World<object>({
    seed,
    nodes: size,
    network,
    start: (host, nodes) => {
      const comm = createCommunicator(host, { nodes, ...options });
      const { clock } = host;
      const sleep = (ms: number): Promise<void> =>
        new Promise((resolve) => void clock.wake(clock.now() + ms, resolve));
      Promise.resolve()
        .then(() => program(comm, { now: () => clock.now(), sleep }))
        .then(
          (value) => (ends[comm.rank] = ["returned", value]),
          (error) => (ends[comm.rank] = ["threw", error]),
        );
      return comm;
    },
  });
  await world.until(() => ends.every((end) => end !== undefined), 120_000);
  if (world.failures.length > 0) throw world.failures[0]!.error;
  return ends;
}

/** What all processes returned. Throws the first error. */
export async function results(
  options: ProgramOptions,
  program: Parameters<typeof run>[1],
): Promise<readonly unknown[]> {
  return (await run(options, program)).map((end, rank) => {
    if (end === undefined) throw new Error(`process ${rank} has not ended`);
    if (end[0] === "threw") throw end[1];
    return end[1];
  });
}
