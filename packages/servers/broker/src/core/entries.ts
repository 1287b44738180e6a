import type { ByteCodec } from "@coterie/state-machine";
import { Reader } from "../amqp/reader.ts";
import { Writer } from "../amqp/writer.ts";

/** A message body converted to another format, or the reason why it cannot be converted. */
export interface Conversion {
  readonly contentType: string;
  readonly body: Uint8Array | undefined;
  readonly problem: string;
}

/** A client's request in its original encoding: a method and, for a publish, the message's properties and body. */
export interface Operation {
  /** The connection's number at its node. */
  readonly connection: number;
  readonly channel: number;
  readonly method: Uint8Array;
  readonly properties?: Uint8Array | undefined;
  readonly body?: Uint8Array | undefined;
  /** The body in the formats of its queues, converted before the entry is proposed. So all members store the same bytes. */
  readonly versions?: readonly Conversion[] | undefined;
}

/**
 * A log entry with all client requests that a node has received since its previous entry. If a node proposes an entry again,
 * the entry's number prevents it from being applied twice.
 */
export interface Entry {
  readonly node: string;
  /** The number of the node's incarnation. Later incarnations have higher numbers. */
  readonly life: number;
  readonly number: number;
  /** The node's clock, in milliseconds since 1970. */
  readonly wall: number;
  readonly operations: readonly Operation[];
  /** If set, the entry has no operations. It activates this version of the broker's rules. */
  readonly rules?: number | undefined;
}

/** Has no number: the log may hold the entry back until all members know the rules, and the node's other entries must not wait. */
export function rulesEntry(rules: number): Entry {
  return { node: "", life: 0, number: 0, wall: 0, operations: [], rules };
}

const format = 1;
const overheadBytes = 24;

/** The space that an operation needs in an entry. */
export function operationBytes({ method, properties, body, versions = [] }: Operation): number {
  let size = overheadBytes + method.length + (properties?.length ?? 0) + (body?.length ?? 0);
  for (const { body, contentType, problem } of versions)
    size += (body?.length ?? 0) + 3 * (contentType.length + problem.length) + overheadBytes;
  return size;
}

/** The exact length of an entry of this node with these operations. */
export function entryBytes(node: string, operations: readonly Operation[]): number {
  return entries.encode({ node, life: 0, number: 0, wall: 0, operations }).length;
}

const none = new Uint8Array();

/** The kinds of data that can follow a method in an entry. */
const kinds = { plain: 0, content: 1, versions: 2 } as const;

function writeVersions(writer: Writer, versions: readonly Conversion[]): void {
  writer.u32(versions.length);
  for (const { contentType, body, problem } of versions) {
    writer.shortString(contentType);
    writer.u8(body === undefined ? 0 : 1);
    writer.longString(body ?? problem);
  }
}

function readVersions(reader: Reader): Conversion[] {
  const versions: Conversion[] = [];
  for (let count = reader.u32(); count > 0; count--) {
    const contentType = reader.shortString();
    const isDone = reader.u8() === 1;
    const bytes = reader.longString();
    versions.push({
      contentType,
      body: isDone ? bytes : undefined,
      problem: isDone ? "" : Buffer.from(bytes).toString(),
    });
  }
  return versions;
}

/** `decode` returns views into the given bytes, not copies. */
export const entries: ByteCodec<Entry> = {
  encode({ node, life, number, wall, operations, rules }) {
    let size = 300;
    for (const operation of operations) size += operationBytes(operation);
    const writer = new Writer(size);
    writer.u8(format);
    writer.shortString(node);
    writer.u64(life);
    writer.u64(number);
    writer.u64(wall);
    writer.u32(operations.length);
    for (const { connection, channel, method, properties, body, versions = [] } of operations) {
      writer.u32(connection);
      writer.u16(channel);
      writer.longString(method);
      writer.u8(
        properties === undefined ? kinds.plain : versions.length === 0 ? kinds.content : kinds.versions,
      );
      if (properties === undefined) continue;
      writer.longString(properties);
      writer.longString(body ?? none);
      if (versions.length > 0) writeVersions(writer, versions);
    }
    if (rules !== undefined) writer.u32(rules);
    return writer.finish();
  },

  decode(bytes) {
    const reader = new Reader(bytes);
    const written = reader.u8();
    if (written !== format)
      throw new Error(`This log entry has format ${written}: run the release that wrote it.`);
    const head = {
      node: reader.shortString(),
      life: reader.u64(),
      number: reader.u64(),
      wall: reader.u64(),
    };
    const operations: Operation[] = [];
    for (let count = reader.u32(); count > 0; count--) {
      const connection = reader.u32();
      const channel = reader.u16();
      const method = reader.longString();
      const kind = reader.u8();
      const properties = kind === kinds.plain ? undefined : reader.longString();
      const body = kind === kinds.plain ? undefined : reader.longString();
      const versions = kind === kinds.versions ? readVersions(reader) : undefined;
      operations.push({ connection, channel, method, properties, body, versions });
    }
    return { ...head, operations, rules: reader.isAtEnd ? undefined : reader.u32() };
  },
};
