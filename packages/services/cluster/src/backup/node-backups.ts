import type { DocumentServer } from "@coterie/crdt-sync";
import type { Membership } from "@coterie/gossip";
import type { Deadline } from "@coterie/node-kit";
import type { Wait } from "@coterie/ports";
import type { RaftGroupsHandle } from "@coterie/raft";
import { deadlineOf, defaultWaitMs } from "../handle.ts";
import { CutServer } from "./cuts/cut-server.ts";
import { DistributedCut } from "./cuts/distributed-cut.ts";
import { type BackupParts, type Taken, takeBackup } from "./cuts/take-backup.ts";
import type { BackupSettings } from "./settings.ts";
import { ContinuousBackup } from "./upload/continuous-backup.ts";
import type { UploaderParts } from "./upload/uploader-parts.ts";

export interface NodeBackupsParts extends Omit<UploaderParts, "distributed" | "settings" | "takeBase"> {
  readonly membership: Membership;
  readonly raft: RaftGroupsHandle;
  /** Undefined without a continuous backup. */
  readonly settings: BackupSettings | undefined;
  /** Throws `StoppedError` if the node has stopped. */
  readonly demandOpen: (whileStopping: boolean) => void;
  /** Catches up with all services that any node has used, and returns their names. */
  readonly catchUp: (deadline: Deadline, whileStopping: boolean) => Promise<readonly string[]>;
  /** Gets all documents from the other nodes. Undefined if the cluster has no documents. */
  readonly allDocuments: (deadline: Deadline, whileStopping: boolean) => Promise<DocumentServer | undefined>;
}

/** A node's part in all backups: its own, those of other nodes, and the continuous one. */
export class NodeBackups implements Disposable {
  readonly continuous: ContinuousBackup | undefined;
  readonly #parts: NodeBackupsParts;
  readonly #server: CutServer;
  readonly #distributed: DistributedCut;

  constructor(parts: NodeBackupsParts) {
    const { host, rpc, raft, groups, settings } = parts;
    const distributed = new DistributedCut(parts);
    this.#parts = parts;
    this.#server = new CutServer(host, rpc, raft, groups);
    this.#distributed = distributed;
    // The last upload of a node that stops may find a gap, and then needs a base.
    const takeBase: UploaderParts["takeBase"] = (wait, onTaken, onDocument) =>
      this.take(wait, onTaken, true, onDocument);
    this.continuous = settings && new ContinuousBackup({ ...parts, settings, distributed, takeBase });
  }

  async *take(
    wait: Wait,
    onTaken?: (taken: Taken) => void,
    whileStopping = false,
    onDocument?: BackupParts["onDocument"],
  ): AsyncIterable<Uint8Array> {
    const { host, knownRecord, demandOpen, catchUp, allDocuments } = this.#parts;
    const deadline = deadlineOf(host.clock, wait, defaultWaitMs);
    demandOpen(whileStopping);
    const source = {
      clock: host.clock,
      distributed: this.#distributed,
      demandOpen: () => demandOpen(whileStopping),
      catchUp: () => catchUp(deadline, whileStopping),
      sharding: () => knownRecord().sharding,
      tokens: () => knownRecord().tokens,
      documents: () => allDocuments(deadline, whileStopping),
    };
    yield* takeBackup({ ...this.#parts, ...source, onDocument }, deadline, wait.signal, onTaken);
  }

  [Symbol.dispose](): void {
    this.continuous?.[Symbol.dispose]();
    this.#server[Symbol.dispose]();
  }
}
