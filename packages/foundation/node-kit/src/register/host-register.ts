import type { Channel, Codec, Disk, NodeId } from "@coterie/ports";
import { withoutContext } from "#context";
import { type Driver, drive } from "../driver.ts";
import { errorText, StoppedError } from "../errors.ts";
import type { EnteringGroup, GroupRegister, Registration } from "../host/group-register.ts";
import type { Host } from "../host/host.ts";
import { journalExtent } from "../monitoring/health.ts";
import { jsonCodec } from "../wire/json.ts";
import { type Call, type Entry, RegisterCore } from "./core.ts";
import { groupsOnDisk } from "./groups-on-disk.ts";
import { isWellFormed, type RegisterMessage } from "./messages.ts";
import { type Change, folderOf, Stored } from "./stored.ts";

/** The messages that may wait while the register is read. Their senders repeat any further ones. */
const earlyMax = 256;

interface ChangeJournal extends AsyncDisposable {
  append(changes: readonly Change[], state: Stored): Promise<void>;
}

interface JournalOptions<Room> {
  readonly folder: string;
  readonly codec: Codec<Change>;
  readonly recordBytesMax: number;
  readonly segmentBytes: number;
  readonly extent: ReturnType<typeof journalExtent>;
  readonly healing: { readonly health: Host["health"]; readonly atOpen: "discard" };
  readonly onFailure: (error: Error) => void;
  readonly room: Room | undefined;
}

export interface RegisterParts<Room> {
  /** The hosts that a founding asks, as they are now. The list may contain this host. */
  readonly peers: () => readonly NodeId[];
  /** `openCompactingJournal` of `@coterie/storage`, on which this package does not depend. */
  readonly openJournal: (
    disk: Disk,
    options: JournalOptions<Room>,
  ) => Promise<{ readonly journal: ChangeJournal; readonly found: readonly Change[] }>;
  /** `diskRoomOf` of `@coterie/storage`. */
  readonly roomOf: (host: Host) => Room | undefined;
  /** Default: 250,000. */
  readonly destroyedMax?: number;
}

interface Running {
  readonly core: RegisterCore;
  readonly driver: Driver;
  readonly journal: ChangeJournal;
}

/** The register of a real or simulated host. It touches neither disk nor clock until it is called or asked. */
export class HostRegister<Room = unknown> implements GroupRegister, AsyncDisposable {
  readonly #host: Host;
  readonly #parts: RegisterParts<Room>;
  readonly #channel: Channel<RegisterMessage>;
  readonly #early: (readonly [NodeId, RegisterMessage])[] = [];
  /** Rejects the calls that wait for the disk. */
  readonly #rejects: Set<(error: unknown) => void> = new Set();
  #running: Promise<Running> | undefined;
  #core: RegisterCore | undefined;
  #isClosed = false;

  constructor(host: Host, parts: RegisterParts<Room>) {
    this.#host = host;
    this.#parts = parts;
    this.#channel = host.transport.open("host/register", jsonCodec());
    this.#channel.receive((from, message) => {
      if (this.#early.length < earlyMax) this.#early.push([from, message]);
      if (this.#running) return;
      this.#start().catch((error: unknown) => {
        if (!this.#isClosed)
          host.warn(
            `Node ${host.id} cannot answer hosts that begin a group. Check its disk: ${errorText(error)}`,
          );
      });
    });
  }

  enter(name: string, group: EnteringGroup): Promise<Registration> {
    return this.#call((running) => registrationOf(running, running.core.enter(name, group)));
  }

  offer(name: string, voters: readonly NodeId[]): Promise<Pick<Registration, "mark" | "recorded">> {
    return this.#call(({ core }) => core.offer(name, voters));
  }

  list(folder: string, groups: readonly string[]): Promise<void> {
    return this.#call(({ core }) => core.list(folder, groups));
  }

  release(name: string): Promise<void> {
    return this.#call(({ core }) => core.release(name));
  }

  forgetHistory(name: string): Promise<void> {
    return this.#call(({ core }) => core.forgetHistory(name));
  }

  missing(folder: string): readonly string[] | undefined {
    const names = (this.#core?.missing() ?? []).filter((name) => folderOf(name) === folder);
    if (names.length === 0 && !this.#core?.hasHeardAll()) return undefined;
    return names.map((name) => name.slice(folder.length + 1));
  }

  /** Resolves with the result of `act` once all changes so far are durable. */
  async #call<Result>(act: (running: Running) => Result): Promise<Result> {
    const running = await this.#start();
    const result = act(running);
    return new Promise((resolve, reject) => {
      running.driver.demandRunning();
      this.#rejects.add(reject);
      running.core.whenDurable(() => {
        this.#rejects.delete(reject);
        resolve(result);
      });
      running.driver.touch();
    });
  }

  #start(): Promise<Running> {
    if (this.#isClosed) return Promise.reject(new StoppedError(undefined));
    this.#running ??= withoutContext(() => this.#open()).catch((error: unknown) => {
      this.#running = undefined;
      throw error;
    });
    return this.#running;
  }

  async #open(): Promise<Running> {
    const host = this.#host;
    const { id, epoch, restoredAt = 0, clock, disk } = host;
    const { peers, openJournal, roomOf, destroyedMax = 250_000 } = this.#parts;
    const { journal, found } = await openJournal(disk, {
      folder: "register",
      codec: jsonCodec(),
      recordBytesMax: 96 * 1024,
      segmentBytes: 256 * 1024,
      extent: journalExtent(host),
      // An empty register draws a new mark, and finds the groups on the disk.
      healing: { health: host.health, atOpen: "discard" },
      onFailure: (error) => host.fail(error),
      room: roomOf(host),
    });
    const stored = new Stored();
    for (const change of found) stored.apply(change);
    const core = new RegisterCore({
      id,
      epoch,
      stored,
      peers,
      destroyedMax,
      onMissing: (names) => host.warn(missingWarning(id, names)),
      warn: (text) => host.warn(text),
      random: host.random.fork("register"),
    });
    try {
      if (stored.mark === 0 || stored.restoredAt !== restoredAt)
        core.begin(await groupsOnDisk(disk, stored), restoredAt, host.isAdopted);
    } catch (error) {
      await close(journal);
      throw error;
    }
    const receive = (from: NodeId, message: RegisterMessage): void => {
      if (isWellFormed(message)) core.receive(from, message);
    };
    for (const [from, message] of this.#early.splice(0)) receive(from, message);
    const driver = drive<RegisterMessage, Change, Call>(host, {
      name: "register",
      channel: this.#channel,
      core: {
        get deadline() {
          return core.deadline;
        },
        advance: (now) => core.advance(now),
        receive,
        drain: () => core.drain(clock.now()),
      },
      persist: (changes) => journal.append(changes, stored),
      perform: ({ act }) => act(),
      stopped: (error) => {
        for (const reject of this.#rejects) reject(host.failed.reason ?? error);
        this.#rejects.clear();
      },
    });
    this.#core = core;
    return { core, driver, journal };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true;
    this.#channel[Symbol.dispose]();
    const running = await this.#running?.catch(() => undefined);
    this.#running = undefined;
    running?.driver[Symbol.dispose]();
    if (running) await close(running.journal);
  }
}

function registrationOf({ core, driver }: Running, entry: Entry): Registration {
  let isOpen = true;
  const change = (act: () => void): void => {
    if (isOpen) act();
    driver.touch();
  };
  return {
    mark: entry.mark,
    recorded: entry.recorded,
    isReplaced: (mark) => core.isReplaced(mark),
    get awaited() {
      return core.awaited(entry);
    },
    destroyed: core.destroyed(entry.name),
    get inherited() {
      return core.inherited(entry.name);
    },
    noteHistory: (history, stage) => change(() => core.noteHistory(entry, history, stage)),
    noteMembers: (ids) => change(() => core.noteMembers(entry, ids)),
    askPeers: (voters, done) => change(() => core.askPeers(entry, voters, done)),
    stopAsking: () => change(() => core.stopAsking(entry)),
    keepRecord: (voters, { asksPeers }) => change(() => core.keepRecord(entry, voters, asksPeers)),
    [Symbol.dispose]() {
      change(() => core.leave(entry));
      isOpen = false;
    },
  };
}

function missingWarning(id: NodeId, names: readonly string[]): string {
  const shown = names.slice(0, 3).join(", ") + (names.length > 3 ? `, and ${names.length - 3} more` : "");
  return `Node ${id} is a member of closed groups whose data or vote its folder lacks: ${shown}. Open them on all their members before you replace or move another folder, or they may be lost. Destroy those that you no longer need. groups.missing lists the groups of a shared journal.`;
}

/** A journal that has failed rejects again when it is closed. */
function close(journal: ChangeJournal): Promise<void> {
  return Promise.resolve(journal[Symbol.asyncDispose]()).catch(() => {});
}
