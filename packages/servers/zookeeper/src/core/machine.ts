import { equalBytes } from "@coterie/ports";
import {
  type ByteCodec,
  type LogPosition,
  type StateMachine,
  type Urgency,
  values,
} from "@coterie/state-machine";
import { JuteReader, MarshallingError } from "../jute/reader.ts";
import { openToAll } from "./acl.ts";
import { code, KeeperException, op } from "./codes.ts";
import { commands } from "./command-codec.ts";
import type { ClientWrite, Command, Operation, Reply, Result } from "./commands.ts";
import { endReconfiguration } from "./reconfiguration.ts";
import { Sessions } from "./sessions.ts";
import { readSnapshot, type State, writeSnapshot } from "./snapshot.ts";
import { type Change, Tree, type WriteContext } from "./tree.ts";
import { multi, write } from "./writes.ts";
import { firstZxidOf } from "./zxid.ts";

/** Called while an entry is applied, to notify this server's clients of the changes. */
export interface Listener {
  changed(changes: readonly Change[], zxid: number): void;
  /** The session has ended, or has moved to another connection. */
  sessionChanged(session: bigint): void;
  /** A snapshot has replaced the state. The changes of the skipped entries are never reported. */
  stateReplaced?(): void;
}

const emptyRecord = new Uint8Array(0);
const sweepEveryMs = 60_000;
/** This node exists while an import is running. */
const importMarker = "/zookeeper/import";

/** The version that every server has. Commands up to it wait for no server that is down. */
export const versionFloor = 4;

/** The state machine: ZooKeeper's tree and sessions. */
export class ZooKeeperMachine implements StateMachine<Command, Result, null, null> {
  readonly commands: ByteCodec<Command> = cachingLast(commands);
  readonly results: ByteCodec<Result> = values<Result>();
  readonly #listener: Listener;
  readonly #hasTtls: boolean;
  readonly #hasEpochs: boolean;
  readonly version = 4;
  /** Called after each entry, and when a snapshot has replaced the state. */
  onChange: () => void = () => {};
  state: State = { tree: Tree.initial(), sessions: new Sessions(), zxid: 0, sweptAt: 0 };

  constructor(listener: Listener, hasTtls = false, hasEpochs = false) {
    this.#listener = listener;
    this.#hasTtls = hasTtls;
    this.#hasEpochs = hasEpochs;
  }

  /** No write is refused, because a client's later writes would overtake it. Its connection waits instead. */
  urgencyOf({ type }: Command): Urgency {
    return type === "touch" || type === "connect" ? "first" : "in-order";
  }

  versionOf(command: Command): number {
    return command.type === "sweep" && command.now !== undefined ? 4 : 0;
  }

  apply(command: Command, position: LogPosition): Result {
    const result = this.#apply(command, position);
    this.onChange();
    return result;
  }

  #apply(command: Command, { time, term = 0 }: LogPosition): Result {
    if (this.#hasEpochs) this.state.zxid = Math.max(this.state.zxid, firstZxidOf(term));
    for (const session of this.state.sessions.expired(time)) this.#close(session);
    switch (command.type) {
      case "connect":
        return this.#connect(command, time);
      case "write":
        return this.#write(command, time, command.ensemble);
      case "writes":
        return { replies: [], results: command.writings.map((writing) => this.#write(writing, time)) };
      case "import":
        return this.#import(command);
      case "close":
        this.#close(command.session);
        return { replies: [[code.ok, this.state.zxid, emptyRecord]] };
      case "touch":
        for (const session of command.sessions) this.state.sessions.touch(session, time);
        // A stored log without `sweep` entries relies on this sweep.
        if (time - this.state.sweptAt >= sweepEveryMs) this.#sweep(time, time);
        return { replies: [] };
      case "sweep":
        this.#sweep(time, command.now ?? time);
        return { replies: [] };
      case "reconfigured":
        endReconfiguration(this.state.tree, command.isDone, { zxid: ++this.state.zxid, now: command.now });
        this.#tell();
        return { replies: [] };
    }
  }

  /** Adds imported nodes. An interrupted import can be repeated, because nodes that were imported before are replaced. */
  #import({ from, nodes, zxid, isLast }: Extract<Command, { type: "import" }>): Result {
    const { tree } = this.state;
    const isBegun = tree.nodes.has(importMarker);
    if (!isBegun && tree.nodes.size > Tree.initial().nodes.size) return { replies: [], refused: "not-empty" };
    this.state.zxid = Math.max(this.state.zxid + 1, zxid);
    const header = { zxid: this.state.zxid, now: 0 };
    const settings = { data: Buffer.from(from), acl: openToAll, owner: 0n, lives: undefined };
    if (!isBegun) tree.create(importMarker, settings, header);
    for (const [path, node] of nodes) tree.replace(path, node);
    if (isLast) tree.delete(importMarker, header);
    this.#tell();
    return { replies: [] };
  }

  #connect(command: Extract<Command, { type: "connect" }>, time: number): Result {
    const { session: id, password, timeoutMs, connection, isNew } = command;
    const { sessions } = this.state;
    const known = sessions.all.get(id);
    if (isNew ? known !== undefined : !(known && equalBytes(known.password, password)))
      return { replies: [], refused: "session" };
    this.state.zxid++;
    sessions.open(id, { password, timeoutMs, connection }, time);
    this.#listener.sessionChanged(id);
    return { replies: [[code.ok, this.state.zxid, emptyRecord]] };
  }

  /** Ends a session and deletes its ephemeral nodes in one transaction. */
  #close(session: bigint): void {
    const { tree, sessions } = this.state;
    if (!sessions.all.delete(session)) return;
    const zxid = ++this.state.zxid;
    for (const path of [...(tree.ephemerals.get(session) ?? [])]) tree.delete(path, { zxid });
    this.#tell();
    this.#listener.sessionChanged(session);
  }

  #tell(): void {
    const changes = this.state.tree.commit();
    if (changes.length > 0) this.#listener.changed(changes, this.state.zxid);
  }

  #write(clientWrite: ClientWrite, time: number, ensemble?: string): Result {
    const { session, connection, who, now, operations, hasQuotas = false } = clientWrite;
    const known = this.state.sessions.all.get(session);
    if (known === undefined) return { replies: [], refused: "session" };
    if (known.connection !== connection) return { replies: [], refused: "moved" };
    this.state.sessions.touch(session, time);
    const hasTtls = this.#hasTtls;
    const replies = operations.map((operation) =>
      this.#perform(operation, { now, session, who, hasTtls, hasQuotas, ensemble, zxid: ++this.state.zxid }),
    );
    return { replies };
  }

  #perform([type, record]: Operation, context: WriteContext): Reply {
    const { tree } = this.state;
    try {
      const reader = new JuteReader(record);
      const reply = type === op.multi ? multi(tree, reader, context) : write(tree, type, reader, context);
      this.#tell();
      return [code.ok, context.zxid, reply.finish()];
    } catch (error) {
      tree.rollBack();
      return [errorCodeOf(error), context.zxid, emptyRecord];
    }
  }

  /** Deletes containers that have lost their last child, and TTL nodes that have expired. */
  #sweep(time: number, now: number): void {
    const { tree } = this.state;
    this.state.sweptAt = time;
    // Each deletion has a zxid, so all servers must delete in the same order. Snapshots preserve the order of creation.
    const createdAt = (path: string): number => tree.get(path).czxid;
    const inOrder = [...tree.autoDeleted].sort((a, b) => createdAt(a) - createdAt(b) || (a < b ? -1 : 1));
    for (const path of inOrder) {
      const { lives, creates, children, mtime } = tree.get(path);
      const isOver = lives === "container" ? creates > 0 : mtime + (lives ?? 0) < now;
      if (children.size === 0 && isOver) tree.delete(path, { zxid: ++this.state.zxid });
    }
    this.#tell();
  }

  query(): null {
    return null;
  }

  digest(): string {
    const { tree, sessions, zxid } = this.state;
    return [zxid, tree.nodes.size, tree.bytes, sessions.all.size].join();
  }

  snapshot(): Iterable<Uint8Array> {
    return writeSnapshot(this.state);
  }

  async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const before = this.state.sessions;
    this.state = await readSnapshot(chunks);
    for (const id of new Set([...before.all.keys(), ...this.state.sessions.all.keys()]))
      this.#listener.sessionChanged(id);
    this.#listener.stateReplaced?.();
    this.onChange();
  }
}

/** Returns the error code for a client. Rethrows programming errors. */
export function errorCodeOf(error: unknown): number {
  if (error instanceof KeeperException) return error.errorCode;
  if (error instanceof MarshallingError) return code.marshalling;
  throw error;
}

/** Caches the last command, because the log decodes each command right after encoding it. */
function cachingLast<Value>(codec: ByteCodec<Value>): ByteCodec<Value> {
  let last: { readonly value: Value; readonly bytes: Uint8Array } | undefined;
  return {
    encode(value) {
      last = { value, bytes: codec.encode(value) };
      return last.bytes;
    },
    decode: (bytes) => (last?.bytes === bytes ? last.value : codec.decode(bytes)),
  };
}
