import {
  DocumentDeletedError,
  type DocumentServer,
  type ExportedDocument,
  serveDocuments,
} from "@coterie/crdt-sync";
import { inTurns } from "@coterie/log-engine";
import type { Host } from "@coterie/node-kit";
import { pauseObjects, resumeAdvice } from "@coterie/objects/internal";
import { QueueElsewhereError, type Queues } from "@coterie/queue";
import type { RaftGroupsHandle } from "@coterie/raft";
import { isReservedQueue } from "@coterie/service-kit/internal";
import type { Store } from "@coterie/store";
import type { RecordLog } from "../../core/record.ts";
import type { Release } from "../../core/release.ts";
import { groupsOf, restoredCounts, type ShardCounts } from "../../core/shard-nodes.ts";
import type { TokenTable } from "../../core/token-table.ts";
import { ClusterBackupError } from "../../errors.ts";
import type { AfterReplay, Origin } from "../../node/founding/origin.ts";
import { checkShards } from "../../options.ts";
import type { ServiceList } from "../../services/list.ts";
import type { NodeServicesOptions } from "../../services/options.ts";
import { type BackupPart, readBackup } from "../format/backup-file.ts";
import { progressTo } from "../progress.ts";
import type { RestoreSettings } from "../settings.ts";
import type { RestorePath } from "./paths.ts";
import type { RestoreFolder } from "./restore-folder.ts";
import { RestoredState } from "./restored-state.ts";
import { droppedTokensText, stillValid, withoutCreated } from "./restored-tokens.ts";

export interface ReplayParts {
  readonly host: Host;
  readonly raft: RaftGroupsHandle;
  readonly origin: Origin;
  readonly serviceList: ServiceList;
  readonly release: Release;
  readonly options: NodeServicesOptions & {
    readonly cluster?: string | undefined;
    readonly autoRestore?: unknown;
    readonly continuousBackup?: { readonly intervalMs: number } | undefined;
  };
  readonly signal: AbortSignal;
  readonly tell: (text: string, isProblem?: boolean) => void;
}

const saveEveryMs = 2_000;
const documentBytesMax = 32 * 2 ** 20;

export const otherRestore = (): Error =>
  new ClusterBackupError(
    "The restore of another backup, or of a later time, into this folder was interrupted. Empty the folder.",
  );

/** Whether the backup is of a cluster with another name, as with a copy for staging. A name may have been stored with quotes. */
export function isOtherCluster({ options }: ReplayParts, cluster: string): boolean {
  const plain = (name: string): string => name.replaceAll(/["']/g, "");
  return plain(cluster) !== plain(options.cluster ?? "coterie");
}

/** The clients of the original cluster get no access to a copy, where their tokens could not be revoked together. */
export function tokensOfCopy(
  { tell }: ReplayParts,
  cluster: string,
  tokens: TokenTable | undefined,
): TokenTable | undefined {
  const text = droppedTokensText(tokens, undefined, `they belong to cluster ${cluster}`);
  if (text !== undefined) tell(text, true);
  return withoutCreated(tokens);
}

/** Restores one path of a continuous backup. Continues the work of an earlier try, if that lies on this path. */
export class Replay implements AsyncDisposable {
  readonly #parts: ReplayParts;
  readonly #path: RestorePath;
  readonly #folder: RestoreFolder;
  readonly #progress: (text: string) => void;
  readonly #states: Map<string, RestoredState> = new Map();
  #server: DocumentServer | undefined;
  /** The copies that are not merged yet. A writer's later copy includes its earlier ones. Another writer's copy may not. */
  readonly #documents: Map<string, ExportedDocument> = new Map();
  #documentBytes = 0;
  #documentsUpTo = 0;
  #next = 0;
  #tokens: TokenTable | undefined;
  #saveAt = 0;
  /** Whether a download has failed, so that another path may succeed. */
  hasPathFailed = false;

  constructor(parts: ReplayParts, path: RestorePath, folder: RestoreFolder) {
    this.#parts = parts;
    this.#path = path;
    this.#folder = folder;
    this.#progress = progressTo(parts.host.clock, (text) =>
      parts.tell(`${parts.host.id} is restoring the backup: ${text}.`),
    );
  }

  async run({ paused, skipsDocuments, onLoss }: RestoreSettings): Promise<void> {
    const { host, raft, origin, options, tell } = this.#parts;
    const [folder, { base, number, header, restoredAfter, idTime }] = [this.#folder, this.#path];
    if ((folder.checkpoint.merged ?? 0) > number) throw otherRestore();
    for (const name of groupsOf(origin.restored ?? [], origin.restoredCounts))
      await raft.destroy(name, { rejoins: true });
    if (!(await this.#resume())) await this.#reset();
    else tell(`${host.id} continues the restore at segment ${folder.checkpoint.next}.`);
    await origin.update({
      ...{
        restored: header.services,
        restoredCounts: header.counts,
        restoredTime: idTime,
        isFromBackup: true,
      },
      afterReplay: {
        time: header.time,
        pausesQueues: paused ?? isOtherCluster(this.#parts, header.cluster),
        restoredAfter,
      },
    });
    if (header.services.includes("documents") && !skipsDocuments)
      this.#server = await serveDocuments(host, options.documents);
    [this.#next, this.#tokens] = [folder.checkpoint.next ?? base.first, folder.checkpoint.tokens];
    if (folder.checkpoint.next === undefined) await this.#restoreBase();
    await folder.removeParts();
    await this.#applySegments();
    for (const [group, state] of this.#states) state.demandIndex(header.ends[group]?.index ?? 0);
    await this.#mergeDocuments();
    // A trial serves no client, and may have any cluster name.
    const isCopy = !onLoss && isOtherCluster(this.#parts, header.cluster);
    await origin.update({ restoredTokens: await this.#validTokens(isCopy) });
    await folder.remove();
    for (const state of this.#states.values()) await state.beginLog(raft);
  }

  async #validTokens(isCopy: boolean): Promise<TokenTable | undefined> {
    const { cluster } = this.#path.header;
    let [tokens, why] = [this.#tokens, "the cluster no longer had them at the end of its backup"];
    for await (const later of this.#path.laterTokens(this.#tokens)) {
      tokens = stillValid(tokens, later);
      if (!later.isCertain) why = "a missing or damaged object of the backup may have revoked them";
    }
    if (isCopy) return tokensOfCopy(this.#parts, cluster, tokens);
    const text = droppedTokensText(this.#tokens, tokens, why);
    if (text !== undefined) this.#parts.tell(text, true);
    return tokens;
  }

  /** Resolves with whether all states are intact. */
  async #open(services: readonly string[], counts: ShardCounts | undefined): Promise<boolean> {
    const { host, options, serviceList } = this.#parts;
    const [groups, layout] = [groupsOf(services, counts), restoredCounts(counts, checkShards(options.store))];
    await this.#closeStates();
    let isIntact = true;
    for (const service of services)
      for (const [group, machine] of serviceList.get(service)?.replication?.machines(host, options, layout) ??
        []) {
        if (!groups.includes(group)) continue;
        const state = new RestoredState(host, group, machine);
        this.#states.set(group, state);
        if (!(await state.open(this.#folder.checkpoint.versions?.[group]))) isIntact = false;
      }
    return isIntact;
  }

  /** Opens the states of an earlier try. Resolves with whether the path leads on from them. */
  async #resume(): Promise<boolean> {
    const { restored = [], restoredCounts: counts } = this.#parts.origin;
    const [{ base, number, header }, saved] = [this.#path, this.#folder.checkpoint];
    if (!(await this.#open(restored, counts))) return false;
    if (
      saved.base !== base.id ||
      saved.run !== header.run.id ||
      saved.next === undefined ||
      saved.next > number + 1
    )
      return false;
    // A state on disk may be ahead of the checkpoint.
    for (const [group, { index }] of this.#states)
      if (index < (saved.indexes?.[group] ?? 0) || index > (header.ends[group]?.index ?? 0)) return false;
    return this.#open(header.services, header.counts);
  }

  /** Keeps only the downloaded parts of this path's base. */
  async #reset(): Promise<void> {
    const [folder, { base, header }] = [this.#folder, this.#path];
    if (folder.checkpoint.base !== base.id) await folder.removeParts();
    const { parts = 0, merged } = folder.checkpoint;
    await folder.note({ base: base.id, run: header.run.id }, { parts, merged });
    for (const state of this.#states.values()) await state.clear();
    await this.#open(header.services, header.counts);
    for (const [group, { index, path }] of this.#states)
      if (index > (header.ends[group]?.index ?? 0))
        throw new ClusterBackupError(
          `${path} has later data than the backup. Move it aside, and start the node again.`,
        );
    const outdated = [...this.#states.values()].filter(({ index }) => index > 0);
    for (const state of outdated) await state.clear();
    if (outdated.length > 0) await this.#open(header.services, header.counts);
  }

  async *#download<Item>(items: AsyncIterable<Item>): AsyncIterable<Item> {
    try {
      yield* inTurns(this.#parts.host.clock, items);
    } catch (error) {
      if (this.#folder.checkpoint.next !== undefined) await this.#save();
      this.hasPathFailed = true;
      throw error;
    }
  }

  async #restoreBase(): Promise<void> {
    const [folder, { base }, { signal }, progress] = [this.#folder, this.#path, this.#parts, this.#progress];
    for await (const bytes of this.#download(this.#path.parts(folder.checkpoint.parts))) {
      await folder.addPart(bytes);
      progress(`it has downloaded ${folder.checkpoint.parts} of ${base.parts} parts of the full copy`);
    }
    if (this.#server) await folder.note({ merged: Math.max(folder.checkpoint.merged ?? 0, base.point) });
    const chunks = async function* (): AsyncIterable<Uint8Array> {
      let count = 0;
      for await (const bytes of folder.parts(signal)) {
        yield bytes;
        progress(`it has applied ${++count} of ${base.parts} parts of the full copy`);
      }
    };
    try {
      await readBackup(chunks(), (part) =>
        "group" in part
          ? this.#states.get(part.group)!.restore(part)
          : importDocument(this.#server, part, signal),
      );
    } catch (error) {
      // The parts may have been damaged on this disk.
      if (!signal.aborted) await folder.removeParts();
      throw error;
    }
    await this.#save();
  }

  async #applySegments(): Promise<void> {
    const { base, number: last } = this.#path;
    const onVersion = (): Promise<void> => this.#folder.note({ versions: this.#each("version") });
    for await (const { number, header, entries, documents } of this.#download(
      this.#path.segments(this.#next),
    )) {
      for (const [group, all] of Object.entries(entries))
        await this.#states.get(group)!.apply(all, onVersion);
      for (const { name, bytes } of this.#server ? documents : []) {
        const key = `${header.writer} ${name}`;
        this.#documentBytes += bytes.length - (this.#documents.get(key)?.bytes.length ?? 0);
        this.#documentsUpTo = number;
        this.#documents.delete(key);
        // A copy does not keep the whole segment in memory.
        this.#documents.set(key, { name, bytes: Buffer.from(bytes) });
      }
      [this.#next, this.#tokens] = [number + 1, header.tokens ?? this.#tokens];
      if (this.#parts.host.clock.now() >= this.#saveAt) await this.#save();
      else if (this.#documentBytes > documentBytesMax) await this.#mergeDocuments();
      this.#progress(`it has applied ${this.#next - base.first} of ${last + 1 - base.first} segments`);
    }
  }

  #each(field: "index" | "version"): Record<string, number> {
    return Object.fromEntries(Array.from(this.#states, ([group, state]) => [group, state[field]]));
  }

  async #mergeDocuments(): Promise<void> {
    if (this.#documents.size === 0) return;
    await this.#folder.note({ merged: Math.max(this.#folder.checkpoint.merged ?? 0, this.#documentsUpTo) });
    for (const { name, bytes } of this.#documents.values())
      await importDocument(this.#server, { document: name, chunks: [bytes] });
    this.#documents.clear();
    this.#documentBytes = 0;
  }

  /** Takes at most a tenth of the time, also if a large state is in memory. */
  async #save(): Promise<void> {
    const { clock } = this.#parts.host;
    const began = clock.now();
    await this.#mergeDocuments();
    for (const state of this.#states.values()) await state.save();
    await this.#folder.note({
      next: this.#next,
      tokens: this.#tokens,
      indexes: this.#each("index"),
      versions: this.#each("version"),
    });
    this.#saveAt = clock.now() + Math.max(saveEveryMs, 9 * (clock.now() - began));
  }

  async #closeStates(): Promise<void> {
    for (const state of this.#states.values()) await state[Symbol.asyncDispose]();
    this.#states.clear();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await using _ = this.#server;
    await this.#closeStates();
  }
}

/** Merges a document, unless a later part of the backup has deleted it. */
export async function importDocument(
  server: DocumentServer | undefined,
  part: Extract<BackupPart, { readonly document: string }>,
  signal?: AbortSignal,
): Promise<void> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of part.chunks) chunks.push(chunk);
  await server
    ?.import({ name: part.document, bytes: Buffer.concat(chunks) }, { signal })
    .catch((error: unknown) => {
      if (!(error instanceof DocumentDeletedError)) throw error;
    });
}

/** Call this once all services have caught up. After a crash, call it again. */
export async function finishReplay(
  { pausesQueues, restoredAfter }: AfterReplay,
  parts: {
    readonly host: Host;
    readonly record: RecordLog;
    readonly queues: Queues | undefined;
    readonly store: Store | undefined;
  },
  signal: AbortSignal,
): Promise<void> {
  const { host, record, queues, store } = parts;
  const wait = { signal, timeoutMs: 2 ** 30 };
  if (pausesQueues && queues)
    for (const name of await queues.names(wait))
      try {
        if (!isReservedQueue(name)) await queues.existing(name).pause(wait);
      } catch (error) {
        if (!(error instanceof QueueElsewhereError)) throw error;
        host.warn(
          `The restore cannot pause ${name}. Its messages are forwarded whenever the option queues.clusters names their cluster.`,
        );
      }
  if (pausesQueues && store) await pauseObjects(store, wait);
  if (pausesQueues && (queues || store))
    host.warn(
      `The restored work is paused. Resume each queue with "npx @coterie/server jobs resume NAME". To resume alarms and workflows, ${resumeAdvice}`,
    );
  if (restoredAfter) await record.propose({ type: "backup", writers: [], restoredAfter }, wait);
}
