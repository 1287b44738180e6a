import { AmqpError, MalformedError } from "../amqp/codes.ts";
import { DecodeCache } from "../amqp/decode-cache.ts";
import { type Arguments, idOf, inTransaction, methodBytes, methodId, readMethod } from "../amqp/methods.ts";
import { Reader } from "../amqp/reader.ts";
import { withOwnUserId } from "../amqp1/translation.ts";
import { withTags } from "../core/delivery/attached-tags.ts";
import type { Operation } from "../core/entries.ts";
import type { Server } from "../node/server.ts";
import { type Frame, frameType } from "./frames.ts";

const id = {
  publish: methodId("basic.publish"),
  commit: methodId("tx.commit"),
  rollback: methodId("tx.rollback"),
  select: methodId("tx.select"),
  recover: methodId("basic.recover"),
  recoverAsync: methodId("basic.recover-async"),
} as const;

interface PartialMessage {
  readonly method: Uint8Array;
  properties: Uint8Array | undefined;
  size: number;
  left: number;
  readonly parts: Uint8Array[];
}

/** Validates the properties. Consumers get the publisher's bytes, unless a header has another user id. */
const validated = new DecodeCache(withOwnUserId);

const noBytes = new Uint8Array();

/** Assembles the frames of one channel into operations, and buffers the operations of a transaction. */
export class ChannelInput {
  readonly #server: Server;
  readonly #connection: number;
  readonly #channel: number;
  #partial: PartialMessage | undefined;
  #transaction: Operation[] | undefined;
  #transactionBytes = 0;
  /** The delivery tags that the transaction settles: the highest with `multiple`, and then the single ones. */
  #settled: [upTo: number, ...singly: number[]] = [0];
  /** The last delivery tag that the client was sent. */
  lastTag = 0;
  /** Whether the broker has closed the channel. Frames are ignored until the client confirms the closing. */
  isClosing = false;

  constructor(server: Server, connection: number, channel: number) {
    this.#server = server;
    this.#connection = connection;
    this.#channel = channel;
  }

  /** Throws `AmqpError`. */
  take({ type, payload }: Frame): void {
    if (type === frameType.method) this.#method(payload);
    else if (type === frameType.header) this.#header(payload);
    else this.#body(payload);
  }

  #method(method: Uint8Array): void {
    if (this.#partial !== undefined)
      throw new AmqpError(505, "expected a message's content, got another method instead");
    const kind = idOf(method);
    // With the internal methods of class 0, a client could log in as any user.
    if (kind < 65_536) throw new MalformedError(`class 0 has no method ${kind}`, 503);
    if (kind === id.publish) this.#partial = { method, properties: undefined, size: 0, left: 0, parts: [] };
    else this.#add({ method });
  }

  #header(payload: Uint8Array): void {
    const partial = this.#partial;
    if (partial === undefined || partial.properties !== undefined)
      throw new AmqpError(505, "got the header of a message where none was expected");
    const reader = new Reader(payload);
    reader.u32();
    partial.size = reader.u64();
    partial.left = partial.size;
    const most = this.#server.settings.messageBytesMax;
    if (partial.size > most)
      throw new AmqpError(406, `message size ${partial.size} is larger than configured max size ${most}`);
    partial.properties = validated.get(payload.subarray(reader.at));
    this.#endIfWhole(partial);
  }

  #body(payload: Uint8Array): void {
    const partial = this.#partial;
    if (partial?.properties === undefined || payload.length > partial.left)
      throw new AmqpError(505, "got the body of a message where none was expected");
    partial.parts.push(payload);
    partial.left -= payload.length;
    this.#endIfWhole(partial);
  }

  #endIfWhole({ method, properties, left, parts }: PartialMessage): void {
    if (left > 0) return;
    this.#partial = undefined;
    const body = parts.length === 0 ? noBytes : parts.length === 1 ? parts[0]! : Buffer.concat(parts);
    this.#add({ method, properties, body });
  }

  #add(what: Pick<Operation, "method" | "properties" | "body">): void {
    const operation: Operation = { ...what, connection: this.#connection, channel: this.#channel };
    const kind = idOf(what.method);
    if (this.#transaction === undefined) {
      if (kind === id.select) this.#transaction = [];
      return this.#server.submit([operation]);
    }
    if (inTransaction.has(kind)) {
      this.#transactionBytes +=
        what.method.length + (what.properties?.length ?? 0) + (what.body?.length ?? 0);
      this.#server.checkTransaction(this.#transactionBytes);
      return void this.#transaction.push(kind === id.publish ? operation : this.#settle(operation));
    }
    if (kind === id.recover || kind === id.recoverAsync)
      return this.#server.submit([withTags(operation, this.#settled)]);
    // Submits the operations of a transaction together with the commit. A rollback drops them.
    if (kind === id.commit) this.#server.submitTransaction([...this.#transaction, operation]);
    else this.#server.submit([operation]);
    if (kind !== id.commit && kind !== id.rollback) return;
    this.#transaction = [];
    this.#transactionBytes = 0;
    this.#settled = [0];
  }

  /** Notes an acknowledgement or a rejection in a transaction, and returns its operation for the commit. */
  #settle(operation: Operation): Operation {
    const { tag, multiple = false } = readMethod(operation.method).args as Arguments<"basic.nack">;
    if (multiple) this.#settled[0] = Math.max(this.#settled[0], tag || this.lastTag);
    else this.#settled.push(tag);
    return multiple && tag === 0 ? withTags(operation, [this.lastTag]) : operation;
  }

  /** Submits a protocol error to the log, which closes the channel or the connection after all earlier requests. */
  refuse({ code, message: text }: AmqpError): void {
    const offender = this.#partial === undefined ? 0 : id.publish;
    this.isClosing = true;
    this.#partial = undefined;
    this.#transaction = undefined;
    const failed = { classId: offender >>> 16, methodId: offender % 65_536 };
    const method = methodBytes("client.refuse", { code, text, ...failed });
    this.#server.submit([{ connection: this.#connection, channel: this.#channel, method }]);
  }
}
