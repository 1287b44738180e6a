import type { NodeId } from "@coterie/ports";
import type { GroupHistory } from "../host/group-register.ts";
import { deleteOldest } from "../values/oldest.ts";

/** A group that another folder has, and that lists the receiver among its founders or its past or present members. */
export interface Bequest {
  readonly name: string;
  readonly ids: readonly NodeId[];
  readonly history: GroupHistory;
}

/** Without its last field, a change deletes the record. */
export type HistoryChange =
  | { readonly type: "history"; readonly name: string; readonly history?: GroupHistory | undefined }
  | { readonly type: "ended"; readonly name: string; readonly history?: GroupHistory | undefined }
  | { readonly type: "inherited"; readonly name: string; readonly bequest?: Bequest | undefined };

/** A destroyed history matters until its other members have destroyed it too, so the oldest can go. */
const endedMax = 16_384;

/** What the register knows about the histories of groups, which may be closed or not even here. */
export class StoredHistories {
  /** The groups on this folder. */
  readonly own: Map<string, GroupHistory> = new Map();
  /** The histories that this folder has destroyed. */
  readonly ended: Map<string, GroupHistory> = new Map();
  /** The groups with which this folder has not caught up. */
  readonly inherited: Map<string, Bequest> = new Map();

  apply(change: HistoryChange): void {
    if (change.type === "inherited") put(this.inherited, change.name, change.bequest);
    else put(change.type === "history" ? this.own : this.ended, change.name, change.history);
    if (this.ended.size > endedMax) deleteOldest(this.ended);
  }

  get size(): number {
    return this.own.size + this.ended.size + this.inherited.size;
  }

  *changes(): Iterable<HistoryChange> {
    for (const [name, history] of this.own) yield { type: "history", name, history };
    for (const [name, history] of this.ended) yield { type: "ended", name, history };
    for (const [name, bequest] of this.inherited) yield { type: "inherited", name, bequest };
  }
}

function put<Value>(map: Map<string, Value>, name: string, value: Value | undefined): void {
  if (value === undefined) map.delete(name);
  else map.set(name, value);
}
