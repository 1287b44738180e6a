import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import type { KeyPair } from "@coterie/transport";

/** The other process of the bench, and its commands. */
export interface FarProcess extends Disposable {
  readonly addresses: Readonly<Record<string, string>>;
  /** Prepares the far end of a contender to count. The inner promise resolves when that many records have arrived. */
  expect(end: string, count: number): Promise<{ arrived: Promise<unknown> }>;
  /** Blocks the far process's event loop. */
  stall(ms: number): void;
}

export async function startFar(
  peersFolder: string,
  withGrpc: boolean,
  keys: Record<"near" | "far", KeyPair>,
  secret: string,
): Promise<FarProcess> {
  const child: ChildProcess = fork(
    new URL("./far.ts", import.meta.url),
    [peersFolder, withGrpc ? "with-grpc" : "without-grpc", JSON.stringify(keys), secret],
    {
      execArgv: ["--conditions=@coterie/source"],
      stdio: ["ignore", "inherit", "inherit", "ipc"],
    },
  );
  const [addresses] = (await once(child, "message")) as [Record<string, string>];
  return {
    addresses,
    async expect(end, count) {
      child.send({ end, count });
      await once(child, "message");
      return { arrived: once(child, "message") };
    },
    stall: (ms) => void child.send({ end: "stall", count: ms }),
    [Symbol.dispose]: () => void child.kill(),
  };
}
