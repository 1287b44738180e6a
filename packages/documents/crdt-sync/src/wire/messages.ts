import { CorruptBytesError, Reader, Writer } from "@coterie/crdt";

/** Messages from a client. `room` is a number that the client has chosen for a document on this connection. */
export type ToServer =
  /**
   * Opens a document at the client's `version`. With an empty version, the client only asks for its rights and its user. The server
   * replies with `joined`, and the room stays closed.
   */
  | {
      readonly kind: "join";
      readonly room: number;
      readonly document: string;
      readonly replica: string;
      readonly token: string;
      readonly version: Uint8Array;
      /** Limits the reply to the parts that differ. */
      readonly summary?: Uint8Array | undefined;
      /** Whether the client asks for each change, and not only for their result. */
      readonly keepsHistory?: boolean | undefined;
    }
  | { readonly kind: "update"; readonly room: number; readonly number: number; readonly update: Uint8Array }
  /** The client's presence state as JSON; empty to remove it. */
  | { readonly kind: "present"; readonly room: number; readonly state: string }
  | { readonly kind: "leave"; readonly room: number }
  | { readonly kind: "ping" }
  /**
   * Stores changes to a document that the client has not open. `updates` is a sequence of blocks, and may be empty. If access is
   * granted, the server names the user with `present`. It then replies with `stored` or `refused`. One upload runs at a time.
   */
  | {
      readonly kind: "upload";
      readonly room: number;
      readonly document: string;
      readonly token: string;
      readonly updates: Uint8Array;
    }
  /** Calls a method for an open document, for example to read an attachment. `id` is unique within the room. */
  | {
      readonly kind: "request";
      readonly room: number;
      readonly id: number;
      readonly method: string;
      readonly body: Uint8Array;
    };

/** Messages from a server. */
export type ToClient =
  /** The server's version, and an update with the changes that the client lacks; empty if there are none. */
  | {
      readonly kind: "joined";
      readonly room: number;
      readonly mayWrite: boolean;
      readonly version: Uint8Array;
      readonly update: Uint8Array;
      /** Sent only if the server lacks changes. */
      readonly summary?: Uint8Array | undefined;
    }
  | { readonly kind: "update"; readonly room: number; readonly update: Uint8Array }
  /** The update with this number is applied and on disk, as are those that arrived before it. */
  | { readonly kind: "stored"; readonly room: number; readonly number: number }
  /**
   * The presence state of a client; empty when the client has left. A message with the receiver's own replica id names the
   * receiver's user.
   */
  | {
      readonly kind: "present";
      readonly room: number;
      readonly replica: string;
      readonly state: string;
      /** The client's user, as named by the server. */
      readonly user: string;
    }
  /** The room was closed. `isFinal`: joining again will not help. */
  | {
      readonly kind: "refused";
      readonly room: number;
      readonly isFinal: boolean;
      readonly code: string;
      readonly reason: string;
    }
  | { readonly kind: "pong" }
  /** The first message. `version` is the version of the messages on this connection. */
  | { readonly kind: "welcome"; readonly version: number; readonly presenceBytesMax: number }
  /** The answer to a request. `code` and `reason` are empty unless the request has failed. */
  | {
      readonly kind: "reply";
      readonly room: number;
      readonly id: number;
      readonly code: string;
      readonly reason: string;
      readonly body: Uint8Array;
    };

/** A request or reply with a longer body does not delay the changes of its room. */
const ORDERED_BODY_BYTES_MAX = 4_096;

/**
 * The outbox lane of a message. A room's messages stay in order, because an update is lost if the room closes before it arrives,
 * and later updates depend on it.
 */
export function laneOf(message: ToServer | ToClient): number | undefined {
  if (!("room" in message) || message.kind === "stored") return undefined;
  return "body" in message && message.body.length > ORDERED_BODY_BYTES_MAX ? undefined : message.room;
}

interface Field {
  write(writer: Writer, value: never): void;
  read(reader: Reader): unknown;
}

const uint: Field = { write: (writer, value: number) => writer.uint(value), read: (reader) => reader.uint() };
const text: Field = { write: (writer, value: string) => writer.text(value), read: (reader) => reader.text() };
const flag: Field = {
  write: (writer, value: boolean) => writer.byte(value ? 1 : 0),
  read: (reader) => reader.byte() === 1,
};
const block: Field = {
  write: (writer, value: Uint8Array) => writer.block(value),
  read: (reader) => reader.block(),
};
/** A block that arrives empty if it is missing. */
const optional: Field = {
  ...block,
  write: (writer, value = new Uint8Array() as never) => writer.block(value),
};
/** The remaining bytes of the message. */
const rest: Field = {
  write: (writer, value: Uint8Array) => writer.raw(value),
  read: (reader) => reader.raw(reader.left),
};

type Shapes<Message extends { readonly kind: string }> = {
  readonly [Kind in Message["kind"]]: readonly [
    number: number,
    fields: { readonly [Name in Exclude<keyof Extract<Message, { kind: Kind }>, "kind">]: Field },
  ];
};

const toServer: Shapes<ToServer> = {
  join: [
    1,
    {
      room: uint,
      document: text,
      replica: text,
      token: text,
      keepsHistory: flag,
      summary: optional,
      version: rest,
    },
  ],
  update: [2, { room: uint, number: uint, update: rest }],
  present: [3, { room: uint, state: text }],
  leave: [4, { room: uint }],
  ping: [5, {}],
  request: [6, { room: uint, id: uint, method: text, body: rest }],
  upload: [7, { room: uint, document: text, token: text, updates: rest }],
};

const toClient: Shapes<ToClient> = {
  joined: [1, { room: uint, mayWrite: flag, version: block, summary: optional, update: rest }],
  update: [2, { room: uint, update: rest }],
  stored: [3, { room: uint, number: uint }],
  present: [4, { room: uint, replica: text, state: text, user: text }],
  refused: [5, { room: uint, isFinal: flag, code: text, reason: text }],
  pong: [6, {}],
  // A server of 1.x begins with 20 or 21. A client must refuse those, so they stay unused.
  welcome: [22, { version: uint, presenceBytesMax: uint }],
  reply: [7, { room: uint, id: uint, code: text, reason: text, body: rest }],
};

export interface MessageStart<Message> {
  readonly kind: Message extends { readonly kind: infer Kind } ? Kind : never;
  readonly room: number;
  readonly id?: number;
}

export interface Wire<Message> {
  encode(message: Message): Uint8Array;
  /** Throws CorruptBytesError. */
  decode(bytes: Uint8Array): Message;
  /** Reads the kind, and the numbers that follow it, from the first part of a long message. Throws CorruptBytesError. */
  decodeStart(bytes: Uint8Array): MessageStart<Message>;
}

function wire<Message extends { readonly kind: string }>(shapes: Shapes<Message>): Wire<Message> {
  const known = Object.entries(shapes) as [string, readonly [number, Record<string, Field>]][];
  const kinds = new Map(
    known.map(([kind, [number, fields]]) => [number, [kind, Object.entries(fields)] as const]),
  );
  return {
    encode(message) {
      const [number] = shapes[message.kind as Message["kind"]];
      const writer = new Writer();
      writer.byte(number);
      for (const [name, field] of kinds.get(number)![1])
        field.write(writer, message[name as keyof Message] as never);
      return writer.bytes();
    },
    decode(bytes) {
      const reader = new Reader(bytes);
      const found = kinds.get(reader.byte());
      if (found === undefined) throw new CorruptBytesError("they are not a message of this protocol");
      const [kind, fields] = found;
      const message: Record<string, unknown> = { kind };
      for (const [name, field] of fields) message[name] = field.read(reader);
      reader.finish();
      return message as Message;
    },
    decodeStart(bytes) {
      const reader = new Reader(bytes);
      const [kind, fields = []] = kinds.get(reader.byte()) ?? [];
      const start: Record<string, unknown> = { kind };
      for (const [name, field] of fields) {
        if (field !== uint) break;
        start[name] = reader.uint();
      }
      if (start.room === undefined) throw new CorruptBytesError("they are not a message for a room");
      return start as unknown as MessageStart<Message>;
    },
  };
}

export const clientMessages: Wire<ToServer> = wire<ToServer>(toServer);
export const serverMessages: Wire<ToClient> = wire<ToClient>(toClient);
