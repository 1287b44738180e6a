// For servers on real sockets: shows that clients leave nothing behind, however they leave. The server and its clients run in
// the test's process, so the test must be serial.
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import type { Socket } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { type Counts, countLiveObjects } from "./live-objects.ts";
import { eventually } from "./until.ts";

export interface Visit {
  /** No other visit has this name. Use it for ids, keys and paths. */
  readonly name: string;
  /** Calls `dispose` after the connections are closed, for example to keep the client from reconnecting. */
  defer(dispose: () => unknown): void;
}

export interface Visitor {
  /** Says goodbye as the protocol prescribes. */
  leave(): unknown;
  /** Makes the server send more than 64 KiB, which the client will not read. It must not wait for a response. */
  flood?(): unknown;
}

export type Client = (visit: Visit) => Promise<Visitor>;

export interface LeakTest {
  /** One function for each kind of client. It opens connections, and uses everything for which the server keeps state. */
  readonly clients: readonly Client[];
  /** Removes what these visits have stored on purpose, through a connection that was open before. */
  clean?(names: readonly string[]): unknown;
  /** Kinds of objects that may grow, each with the most that the process may gain. Say what limits them. */
  readonly bounds?: readonly (readonly [kinds: RegExp, gainMax: number])[];
  /** Whether the state that outlasts a connection for a while, such as a session, has expired. */
  isSettled?(): boolean;
}

/** Half of the `abrupt` clients reset their connections. `stalled` stops reading before it resets the connection. `midway` disconnects in the middle of its visit. */
const endings = ["polite", "abrupt", "stalled", "midway"] as const;
type Ending = (typeof endings)[number];

/** How many clients visit at the same time, and leave in the same way. */
const crowd = 10;
/** Fewer new objects of one kind are noise. */
const growthMin = 5;
/** A flood has arrived when this many bytes wait for a client. */
const floodBytes = 1_000;
const idleTurnsMax = 25;
/** A cache stops growing. A leak grows in each series of visits. */
const seriesMax = 4;

/** What a replicated log keeps with its default options. Leaked bytes also show in the object that holds them. */
const keptByLogs: NonNullable<LeakTest["bounds"]> = [
  // Entries, with their bytes and offsets: `snapshotEntries` plus `trailingEntries`.
  [/\{index,term,kind,|^(Uint8Array|Buffer|ArrayBuffer|Array item: number)$/, 110_000],
  // One journal position for each 64 KiB, which allows for 128 MiB of entries.
  [/\{index,position\}/, 2_048],
  // The heartbeat rounds of a read lease: `roundsMax`.
  [/\{round,at\}/, 2_048],
];

/** Runs series of visits. Returns the kinds of objects that keep growing, with their growth in the last series. */
export async function findLeaks(test: LeakTest): Promise<Record<string, number>> {
  const visits = new Visits(test);
  const series = async (): Promise<Counts> => {
    for (const client of test.clients) for (const ending of endings) await visits.run(client, ending);
    await until(() => test.isSettled?.() ?? true, "the server has settled");
    await sleep(200);
    // `fetch` and `WebSocket` record their timings.
    performance.clearResourceTimings();
    return countLiveObjects();
  };
  let before = await series();
  const first = before;
  const isWithinBound = (kind: string, count = 0): boolean =>
    [...keptByLogs, ...(test.bounds ?? [])].some(
      ([kinds, gainMax]) => kinds.test(kind) && count - (first.get(kind) ?? 0) <= gainMax,
    );
  let growing: [kind: string, growth: number][] | undefined;
  for (let i = 0; i < seriesMax && growing?.length !== 0; i++) {
    const after = await series();
    const suspects = growing?.map(([kind]) => kind) ?? [...after.keys()];
    growing = suspects
      .map((kind): [string, number] => [kind, (after.get(kind) ?? 0) - (before.get(kind) ?? 0)])
      .filter(([kind, growth]) => growth >= growthMin && !isWithinBound(kind, after.get(kind)));
    before = after;
  }
  return Object.fromEntries(growing ?? []);
}

class Visits {
  readonly #test: LeakTest;
  #count = 0;
  /** The most bytes that a client has sent through one connection during a complete visit. */
  #bytesMax = 0;

  constructor(test: LeakTest) {
    this.#test = test;
  }

  async run(client: Client, ending: Ending): Promise<void> {
    const names = Array.from({ length: crowd }, () => `v${++this.#count}`);
    const deferred: (() => unknown)[] = [];
    const defer = (dispose: () => unknown): void => void deferred.push(dispose);
    {
      using sockets = new NewSockets();
      const visiting = names.map((name) => client({ name, defer }));
      if (ending === "midway") await this.#interrupt(sockets, visiting);
      else await this.#end(ending, sockets, await Promise.all(visiting));
      if (sockets.accepted.length === 0) throw new Error("The visits have opened no connection.");
      for (const dispose of deferred) await dispose();
      await until(
        () => sockets.accepted.every(({ closed }) => closed),
        `the server closes ${ending} connections`,
      );
    }
    await this.#test.clean?.(names);
  }

  async #end(ending: Ending, { opened, accepted }: NewSockets, visitors: readonly Visitor[]): Promise<void> {
    this.#bytesMax = Math.max(...opened.map(({ bytesWritten = 0 }) => bytesWritten));
    if (ending === "polite") await Promise.all(visitors.map((visitor) => visitor.leave()));
    const resumes = ending === "stalled" ? accepted.map(holdWrites) : [];
    if (ending === "stalled" && visitors.some(({ flood }) => flood)) {
      await Promise.all(visitors.map((visitor) => visitor.flood?.()));
      const isFull = ({ writableLength, closed }: Socket): boolean => writableLength >= floodBytes || closed;
      await until(() => accepted.filter(isFull).length >= crowd, "the floods fill the server's sockets");
    }
    for (const [i, socket] of opened.entries())
      cut(socket, ending === "stalled" || (ending === "abrupt" && i % 2 === 0));
    for (const resume of resumes) resume();
  }

  /** Closes each connection after another part of its requests. */
  async #interrupt({ opened, accepted }: NewSockets, visiting: readonly Promise<Visitor>[]): Promise<void> {
    void Promise.allSettled(visiting);
    // Clients may wait for each other, or reconnect. So all connections are cut when the clients have stopped sending.
    for (let idle = 0, sent = 0; idle < idleTurnsMax || accepted.length === 0; idle++) {
      await sleep(2);
      for (const [i, socket] of opened.entries())
        if (socket.bytesWritten >= (((i % crowd) + 0.5) / crowd) * this.#bytesMax) cut(socket, i % 2 === 0);
      const now = opened.reduce((sum, { bytesWritten = 0 }) => sum + bytesWritten, 0);
      if (now > sent) [idle, sent] = [0, now];
    }
    for (const socket of opened) cut(socket, false);
  }
}

/** Both ends of the connections that this process opens from now on. */
class NewSockets implements Disposable {
  readonly opened: Socket[] = [];
  readonly accepted: Socket[] = [];
  readonly #onOpened = (message: unknown): void =>
    void this.opened.push((message as { socket: Socket }).socket);
  readonly #onAccepted = (message: unknown): void =>
    void this.accepted.push((message as { socket: Socket }).socket);

  constructor() {
    subscribe("net.client.socket", this.#onOpened);
    subscribe("net.server.socket", this.#onAccepted);
  }

  [Symbol.dispose](): void {
    unsubscribe("net.client.socket", this.#onOpened);
    unsubscribe("net.server.socket", this.#onAccepted);
  }
}

/** Ends a client's connection. The error tells the client's library, which then stops its timers. */
function cut(socket: Socket, isReset: boolean): void {
  if (socket.destroyed) return;
  // Node cannot reset a socket that is still connecting, or that has begun to close.
  if (isReset && !socket.connecting && !socket.writableEnded) socket.resetAndDestroy();
  else socket.destroy();
  socket.on("error", () => {}).emit("error", new Error("The test has cut the connection."));
}

/** Lets a socket behave as if the kernel's buffers were full, which would take megabytes. Returns a function that ends this. */
function holdWrites(socket: Socket): () => void {
  const { _write, _writev } = socket;
  const held: (() => void)[] = [];
  socket._write = (...values) => void held.push(() => _write.apply(socket, values));
  socket._writev = (...values) => void held.push(() => _writev!.apply(socket, values));
  return () => {
    Object.assign(socket, { _write, _writev });
    for (const write of held) write();
  };
}

async function until(holds: () => boolean, what: string): Promise<void> {
  if (!(await eventually(holds))) throw new Error(`The test has waited in vain until ${what}.`);
}
