import type { Channel, Codec, Disk, NodeId } from "@coterie/ports";
import { withoutContext } from "#context";
import { type Driver, drive } from "../driver.ts";
import { errorText, StoppedError } from "../errors.ts";
import type { EnteringGroup, GroupRegister, Registration } from "../host/group-register.ts";
import type { Host } from "../host/host.ts";
import { jsonCodec } from "../wire/json.ts";
import { type Call, RegisterCore } from "./core.ts";
import { groupsOnDisk } from "./groups-on-disk.ts";
import { isWellFormed, type RegisterMessage } from "./messages.ts";
import { type Change, Stored } from "./stored.ts";

/** The messages that may wait while the register is read. Their senders repeat any further ones. */
const earlyMax = 256;

interface ChangeJournal extends AsyncDisposable {
  append(changes: readonly Change[], state: Stored): Promise<void>;
}

export interface RegisterParts<Room> {
  /** The hosts that a founding asks, as they are now. The list may contain this host. */
  readonly peers: () => readonly NodeId[];
  /** `openCompactingJournal` of `@coterie/storage`, on which this package does not depend. */
  readonly openJournal: (
    disk: Disk,
    options: ReturnType<typeof journalOptions> & { readonly room: Room | undefined },
  ) => Promise<{ readonly journal: ChangeJournal; readonly found: readonly Change[] }>;
  /** `diskRoomOf` of `@coterie/storage`. */
  readonly roomOf: (host: Host) => Room | undefined;
  /** Default: 250,000. */
  readonly destroyedMax?: number;
}

function journalOptions(host: Host): {
  readonly folder: string;
  readonly codec: Codec<Change>;
  readonly recordBytesMax: number;
  readonly segmentBytes: number;
  readonly healing: { readonly health: Host["health"]; readonly atOpen: "discard" };
  readonly onFailure: (error: Error) => void;
} {
  return {
    folder: "register",
    codec: jsonCodec(),
    recordBytesMax: 96 * 1024,
    segmentBytes: 256 * 1024,
    // An empty register draws a new mark, and finds the groups on the disk.
    healing: { health: host.health, atOpen: "discard" },
    onFailure: (error) => host.fail(error),
  };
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

  async enter(name: string, group: EnteringGroup): Promise<Registration> {
    const { core, driver } = await this.#start();
    const entry = core.enter(name, group);
    let isOpen = true;
    const change = (act: () => void): void => {
      if (isOpen) act();
      driver.touch();
    };
    await this.#durable(core, driver);
    return {
      mark: entry.mark,
      recorded: entry.recorded,
      isReplaced: (mark) => core.isReplaced(mark),
      get awaited() {
        return core.awaited(entry);
      },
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

  async offer(name: string, voters: readonly NodeId[]): Promise<Pick<Registration, "mark" | "recorded">> {
    const { core, driver } = await this.#start();
    const offer = core.offer(name, voters);
    await this.#durable(core, driver);
    return offer;
  }

  async list(folder: string, groups: readonly string[]): Promise<void> {
    const { core, driver } = await this.#start();
    core.list(folder, groups);
    await this.#durable(core, driver);
  }

  async release(name: string): Promise<void> {
    const { core, driver } = await this.#start();
    core.release(name);
    await this.#durable(core, driver);
  }

  #durable(core: RegisterCore, driver: Driver): Promise<void> {
    return new Promise((resolve, reject) => {
      driver.demandRunning();
      this.#rejects.add(reject);
      core.whenDurable(() => {
        this.#rejects.delete(reject);
        resolve();
      });
      driver.touch();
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
    const { journal, found } = await openJournal(disk, { ...journalOptions(host), room: roomOf(host) });
    const stored = new Stored();
    for (const change of found) stored.apply(change);
    const core = new RegisterCore({
      id,
      epoch,
      stored,
      peers,
      destroyedMax,
      random: host.random.fork("register"),
    });
    try {
      if (stored.mark === 0 || stored.restoredAt !== restoredAt)
        core.begin(await groupsOnDisk(disk, stored), restoredAt);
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
        advance: () => core.advance(),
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

/** A journal that has failed rejects again when it is closed. */
function close(journal: ChangeJournal): Promise<void> {
  return Promise.resolve(journal[Symbol.asyncDispose]()).catch(() => {});
}
