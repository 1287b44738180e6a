import { errorText } from "@coterie/node-kit";
import { refuseUnknown } from "@coterie/options";
import type { Disk, NodeId } from "@coterie/ports";
import { decodeCommand, values } from "@coterie/state-machine";
import {
  commandsIn,
  isServiceCommand,
  type ServiceCommand,
  serviceCommands,
} from "@coterie/state-machine/internal";
import { fileDisk, peekJournal, peekSnapshot } from "@coterie/storage";
import { isFileNotFound } from "@coterie/storage/errors";
import { logStart, type Position } from "../core/log.ts";
import { type RecoveredLog, Recovery } from "../core/recovery.ts";
import {
  Configuration,
  type Entry,
  EntryKind,
  JournalRecord,
  type Member,
  SharedRecord,
  SnapshotMeta,
} from "../gen/log.ts";
import { Checks } from "../options.ts";
import { groupsFolder, type Protocol } from "../protocol.ts";
import { Part } from "./shared/part.ts";

/** Options for `readLog`. */
export interface ReadLogOptions<Command> {
  /** The group's name. The group may have its own journal, or share one with other groups. */
  readonly group: string;
  /** Only its codec is used. Default: `values()`. */
  readonly stateMachine?: { readonly commands: Decoder<Command> } | undefined;
}

interface Decoder<Command> {
  decode(bytes: Uint8Array): Command;
}

type Content<Command> =
  /** A command with the `session` and `sequence` of an earlier one is a retry, which is not applied again. */
  | {
      readonly kind: "command";
      readonly command: Command;
      readonly session?: number;
      readonly sequence?: number;
    }
  /** An entry of a service. `check` or the key may have refused its `commands`. A `tick` changes nothing. */
  | {
      readonly kind: "service";
      readonly op: ServiceCommand["op"];
      readonly commands: readonly Command[];
      readonly key?: string;
      readonly transaction?: string;
      readonly session?: number;
      readonly sequence?: number;
    }
  /** A command that the codec has refused. */
  | { readonly kind: "undecodable"; readonly bytes: Uint8Array; readonly error: string }
  /** `outgoing` has the old voters of a joint configuration, and is otherwise empty. */
  | {
      readonly kind: "members";
      readonly voters: readonly NodeId[];
      readonly learners: readonly NodeId[];
      readonly outgoing: readonly NodeId[];
    }
  | { readonly kind: "open-session" | "close-session"; readonly session: number }
  /**
   * `noop`: a new leader's first entry. `withheld`: a command on a witness. `compacted`: stands for all entries up to `index`,
   * which a snapshot has replaced.
   */
  | { readonly kind: "noop" | "withheld" | "compacted" };

/** An entry of a log, as `readLog` yields it. */
export type LogRecord<Command> = {
  readonly index: number;
  readonly term: number;
  /** Log time in milliseconds, which is no date. */
  readonly time: number;
  /** True after the latest snapshot, because a member does not store its commit index. */
  readonly mayBeUncommitted: boolean;
} & Content<Command>;

/** A running node may remove or fill a file while it is read. */
const attemptsMax = 10;

/** The implementation of each protocol's `readLog`. */
export async function* readStoredLog<Command>(
  protocol: Protocol,
  source: Disk | string,
  options: ReadLogOptions<Command>,
): AsyncIterable<LogRecord<Command>> {
  const { OptionError } = protocol.errors;
  if (typeof source !== "string" && typeof source?.list !== "function")
    throw new OptionError("readLog takes a node's disk, or the path of its data folder.");
  const { group, stateMachine = { commands: values<Command>() } } = options ?? {};
  if (typeof stateMachine?.commands?.decode !== "function")
    throw new OptionError("The stateMachine of readLog needs a codec in commands.");
  refuseUnknown("readLog", options, ["group", "stateMachine"], OptionError);
  new Checks(protocol.errors).limits({ group } as never);
  const disk = typeof source === "string" ? fileDisk(source) : source;
  const { log, snapshot, entries } = await peekWithRetries(disk, protocol, group);
  const recordOf = ({ index, term, time }: Position, content: Content<Command>): LogRecord<Command> => ({
    index,
    term,
    time,
    ...content,
    mayBeUncommitted: index > snapshot.index,
  });
  if (log.base.index > 0) yield recordOf(log.base, { kind: "compacted" });
  for (let index = log.base.index + 1; index <= log.lastIndex; index++) {
    const entry = entries.get(index)!;
    yield recordOf(entry, contentOf(entry, stateMachine.commands));
  }
}

interface PeekedLog extends RecoveredLog {
  /** The entry that was written last at each index. Only those within `log` are valid. */
  readonly entries: ReadonlyMap<number, Entry>;
}

async function peekWithRetries(disk: Disk, protocol: Protocol, group: string): Promise<PeekedLog> {
  for (let attempt = 0; attempt < attemptsMax; attempt++) {
    const peeked = await peekLog(disk, protocol, group).catch((error: unknown) => {
      if (!isFileNotFound(error)) throw error;
    });
    if (peeked) return peeked;
  }
  throw new protocol.errors.GroupStateError(
    `The files of group ${group} have changed during each of ${attemptsMax} attempts to read them. Try again, or stop the node.`,
  );
}

/** Resolves with undefined if a running node has caused a gap in the records. */
async function peekLog(disk: Disk, protocol: Protocol, group: string): Promise<PeekedLog | undefined> {
  const own = `${protocol.name}/${group}`;
  const isShared = (await disk.list(`${own}/journal`)).length === 0;
  const root = groupsFolder(protocol);
  const snapshots = `${isShared ? `${root}/` : ""}${own}/snapshots`;
  // The snapshot comes first: a later one could be ahead of all entries that were read, and would hide them.
  const latest = await peekSnapshot(disk, snapshots);
  let hasGap = false;
  const onGap = (): void => {
    hasGap = true;
  };
  const records = isShared
    ? await sharedRecords(disk, `${root}/journal`, group, onGap)
    : await ownRecords(disk, own, onGap);
  if (hasGap) return undefined;
  if (records.length === 0)
    throw new protocol.errors.GroupStateError(
      `There is no ${protocol.name} group ${group} in this folder. Check the folder, the name and the protocol.`,
    );
  const recovery = new Recovery(protocol.errors, snapshots);
  const entries = new Map<number, Entry>();
  for (const bytes of records) {
    const { record } = JournalRecord.decode(bytes);
    recovery.add({ record });
    if (record?.$case === "entry") entries.set(record.value.index, record.value);
  }
  const stored = latest ? SnapshotMeta.decode(latest.metadata) : logStart;
  // The node may have taken another snapshot since, and compacted its log.
  const snapshot = recovery.base !== null && recovery.base.index > stored.index ? recovery.base : stored;
  return { ...recovery.finish(snapshot, { voters: [], outgoing: [], learners: [] }, 0), entries };
}

async function ownRecords(disk: Disk, identity: string, onGap: () => void): Promise<Uint8Array[]> {
  const records: Uint8Array[] = [];
  const replay = (bytes: Uint8Array): void => void records.push(new Uint8Array(bytes));
  await peekJournal(disk, { folder: `${identity}/journal`, identity, replay, onGap });
  return records;
}

/** A shared journal also has moved records, and those of destroyed groups. `Part` finds the valid ones. */
async function sharedRecords(
  disk: Disk,
  folder: string,
  group: string,
  onGap: () => void,
): Promise<Uint8Array[]> {
  const part = new Part(group);
  const bySequence = new Map<number, Uint8Array[]>();
  const replay = (bytes: Uint8Array, position: number): void => {
    const shared = SharedRecord.decode(bytes);
    if (shared.group !== group) return;
    part.found(shared, position, bytes.length);
    bySequence.set(
      shared.sequence,
      shared.records.map((record) => new Uint8Array(record)),
    );
  };
  await peekJournal(disk, { folder, identity: folder, replay, onGap });
  part.settle();
  return Array.from({ length: part.next - part.first }, (_, i) => bySequence.get(part.first + i)!).flat();
}

function contentOf<Command>({ index, kind, data }: Entry, commands: Decoder<Command>): Content<Command> {
  if (kind === EntryKind.NOOP) return { kind: "noop" };
  if (kind === EntryKind.WITHHELD) return { kind: "withheld" };
  if (kind === EntryKind.CONFIGURATION) {
    const { voters, learners, outgoing } = Configuration.decode(data);
    const ids = (members: readonly Member[]): NodeId[] => members.map(({ id }) => id);
    return { kind: "members", voters: ids(voters), learners: ids(learners), outgoing: ids(outgoing) };
  }
  let bytes = data;
  try {
    const logged = decodeCommand(data);
    if (logged.kind === "open") return { kind: "open-session", session: logged.session ?? index };
    if (logged.kind === "close") return { kind: "close-session", session: logged.session };
    bytes = logged.command;
    const once = logged.kind === "once" && { session: logged.session, sequence: logged.sequence };
    if (isServiceCommand(bytes)) {
      const entry = serviceCommands.decode(bytes);
      const key = "key" in entry && { key: entry.key[0] };
      const transaction = "id" in entry && { transaction: entry.id };
      return {
        kind: "service",
        op: entry.op,
        commands: commandsIn(entry) as Command[],
        ...key,
        ...transaction,
        ...once,
      };
    }
    return { kind: "command", command: commands.decode(bytes), ...once };
  } catch (error) {
    // Such a command may be the reason for reading the log, so it must not hide the others.
    return { kind: "undecodable", bytes, error: errorText(error) };
  }
}
