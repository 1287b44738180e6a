import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { interruptedCode, SettingsError } from "@coterie/server/internal";
import type { LayoutOptions } from "../supervisor/layout.ts";
import { Supervisor } from "../supervisor/supervisor.ts";

export interface TrialOptions extends Pick<LayoutOptions, "nodes" | "secure" | "sockets" | "consensus"> {
  readonly concurrency: number;
  readonly say: (text: string) => void;
  /** Aborting this signal stops the nodes, removes their folders, and exits the process. */
  readonly signal: AbortSignal;
}

/** With fewer nodes, the remaining nodes would have no majority after one node is killed. */
const nodesMin = 3;

/** Runs a check on a temporary cluster. Its folder is kept when the check fails. Resolves with the exit code. */
export async function trial(
  { nodes, secure, sockets, consensus, say, signal }: TrialOptions,
  parts: Pick<LayoutOptions, "locks" | "bank">,
  check: (supervisor: Supervisor) => Promise<boolean>,
): Promise<number> {
  if (nodes < nodesMin)
    throw new SettingsError(`--once kills a node: it needs at least ${nodesMin}, not ${nodes}`);
  const directory = await mkdtemp(join(tmpdir(), "coterie-once-"));
  let ok = false;
  try {
    const layout = { nodes, cluster: "once", directory, port: 0, secure, sockets, consensus, ...parts };
    await using supervisor = await Supervisor.create(layout, {
      onEnded: (member, ending) => say(`${member.id} ended: ${ending.lastError || ending.signal}`),
    });
    signal.addEventListener("abort", async () => {
      await supervisor.stop();
      await rm(directory, { recursive: true, force: true });
      process.exit(interruptedCode);
    });
    await supervisor.start();
    ok = await check(supervisor);
  } finally {
    if (ok) await rm(directory, { recursive: true, force: true });
    else if (!signal.aborted) say(`the nodes' folders and logs are kept in ${directory}`);
  }
  return ok ? 0 : 1;
}
