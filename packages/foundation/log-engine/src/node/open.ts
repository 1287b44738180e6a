import type { Host } from "@coterie/node-kit";
import type { Channel, Codec } from "@coterie/ports";
import { Replica } from "@coterie/state-machine";
import { atOnce, sessionLimits } from "@coterie/state-machine/internal";
import type { openJournal } from "@coterie/storage";
import type { Bootstrap } from "../gen/log.ts";
import { reserveInstance } from "../instances.ts";
import { type Durable, openDurable } from "../journal/durable.ts";
import { Checks, type Limits, type LogOptions } from "../options.ts";
import { checkedIsMember, ofMembers } from "../outsiders.ts";
import type { Protocol } from "../protocol.ts";
import { nothing } from "../snapshots/witness.ts";
import { warnOfFields } from "../warn.ts";
import type { WatchedMachine } from "./applying/query-watch.ts";
import type { MachineFields } from "./repair/initial-fields.ts";

/** A group's opened folder, independent of its command type. */
export interface OpenedLog {
  /** The host without its epoch, because the host's epoch does not change when a process opens a log again. */
  readonly host: Omit<Host, "epoch">;
  /** Counts how often this node has opened the log. Ids that must not be reused include this number. */
  readonly epoch: number;
  readonly protocol: Protocol;
  readonly options: Pick<
    LogOptions<never, unknown, never, unknown>,
    "group" | "isMember" | "snapshotEntries" | "divergence" | "acceptReplay"
  >;
  readonly limits: Limits;
  readonly replica: Pick<
    Replica<never, unknown, never, unknown>,
    | "snapshot"
    | "isOnDisk"
    | "trySync"
    | "level"
    | "version"
    | "fileFormat"
    | "copyFiles"
    | "digest"
    | "defaultDigest"
  >;
  readonly durable: Durable;
  /**
   * Whether this release has added fields to the stored state, and the log has commands that may use them.
   * @internal
   */
  readonly usesAddedFields?: () => boolean;
  /**
   * How often the state has come from a log or snapshot that lacks its list of fields, or its sessions' limits.
   * @internal
   */
  readonly incompleteStarts?: (() => number) | undefined;
  /**
   * The option `isMember`, with a check of its results.
   * @internal
   */
  readonly isMember?: OpenedLog["options"]["isMember"];
  /** @internal */
  readonly machineFields?: (MachineFields & WatchedMachine<never, unknown>) | undefined;
}

/** A group's opened folder and channel, from which a protocol creates its core. */
export interface Opened<Message, Command, Result, Query, Answer> extends OpenedLog {
  readonly options: LogOptions<Command, Result, Query, Answer>;
  readonly replica: Replica<Command, Result, Query, Answer>;
  readonly channel: Channel<Message>;
  /** Lets another member use the instance of the state machine. */
  readonly release: () => void;
  /** Whether the state machine has a `digest`, or is a `stateMachine()`. */
  readonly hasDigest: boolean;
  /** This member holds no state. */
  readonly isWitness: boolean;
}

export interface OpenParts<Message, Command, Result, Query, Answer> {
  readonly protocol: Protocol;
  readonly options: LogOptions<Command, Result, Query, Answer>;
  readonly messages: Codec<Message>;
  /** @internal Sends large `bytes` fields without a copy. They must never change, and the codec must be a generated one. */
  readonly lend?: boolean;
  /** The record to write when this node opens the group for the first time. */
  readonly bootstrap: Bootstrap;
  /** Opens a share of a shared journal. The journal's owner counts in `host.epoch` how often the log was opened. */
  readonly openJournal?: typeof openJournal | undefined;
}

/**
 * Opens a group's channel and folder and restores the state machine. Then `make` creates the member. Throws the
 * protocol's `OptionError` and `GroupStateError`, and the errors of the disk and the transport.
 */
export async function openLog<Message, Command, Result, Query, Answer, Node>(
  host: Host,
  parts: OpenParts<Message, Command, Result, Query, Answer>,
  make: (opened: Opened<Message, Command, Result, Query, Answer>) => Node | Promise<Node>,
): Promise<Node> {
  const { protocol, options, messages } = parts;
  const checks = new Checks(protocol.errors);
  const limits = checks.limits(options);
  checks.sessions(options.sessions);
  checks.digests({ acceptReplay: host.acceptsReplay, ...options });
  const isMember = options.isMember && checkedIsMember(host, options.isMember, protocol.errors);
  const isWitness = parts.bootstrap.witness === true;
  const bootstrap = {
    ...parts.bootstrap,
    sessionLimits: isWitness ? undefined : sessionLimits(options.sessions),
  };
  if (!isWitness) checks.stateMachine(options.stateMachine);
  const machine = isWitness ? nothing : options.stateMachine;
  const inMemory = machine.isOnDisk
    ? undefined
    : (atOnce("fresh", machine.fresh?.(), protocol.errors.OptionError) ?? machine);
  inMemory?.watchFields?.(warnOfFields(host, options.group));
  // The replica must use this instance, instead of creating another one.
  const source = inMemory ? ({ fresh: () => inMemory } as typeof inMemory) : machine;
  const replica = new Replica<Command, Result, Query, Answer>(source);
  const usesAddedFields = (): boolean =>
    inMemory?.hasAddedFields?.() === true && replica.level >= Math.max(1, replica.readsVersion);
  // Open the channel first, because this fails if the host already has a member of the group.
  const channel = ofMembers(
    host.transport.open(`${protocol.name}/${options.group}`, messages, { lend: parts.lend === true }),
    isMember,
    (node) =>
      host.warn(
        `${node} sends messages as a member of group ${options.group}, and they are ignored, because isMember does not accept it. If it should be a member, accept it there; for coordination, in the option rights.`,
      ),
  );
  let release = (): void => {};
  try {
    const user = `${protocol.name} group ${options.group} on ${host.id}`;
    if (!isWitness)
      release = reserveInstance(
        (inMemory ?? machine) as object,
        user,
        host.failed,
        protocol.errors.OptionError,
      );
    const inbox = machine.isOnDisk ? machine.fileTransfer?.inbox : undefined;
    const durable = await openDurable(host, protocol, bootstrap, limits, replica, parts.openJournal, inbox);
    try {
      const { epoch } = durable.journal;
      const presumed = sessionLimits(durable.journal.oldSessionLimits);
      replica.presumeLimits(presumed);
      // A state on disk does not replay its log, so it cannot tell whether the log has entries without limits.
      const hasNewLimits =
        !inMemory &&
        String(Object.values(presumed)) !== String(Object.values(sessionLimits(options.sessions)));
      return await make({
        host,
        epoch,
        protocol,
        options,
        limits,
        replica,
        durable,
        channel,
        release,
        hasDigest: (inMemory ?? machine).digest !== undefined || replica.defaultDigest !== undefined,
        isWitness,
        usesAddedFields,
        isMember,
        incompleteStarts: () =>
          (inMemory?.restoresWithoutFields?.() ?? 0) +
          (protocol.trustsMembers ? replica.limitPresumptions + Number(hasNewLimits) : 0),
        machineFields: inMemory,
      });
    } catch (error) {
      await replica.close();
      await durable.journal.close();
      throw error;
    }
  } catch (error) {
    channel[Symbol.dispose]();
    release();
    throw error;
  }
}
