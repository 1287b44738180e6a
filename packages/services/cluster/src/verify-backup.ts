import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { checkNode, errorText, systemClock, withTimeLimit } from "@coterie/node-kit";
import { refuseUnknown } from "@coterie/options";
import type { Wait } from "@coterie/ports";
import { SnapshotFormatError } from "@coterie/state-machine";
import { Archive, type ArchiveSettings, BucketError, foreignSegment } from "./backup/format/archive.ts";
import { checkBackup } from "./backup/format/backup-file.ts";
import { openBranches } from "./backup/format/branches.ts";
import { WrongKeyError } from "./backup/format/encryption.ts";
import { baseName, parseBaseName } from "./backup/format/layout.ts";
import { isDamage } from "./backup/format/objects.ts";
import { timeText } from "./backup/format/times.ts";
import { defaultBranch } from "./backup/ownership/policy.ts";
import { progressTo } from "./backup/progress.ts";
import { type BackupRange, findRanges, noBase } from "./backup/restore/points.ts";
import {
  archiveSettings,
  type BackupLocation,
  backupNames,
  branchOf,
  type RestoreOptions,
  type RestoreSettings,
  timeOf,
} from "./backup/settings.ts";
import { ClusterBackupError, ClusterOptionError } from "./errors.ts";
import { openNode } from "./node/open-node.ts";
import type { ServicesOptions } from "./services/options.ts";

/** Options of `listBackup`. */
interface ListOptions extends BackupLocation, Wait {
  /** Gets a line now and then about the progress, and while the call waits for the bucket. Default: none. */
  readonly log?: ((line: string) => void) | undefined;
}

/** Options of `verifyBackup`. Without `documents`, the trial restore leaves the documents out, because it lacks their schemas. */
export interface VerifyOptions
  extends ListOptions,
    Pick<RestoreOptions, "at" | "branch">,
    Pick<ServicesOptions, "documents"> {}

/** The result of `verifyBackup`. */
export interface BackupReport {
  /** Gaps, objects that are missing or damaged, and the error of the trial restore. Empty if the backup is intact. */
  readonly problems: readonly string[];
  /** What the trial has restored. Missing if it has failed. */
  readonly restored?: {
    /** Milliseconds since 1970. */
    readonly time: number;
    readonly services: readonly string[];
    readonly keys: number;
    readonly messages: number;
  };
}

const problemsMax = 100;
/** A program may pass one object to both functions, and as the option `backup`. */
const optionNames: Readonly<Record<keyof VerifyOptions, unknown>> = {
  ...backupNames,
  ...{ at: true, branch: true, documents: true, log: true, signal: true, timeoutMs: true },
};

/** Lists the time spans that a continuous backup can restore. Throws `ClusterOptionError`, `ClusterBackupError`, or the signal's reason. */
export async function listBackup(options: ListOptions = {}): Promise<readonly BackupRange[]> {
  refuseUnknown("listBackup", options, optionNames, ClusterOptionError);
  return limited(options, async (signal) => {
    const archive = openArchive(archiveSettings(options), options, signal);
    const ranges = await findRanges(archive);
    if (ranges.length === 0) throw noBase(archive);
    return ranges;
  });
}

/**
 * Reads and checks every object of a continuous backup, and restores it into a temporary folder. Writes nothing to the backup.
 * Throws `ClusterOptionError`, the signal's reason, and `ClusterBackupError` if the backup cannot be read at all, or if this
 * machine cannot run the trial.
 */
export async function verifyBackup(options: VerifyOptions = {}): Promise<BackupReport> {
  refuseUnknown("verifyBackup", options, optionNames, ClusterOptionError);
  return limited(options, (signal) => verify(options, signal));
}

function openArchive(
  { bucket, key }: ArchiveSettings,
  { log: tell }: ListOptions,
  signal: AbortSignal,
): Archive {
  const progress = progressTo(systemClock(), tell);
  let [objects, bytes] = [0, 0];
  const onRead = (length: number): void => {
    bytes += length;
    progress(`Read ${++objects} objects (${Math.round(bytes / 2 ** 20)} MiB) of ${bucket.url}.`);
  };
  return new Archive({ bucket, key }, systemClock(), signal, { isPatient: true, tell, onRead });
}

async function verify(options: VerifyOptions, signal: AbortSignal): Promise<BackupReport> {
  const { documents, log = () => {} } = options;
  const settings = { ...archiveSettings(options), at: timeOf(options.at), branch: branchOf(options.branch) };
  const problems = await findProblems(openArchive(settings, options, signal), settings.branch);
  try {
    const restored = await tryRestore(
      { ...settings, paused: false, skipsDocuments: !documents, onLoss: (reason) => problems.push(reason) },
      // The listener would pass the old contents on, for example to the index of the running cluster.
      { signal, log, ...(documents && { documents: { ...documents, onChange: () => {} } }) },
    );
    return { problems, restored };
  } catch (error) {
    signal.throwIfAborted();
    if (error instanceof BucketError) throw error;
    if (problems.length === 0 && !isOfBackup(error))
      throw new ClusterBackupError(
        `The backup's objects are intact, but the trial restore could not run in the temporary folder ${tmpdir()} (TMPDIR): ${errorText(error)}`,
        { cause: error },
      );
    return { problems: [...problems, `The trial restore has failed: ${errorText(error)}`] };
  }
}

/** Whether the backup's content has made the trial fail, and not this machine. */
function isOfBackup(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  if (error instanceof SnapshotFormatError) return true;
  return error.cause === undefined ? isDamage(error) : isOfBackup(error.cause);
}

function limited<Value>(
  { signal, timeoutMs = 2 ** 40 }: Wait,
  work: (signal: AbortSignal) => Promise<Value>,
): Promise<Value> {
  checkNode();
  return withTimeLimit(systemClock(), timeoutMs, (late) =>
    work(signal ? AbortSignal.any([signal, late]) : late),
  );
}

/** Checks a branch, or the default one. Until a branch has a base, its parent is checked too. */
export async function findProblems(root: Archive, id?: number): Promise<string[]> {
  const branches = await openBranches(root);
  const problems: string[] = [];
  for (let next = id ?? defaultBranch(branches)?.id; ;) {
    const branch = branches.find((one) => one.id === next);
    if (!branch) throw noBase(root);
    const start = branch.head?.header.branch;
    if (branch.bases.length === 0 && !start) throw noBase(root);
    problems.push(...(await problemsIn(branch.archive, branch.bases[0]?.first ?? start!.first)));
    if (branch.bases.length > 0) return problems;
    next = start!.parent.branch;
  }
}

async function problemsIn(archive: Archive, first: number): Promise<string[]> {
  const bases = await archive.bases();
  const found: { readonly number: number; readonly text: string }[] = [];
  const note = (number: number, error: unknown): void => {
    if (!isDamage(error)) throw error;
    found.push({ number, text: error.message });
  };
  let last = (await archive.lastNumber(bases.at(-1)?.first)) ?? 0;
  let wrongKeys = 0;
  for (const name of bases)
    try {
      const base = await archive.base(name);
      last = Math.max(last, base.point);
      await checkBackup(archive.parts(base));
    } catch (error) {
      if (error instanceof WrongKeyError && ++wrongKeys === bases.length) throw error;
      note(name.first, error);
    }
  const named = new Set<string>();
  let runId: string | undefined;
  for (let next = first; next <= last && found.length < problemsMax; next++)
    try {
      for await (const segment of archive.segments(next, last)) {
        const { run, base, time } = segment.header;
        if (run.id !== (runId ?? run.id) && run.first !== next) throw foreignSegment(archive, next);
        if (run.followsGap && run.first === next)
          found.push({ number: next, text: `The backup has a gap that ends at ${timeText(time)}.` });
        if (base !== undefined) named.add(base);
        runId = run.id;
        next++;
      }
    } catch (error) {
      note(next, error);
      runId = undefined;
    }
  // The cluster may have added bases and pruned objects in the meantime.
  const current = await archive.bases();
  for (const base of current) named.delete(baseName(base));
  for (const name of named) note(parseBaseName(name)!.first, archive.missing(name));
  return found.flatMap(({ number, text }) => (number >= (current[0]?.first ?? 0) ? [text] : []));
}

async function tryRestore(
  restore: RestoreSettings,
  options: Pick<ServicesOptions, "documents"> & {
    readonly signal: AbortSignal;
    readonly log: (line: string) => void;
  },
): Promise<NonNullable<BackupReport["restored"]>> {
  const directory = await mkdtemp(join(tmpdir(), "coterie-trial-"));
  try {
    // These options replace the environment's, so that the trial meets no cluster and uploads nothing.
    const alone = {
      id: "trial",
      seeds: [],
      founders: ["trial"],
      listen: "tcp://127.0.0.1:*",
      advertise: "",
      secret: "",
      previousSecret: "",
      certificates: false as const,
      restore: restore.bucket.url,
    };
    let time = 0;
    const onRestored = (takenAt: number): void => {
      time = takenAt;
    };
    const log = (line: string): void => {
      // The trial node's own start and stop do not concern the caller.
      if (time === 0 && !line.includes(directory)) options.log(line);
    };
    await using node = await openNode(
      { ...options, ...alone, directory, backup: false, exclusive: true, log },
      { keepAlive: true, trial: { restore, onRestored } },
    );
    const { store_keys: keys = 0, queue_messages: messages = 0 } = node.metrics();
    return { time, services: node.status().services, keys, messages };
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}
