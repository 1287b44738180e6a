import { listBackup, verifyBackup } from "@coterie/cluster";
import { note, say } from "../../terminal.ts";

interface Flags {
  readonly url: string | undefined;
  readonly json?: boolean;
  readonly signal: AbortSignal;
}

const timeText = (ms: number): string => new Date(ms).toISOString();

/** Prints the time spans that a continuous backup can restore. */
export async function showRanges({ url, json, signal }: Flags): Promise<void> {
  const ranges = await listBackup({ url, signal, log: note });
  const lines = ranges.map(({ from, to, generation, branch }) =>
    [
      `${timeText(from)} to ${timeText(to)}`,
      `generation ${generation}`,
      branch && `branch ${branch.id} of cluster ${branch.cluster}`,
      branch?.parent && `from branch ${branch.parent}`,
      branch?.isDefault && "default",
    ]
      .filter(Boolean)
      .join("  "),
  );
  say(json ? JSON.stringify(ranges) : lines.join("\n"));
}

/** Checks a continuous backup with a trial restore. Throws if the backup has a gap or damage, or if the trial fails. */
export async function verify({
  url,
  at,
  branch,
  json,
  signal,
}: Flags & { readonly at?: string; readonly branch?: number }): Promise<void> {
  const report = await verifyBackup({ url, at, branch, signal, log: note });
  const { problems, restored } = report;
  if (json) say(JSON.stringify(report));
  else {
    for (const problem of problems) say(problem);
    if (restored)
      say(
        `restored ${timeText(restored.time)} for a trial: ${restored.keys} keys, ${restored.messages} messages, services: ${restored.services.join(", ") || "none"}`,
      );
  }
  if (!restored && problems.length === 1)
    throw new Error("The backup's objects are intact, but the trial restore has failed.");
  if (problems.length > 0) throw new Error("The backup has a gap or damage.");
}
