import { once } from "node:events";
import { type Closable, type DrivingHost, systemClock } from "@coterie/node-kit";
import type { Communicator } from "../communicator.ts";
import { LocalTransport } from "../local-transport/local-transport.ts";
import { communicatorOver } from "../node/communicator-node.ts";
import { type CommunicatorOptions, settingsOf } from "../options.ts";
import { type Addresses, environment, type Listening } from "./launch.ts";

const nameOf = (rank: number): string => `p${rank}`;

/**
 * Returns the communicator of all processes started by `coterie-mpirun`, or of this process alone if it was started directly.
 * Close it at the end, because it keeps the process running.
 */
export async function world(
  options: Omit<CommunicatorOptions, "nodes"> = {},
): Promise<Communicator & Closable> {
  const { env } = process;
  const size = Number(env[environment.size] ?? 1);
  const rank = Number(env[environment.rank] ?? 0);
  const nodes = Array.from({ length: size }, (_, other) => nameOf(other));
  // A process that ends closes its sockets, so a silent process is only busy.
  const silenceMs = options.silenceMs ?? Number.POSITIVE_INFINITY;
  const settings = settingsOf(nameOf(rank), { ...options, silenceMs, nodes });
  const failure = new AbortController();
  const machine: DrivingHost = {
    clock: systemClock(),
    failed: failure.signal,
    fail: (error) => failure.abort(error),
    reach: () => {},
  };
  const transport = new LocalTransport({ nodes, rank, clock: machine.clock });
  const comm = communicatorOver({ channel: transport, isReliable: true }, machine, rank, settings);
  const onExit = (): void => transport.handOver();
  if (size > 1) {
    const listensAt = await transport.listen(env[environment.path]!);
    process.send!({ listensAt } satisfies Listening);
    const [{ addresses }] = (await once(process, "message")) as [Addresses];
    process.once("exit", onExit);
    await transport.connect(addresses);
  }
  const leave = comm[Symbol.asyncDispose].bind(comm);
  return Object.assign(comm, {
    async [Symbol.asyncDispose](): Promise<void> {
      await leave();
      await transport[Symbol.asyncDispose]();
      process.off("exit", onExit);
      if (process.connected) process.disconnect?.();
    },
  });
}
