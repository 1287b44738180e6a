import type { DocumentServer } from "@coterie/crdt-sync";
import type { Membership } from "@coterie/gossip";
import type { Host } from "@coterie/node-kit";
import type { Wait } from "@coterie/ports";
import type { ClusterRecord, RecordLog } from "../../core/record.ts";
import type { VersionKeeper } from "../../node/versions/version-keeper.ts";
import type { CutParts } from "../cuts/consistent-cut.ts";
import type { DistributedCut } from "../cuts/distributed-cut.ts";
import type { BackupParts, Taken } from "../cuts/take-backup.ts";
import type { BranchClock } from "../format/times.ts";
import type { BackupSettings } from "../settings.ts";

export interface UploaderParts extends Pick<CutParts, "rpc" | "groups"> {
  readonly host: Host;
  readonly membership: Membership;
  readonly distributed: DistributedCut;
  readonly cluster: string;
  readonly settings: BackupSettings;
  /** Whether `restore` is `auto`, with which a new cluster only serves as the writer of its backup. */
  readonly isAuto: boolean;
  readonly record: RecordLog;
  readonly versions: VersionKeeper;
  /** The record as this node has last read it. */
  readonly knownRecord: () => ClusterRecord;
  /** Undefined unless the service is open. */
  readonly documents: () => DocumentServer | undefined;
  readonly takeBase: (
    wait: Wait,
    onTaken?: (taken: Taken) => void,
    onDocument?: BackupParts["onDocument"],
  ) => AsyncIterable<Uint8Array>;
  readonly tell: (text: string, isProblem?: boolean) => void;
}

/** What outlives the leadership of this process. */
export interface Writer {
  readonly id: string;
  readonly newId: () => string;
  readonly clock: BranchClock;
  /** Whether the node has finished its start. */
  isServing: boolean;
  /** Whether a leader has got past its start. A follower also finishes its own while one leader after the other stops. */
  hasClusterServed: boolean;
  /** When the last successful round of any leader began. Missing until this process knows of one. */
  uploadedAt?: number;
  uploadedBytes: number;
  gaps: number;
}
