const roundMs = 1_000;

export interface Load {
  readonly perSecond: number;
  readonly p50: number;
  readonly p99: number;
}

/** Runs a number of clients in parallel. Each begins its next transaction when the last one has ended. */
export async function load(
  clients: number,
  transact: (client: number, count: number) => Promise<unknown>,
  ms: number = roundMs,
): Promise<Load> {
  const times: number[] = [];
  const began = performance.now();
  const client = async (_: unknown, number: number): Promise<void> => {
    for (let i = 0; performance.now() < began + ms; i++) {
      const start = performance.now();
      await transact(number, i);
      times.push(performance.now() - start);
    }
  };
  await Promise.all(Array.from({ length: clients }, client));
  const elapsed = performance.now() - began;
  times.sort((a, b) => a - b);
  const at = (part: number): number => times[Math.floor(part * times.length)]!;
  return { perSecond: (times.length * 1_000) / elapsed, p50: at(0.5), p99: at(0.99) };
}
