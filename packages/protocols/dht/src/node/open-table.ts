import { createHybridClock, hybridStamp } from "@coterie/clocks";
import { guarded, type Host, journalExtent, LateAnswers, nextOpening, processIdOf } from "@coterie/node-kit";
import { FastWriter } from "@coterie/node-kit/wire";
import { type Chosen, OptionError, syncResult } from "@coterie/options";
import type { Channel, Codec, NodeId } from "@coterie/ports";
import { type CompactingJournal, diskRoomOf, openCompactingJournal } from "@coterie/storage";
import type { Merge } from "../core/storage/entry.ts";
import { mergeUndeleted } from "../core/storage/merged-values.ts";
import type { Replica } from "../core/storage/replica.ts";
import { contextBytesMax, mergeSiblings } from "../core/storage/siblings.ts";
import type { TableCoreOptions } from "../core/table-core.ts";
import { DhtRecord } from "../gen/dht.ts";
import { type DhtOptions, laterWins } from "../options.ts";
import { type WireLimits, withMergeFlag } from "./codecs.ts";
import { type TableMessage, withLocalExpiries } from "./local-expiries.ts";
import { SettingWarnings } from "./setting-warnings.ts";
import { checkSiblings, checkStored, suffixOf } from "./stored-settings.ts";

/** The settings that all tables share. */
export type TableSettings<Value> = Pick<
  Chosen<DhtOptions<Value>>,
  "name" | "codec" | "copies" | "timeoutMs" | "keyLengthMax" | "valueBytesMax" | "merge" | "siblings"
>;

/** Maximum size of a stored value. The context of siblings does not count against the caller's limit. */
export function storedBytesMax<Value>({ siblings, valueBytesMax }: TableSettings<Value>): number {
  return siblings ? valueBytesMax + contextBytesMax : valueBytesMax;
}

/** Upper bound of a stored record's size without its key and value. */
const recordOverheadBytes = 1_024;
/** The longest record that the usual segments hold. A compaction rewrites values that were stored under a higher limit. */
const recordBytesMin = 2 ** 23 - 2 ** 12;
/** Maximum total size of the entries in one message. A single larger entry is still sent. */
const batchBytesMax = 2 ** 18;

/** `merge` is required, even if it is undefined, because it must override the caller's function of the same name. */
type ForCore = Omit<
  TableCoreOptions,
  "copies" | "bytesMax" | "keepDeletedMs" | "repairIntervalMs" | "siblings" | "merge"
> & {
  readonly merge: Merge | undefined;
};

/** The channel and journal folder of a table. */
interface Place<Message> {
  readonly channel: string;
  readonly codec: (limits: WireLimits) => Codec<Message>;
  readonly folder: string;
  /** Whether other nodes may hold copies of this node's values. If not, a damaged journal is refused. */
  readonly hasCopies: boolean;
}

/** Opens the channel and journal of a table, and collects the options of its core. */
export async function openTable<Value, Message extends TableMessage>(
  host: Host,
  settings: TableSettings<Value>,
  place: Place<Message>,
): Promise<{
  readonly channel: Channel<Message>;
  readonly journal: CompactingJournal<DhtRecord>;
  readonly forCore: ForCore;
  readonly warnings: SettingWarnings;
  /** Closes the channel and the journal, and throws, if the loaded replica cannot run with these settings. */
  readonly check: (replica: Replica) => Promise<void>;
}> {
  const limits = { keyLengthMax: settings.keyLengthMax, valueBytesMax: storedBytesMax(settings) };
  const warnings = new SettingWarnings(host, settings.name, limits);
  const kind = suffixOf(settings.siblings);
  const merges = settings.merge !== laterWins;
  const wall = (): number => host.clock.wall();
  const codec = withLocalExpiries(
    withMergeFlag(
      place.codec({
        ...limits,
        siblings: settings.siblings,
        exceeded: (entry) => warnings.checkEntry(entry),
      }),
      merges,
      () => warnings.mergeDiffers(),
    ),
    wall,
  );
  // Open the channel first: it rejects a second table with this name, which would write to the same journal.
  const channel = host.transport.open(`${place.channel}${kind}`, codec, {
    lane: "bulk",
    droppable: true,
  });
  const room = diskRoomOf(host);
  const open = (): ReturnType<typeof openCompactingJournal<DhtRecord>> =>
    openCompactingJournal(host.disk, {
      folder: `dht/${place.folder}${kind}`,
      identity: `dht/${place.folder}${kind}`,
      codec: DhtRecord,
      recordBytesMax: Math.max(
        recordBytesMin,
        3 * limits.keyLengthMax + limits.valueBytesMax + recordOverheadBytes,
      ),
      onFailure: (error) => host.fail(error),
      writer: new FastWriter(),
      extent: journalExtent(host),
      room,
      // The intact records are of no use, because they would claim ranges of which values are missing.
      healing: { health: host.health, atOpen: place.hasCopies ? "discard" : "refuse" },
    });
  const { journal, found } = await checkSiblings(host, settings, `dht/${place.folder}`)
    .then(open)
    .catch((error: unknown) => {
      channel[Symbol.dispose]();
      throw error;
    });
  const opening = nextOpening(host, channel.name);
  const forCore = {
    self: host.id,
    // An expiry time is only found after "#" and digits, so a later opening adds its number in that form.
    writer: `${host.id}#${host.epoch}${opening.number > 0 ? `#${opening.number}` : ""}`,
    batchBytesMax,
    lateAnswers: new LateAnswers(host.transport, channel),
    linkRate: (node: NodeId) => host.transport.link?.(node)?.bytesPerSecond,
    after: host.epoch * 2 ** 31 + processIdOf(opening),
    wall,
    isDiskFull: () => room?.isFull === true,
    clock: createHybridClock(host.clock, { last: latestOf(found), driftMaxMs: Number.POSITIVE_INFINITY }),
    found,
    merge: mergeOf(settings, limits.valueBytesMax),
    mergeAnySize: mergeOf(settings, Number.POSITIVE_INFINITY),
  };
  const check = async (replica: Replica): Promise<void> => {
    try {
      checkStored(replica, { ...settings, ...limits, merges });
    } catch (error) {
      await Promise.resolve(journal[Symbol.asyncDispose]()).finally(() => channel[Symbol.dispose]());
      throw error;
    }
  };
  return { channel, journal, forCore, warnings, check };
}

/** Merges encoded values. Fails if the function throws or the result is too long. */
function mergeOf<Value>(
  { codec, merge, siblings }: TableSettings<Value>,
  bytesMax: number,
): Merge | undefined {
  if (merge === laterWins && !siblings) return undefined;
  // Copied, because decoded bytes can be views of a stored value, and `merge` may change its arguments.
  const decode = (bytes: Uint8Array): Value =>
    syncResult("codec.decode", codec.decode(Uint8Array.prototype.slice.call(bytes)));
  const mergeBytes = (later: Uint8Array, earlier: Uint8Array): Uint8Array | undefined => {
    let merged: Uint8Array | undefined;
    guarded("The function given as merge", () => {
      const [one, other] = [decode(later), decode(earlier)];
      const value = syncResult("merge", merge(one, other));
      if (value === undefined && one !== undefined && other !== undefined)
        throw new OptionError("merge must return the merged value, not undefined.");
      merged = codec.encode(value).finish();
    });
    return merged;
  };
  const mergeEntries = siblings ? mergeSiblings : mergeUndeleted(mergeBytes);
  return (later, earlier) => {
    const merged = mergeEntries(later, earlier);
    return merged && merged.value.length <= bytesMax ? merged : undefined;
  };
}

/** The latest timestamp on disk. This node's clock continues from there. */
function latestOf(found: readonly DhtRecord[]): ReturnType<typeof hybridStamp> {
  let latest = hybridStamp(0);
  for (const { kind } of found) {
    if (kind?.$case !== "entry") continue;
    const { wallMs, logical } = kind.value.stamp!;
    const stamp = hybridStamp(wallMs, logical);
    if (stamp.compare(latest) === "after") latest = stamp;
  }
  return latest;
}
