import { MalformedError } from "./codes.ts";
import { Reader } from "./reader.ts";
import { readTable, type Table, writeTable } from "./table.ts";
import { Writer } from "./writer.ts";

/**
 * Argument types by letter: integers of 1, 2, 4 and 8 bytes, short and long strings, tables and bits. `-` before a letter marks
 * a reserved field, which is written as empty and ignored when read.
 */
export interface Types {
  readonly o: number;
  readonly s: number;
  readonly l: number;
  readonly L: number;
  readonly S: string;
  readonly X: Uint8Array;
  readonly T: Table;
  readonly b: boolean;
}

/**
 * The methods of AMQP 0-9-1 with RabbitMQ's extensions: class number, method number, and the arguments with their types. Class
 * 0 is internal: nodes use it to report events to the log.
 */
export const methods = {
  "connection.start": "10 10 major:o minor:o serverProperties:T mechanisms:X locales:X",
  "connection.start-ok": "10 11 clientProperties:T mechanism:S response:X locale:S",
  "connection.secure": "10 20 challenge:X",
  "connection.secure-ok": "10 21 response:X",
  "connection.tune": "10 30 channelMax:s frameMax:l heartbeat:s",
  "connection.tune-ok": "10 31 channelMax:s frameMax:l heartbeat:s",
  "connection.open": "10 40 vhost:S -S -b",
  "connection.open-ok": "10 41 -S",
  "connection.close": "10 50 code:s text:S classId:s methodId:s",
  "connection.close-ok": "10 51",
  "connection.blocked": "10 60 reason:S",
  "connection.unblocked": "10 61",
  "connection.update-secret": "10 70 secret:X reason:S",
  "connection.update-secret-ok": "10 71",
  "channel.open": "20 10 -S",
  "channel.open-ok": "20 11 -X",
  "channel.flow": "20 20 active:b",
  "channel.flow-ok": "20 21 active:b",
  "channel.close": "20 40 code:s text:S classId:s methodId:s",
  "channel.close-ok": "20 41",
  "access.request": "30 10 realm:S exclusive:b passive:b active:b write:b read:b",
  "access.request-ok": "30 11 ticket:s",
  "exchange.declare":
    "40 10 -s exchange:S type:S passive:b durable:b autoDelete:b internal:b nowait:b arguments:T",
  "exchange.declare-ok": "40 11",
  "exchange.delete": "40 20 -s exchange:S ifUnused:b nowait:b",
  "exchange.delete-ok": "40 21",
  "exchange.bind": "40 30 -s destination:S source:S key:S nowait:b arguments:T",
  "exchange.bind-ok": "40 31",
  "exchange.unbind": "40 40 -s destination:S source:S key:S nowait:b arguments:T",
  "exchange.unbind-ok": "40 51",
  "queue.declare": "50 10 -s queue:S passive:b durable:b exclusive:b autoDelete:b nowait:b arguments:T",
  "queue.declare-ok": "50 11 queue:S messages:l consumers:l",
  "queue.bind": "50 20 -s queue:S exchange:S key:S nowait:b arguments:T",
  "queue.bind-ok": "50 21",
  "queue.purge": "50 30 -s queue:S nowait:b",
  "queue.purge-ok": "50 31 messages:l",
  "queue.delete": "50 40 -s queue:S ifUnused:b ifEmpty:b nowait:b",
  "queue.delete-ok": "50 41 messages:l",
  "queue.unbind": "50 50 -s queue:S exchange:S key:S arguments:T",
  "queue.unbind-ok": "50 51",
  "basic.qos": "60 10 size:l count:s global:b",
  "basic.qos-ok": "60 11",
  "basic.consume": "60 20 -s queue:S tag:S noLocal:b noAck:b exclusive:b nowait:b arguments:T",
  "basic.consume-ok": "60 21 tag:S",
  "basic.cancel": "60 30 tag:S nowait:b",
  "basic.cancel-ok": "60 31 tag:S",
  "basic.publish": "60 40 -s exchange:S key:S mandatory:b immediate:b",
  "basic.return": "60 50 code:s text:S exchange:S key:S",
  "basic.deliver": "60 60 consumer:S tag:L redelivered:b exchange:S key:S",
  "basic.get": "60 70 -s queue:S noAck:b",
  "basic.get-ok": "60 71 tag:L redelivered:b exchange:S key:S messages:l",
  "basic.get-empty": "60 72 -S",
  "basic.ack": "60 80 tag:L multiple:b",
  "basic.reject": "60 90 tag:L requeue:b",
  "basic.recover-async": "60 100 requeue:b",
  "basic.recover": "60 110 requeue:b",
  "basic.recover-ok": "60 111",
  "basic.nack": "60 120 tag:L multiple:b requeue:b",
  "confirm.select": "85 10 nowait:b",
  "confirm.select-ok": "85 11",
  "tx.select": "90 10",
  "tx.select-ok": "90 11",
  "tx.commit": "90 20",
  "tx.commit-ok": "90 21",
  "tx.rollback": "90 30",
  "tx.rollback-ok": "90 31",
  /** A client has logged in. `salt` makes the names that are generated for the client unique. */
  "client.enter": "0 1 vhost:S user:S salt:S name:S hearsCancel:b",
  /** The client's connection has ended. */
  "client.leave": "0 2",
  /** Reports how many more bytes of deliveries were sent to the client. */
  "client.drain": "0 3 bytes:l",
  /** The client's node has detected a protocol error, which closes the channel or the connection. */
  "client.refuse": "0 4 code:s text:S classId:s methodId:s",
  /** Not in AMQP: moves queued messages to another queue, up to a limit per call. */
  "queue.move": "0 5 queue:S target:S",
  "queue.move-ok": "0 6 messages:l",
  /** Replaces `client.enter` since version 3 of the rules. `about` is `ClientDetails` as JSON. */
  "client.login": "0 7 vhost:S user:S salt:S name:S proof:S hearsCancel:b isConfiguredVhost:b about:X",
  /** A `ChangeRequest` as JSON. It belongs to no connection. Since version 3 of the rules. */
  "admin.change": "0 8 request:X",
  "admin.change-ok": "0 9",
  /** Attaches an MQTT session. The content is the will, unless `willKey` is empty. `mqtt.*`: since version 3 of the rules. */
  "mqtt.connect": "0 40 clientId:S isClean:b expirySeconds:l willKey:S willRetain:b willDelaySeconds:l",
  "mqtt.connect-ok": "0 41 isResumed:b",
  /** Another connection has attached the session, which has ended this connection. */
  "mqtt.taken-over": "0 42",
  "mqtt.disconnect": "0 43 expirySeconds:l keepsWill:b",
  /** Stores the content as the retained message of a routing key. */
  "mqtt.retain": "0 44 key:S",
  /** Adds the retained messages that match the exact key of a filter to a queue. */
  "mqtt.get-retained": "0 45 queue:S key:S",
} as const;

export type MethodName = keyof typeof methods;

/** Maps `name:S` to an object type with the field `name`, and any other text to a type without fields. */
type FieldOf<Text> = Text extends `${infer Name}:${infer Letter extends keyof Types}`
  ? { readonly [Field in Name]: Types[Letter] }
  : unknown;
type FieldsOf<Text> = Text extends `${infer First} ${infer Rest}`
  ? FieldOf<First> & FieldsOf<Rest>
  : FieldOf<Text>;

/** The arguments of a method without reserved fields. */
export type Arguments<Name extends MethodName> = {
  readonly [Field in keyof FieldsOf<(typeof methods)[Name]>]: FieldsOf<(typeof methods)[Name]>[Field];
};

export type Method = {
  readonly [Name in MethodName]: { readonly name: Name; readonly args: Arguments<Name> };
}[MethodName];

interface Shape {
  readonly name: MethodName;
  readonly id: number;
  /** The name of a reserved field is empty. */
  readonly fields: readonly { readonly name: string; readonly type: keyof Types }[];
}

const shapes = Object.entries(methods).map(([name, text]): Shape => {
  const [classId, number, ...fields] = text.split(" ");
  return {
    name: name as MethodName,
    id: Number(classId) * 65_536 + Number(number),
    fields: fields.map((field) => ({ name: field.slice(0, -2), type: field.at(-1) as keyof Types })),
  };
});

const byName: ReadonlyMap<string, Shape> = new Map(shapes.map((shape) => [shape.name, shape]));
const byId: ReadonlyMap<number, Shape> = new Map(shapes.map((shape) => [shape.id, shape]));

/** The class and method numbers as one number, as at the start of a method frame's payload. */
export function methodId(name: MethodName): number {
  return byName.get(name)!.id;
}

/** The method's id in the payload of a method frame. */
export function idOf(payload: Uint8Array): number {
  return new Reader(payload).u32();
}

/** The `Reader` and `Writer` method for each type except tables and bits. */
const codecs = { o: "u8", s: "u16", l: "u32", L: "u64", S: "shortString", X: "longString" } as const;

/** Decodes the payload of a method frame. Throws `MalformedError`. */
export function readMethod(payload: Uint8Array): Method {
  const reader = new Reader(payload);
  const id = reader.u32();
  const shape = byId.get(id);
  if (shape === undefined) throw new MalformedError(`class ${id >>> 16} has no method ${id % 65_536}`, 503);
  const args: Record<string, unknown> = {};
  // Consecutive bits share a byte, starting with the lowest.
  let bits = 0;
  let mask = 256;
  for (const { name, type } of shape.fields) {
    let value: unknown;
    if (type === "b") {
      if (mask === 256) {
        bits = reader.u8();
        mask = 1;
      }
      value = (bits & mask) !== 0;
      mask *= 2;
    } else {
      mask = 256;
      value = type === "T" ? readTable(reader) : reader[codecs[type]]();
    }
    if (name !== "") args[name] = value;
  }
  return { name: shape.name, args } as Method;
}

/** Encodes the payload of a method frame. */
export function writeMethod<Name extends MethodName>(
  writer: Writer,
  name: Name,
  args: Arguments<Name>,
): void {
  const { id, fields } = byName.get(name)!;
  writer.u32(id);
  const values = args as Record<string, unknown>;
  let bits = 0;
  let mask = 1;
  const endBits = (): void => {
    if (mask > 1) writer.u8(bits);
    bits = 0;
    mask = 1;
  };
  for (const { name, type } of fields) {
    const value = values[name];
    if (type === "b") {
      if (value === true) bits |= mask;
      mask *= 2;
      if (mask === 256) endBits();
      continue;
    }
    endBits();
    if (type === "T") writeTable(writer, value as Table);
    else writer[codecs[type]]((value ?? (type === "s" ? 0 : "")) as never);
  }
  endBits();
}

export function methodBytes<Name extends MethodName>(name: Name, args: Arguments<Name>): Uint8Array {
  const writer = new Writer(64);
  writeMethod(writer, name, args);
  return writer.finish();
}

/** In a transaction, these methods are buffered until the commit. */
export const inTransaction: ReadonlySet<number> = new Set(
  (["basic.publish", "basic.ack", "basic.nack", "basic.reject"] as const).map((name) => methodId(name)),
);
