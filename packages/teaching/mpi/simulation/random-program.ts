import type { Random } from "@coterie/host";
import type { Communicator, Match, ReceiveRequest } from "../src/index.ts";

interface Send {
  readonly to: number;
  readonly tag: number;
  readonly data: string;
  readonly synchronous: boolean;
}

export interface Process {
  readonly sends: readonly Send[];
  readonly receives: readonly Match[];
}

export const pick = (random: Random, below: number): number => random.between(0, below - 1);

/** Draws short and long messages that are sent concurrently. Each receive names its source, so there is one correct result. */
export function draw(random: Random, allSynchronous: boolean): readonly Process[] {
  const size = random.between(2, 4);
  return Array.from({ length: size }, (_, rank) => ({
    sends: Array.from({ length: pick(random, 8) }, (_, i) => {
      const long = random.float() < 0.2 ? "x".repeat(70_000) : "";
      const synchronous = allSynchronous || random.float() < 0.3;
      return { to: pick(random, size), tag: pick(random, 3), data: `${rank}.${i}${long}`, synchronous };
    }),
    receives: Array.from({ length: pick(random, 8) }, () => {
      const source = pick(random, size);
      return random.float() < 0.4 ? { source } : { source, tag: pick(random, 3) };
    }),
  }));
}

/** The message for each receive: the first remaining match, in the order of sending. */
export function expected(processes: readonly Process[]): readonly (readonly (string | undefined)[])[] {
  const left = processes.map(({ sends }) => [...sends]);
  return processes.map(({ receives }, rank) =>
    receives.map(({ source, tag }) => {
      const sent = left[source!]!;
      const at = sent.findIndex((send) => send.to === rank && (tag === undefined || send.tag === tag));
      return at < 0 ? undefined : sent.splice(at, 1)[0]!.data;
    }),
  );
}

/**
 * Runs a process and returns what it receives. `settle` waits until all messages have arrived. Some receives are posted before
 * the messages arrive, some after. Receives without a message are cancelled at the end.
 */
export async function runProcess(
  comm: Communicator,
  { sends, receives }: Process,
  random: Random,
  { pause, settle }: { pause(): Promise<void>; settle(): Promise<unknown> },
): Promise<readonly (string | undefined)[]> {
  const pending: ReceiveRequest<string>[] = [];
  const steps = sends.map(({ to, tag, data, synchronous }) => () => {
    comm[synchronous ? "issend" : "isend"](data, to, tag);
  });
  for (const match of receives) {
    if (random.float() < 0.5) steps.shift()?.();
    if (random.float() < 0.2) await pause();
    pending.push(comm.irecv<string>(match));
  }
  for (const step of steps) step();
  await settle();
  return Promise.all(
    pending.map(async (receive) => (receive.cancel() ? undefined : (await receive.wait()).data)),
  );
}
