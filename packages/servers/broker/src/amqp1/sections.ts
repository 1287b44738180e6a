import rhea, { type Session, type Typed } from "rhea";

/** A section of a message with its encoded bytes. */
export interface Section {
  readonly code: number;
  readonly bytes: Buffer;
  readonly content: Typed;
}

export const sectionCode = {
  annotations: 0x72,
  properties: 0x73,
  applicationProperties: 0x74,
  data: 0x75,
  value: 0x77,
  footer: 0x78,
} as const;

/** A descriptor can be a name instead of a code. These are in the order of their codes, from 0x70. */
const sectionNames = [
  "amqp:header:list",
  "amqp:delivery-annotations:map",
  "amqp:message-annotations:map",
  "amqp:properties:list",
  "amqp:application-properties:map",
  "amqp:data:binary",
  "amqp:amqp-sequence:list",
  "amqp:amqp-value:*",
  "amqp:footer:map",
];

function codeOf({ descriptor }: Typed): number {
  const at = sectionNames.indexOf(descriptor?.value);
  return at < 0 ? Number(descriptor?.value) : 0x70 + at;
}

interface Writer {
  write(value: Typed): void;
  toBuffer(): Buffer;
}

interface Reader {
  readonly position: number;
  remaining(): number;
  read(): Typed;
}

/** Throws if the bytes are not a message. */
export function sectionsOf(bytes: Buffer): readonly Section[] {
  const { Reader } = rhea.types as unknown as { readonly Reader: new (bytes: Buffer) => Reader };
  const reader = new Reader(bytes);
  const sections: Section[] = [];
  while (reader.remaining() > 0) {
    const start = reader.position;
    const content = reader.read();
    sections.push({
      code: codeOf(content),
      bytes: bytes.subarray(start, reader.position),
      content,
    });
  }
  return sections;
}

export function isBody({ code }: Section): boolean {
  return code >= sectionCode.data && code <= sectionCode.value;
}

/** Replaces sections of a message with the sections of the same kind from `exact`. */
export function withSections(message: Buffer, exact: readonly Section[]): Buffer {
  if (exact.length === 0) return message;
  const isReplaced = (section: Section): boolean =>
    exact.some((other) => other.code === section.code || (isBody(other) && isBody(section)));
  const all = [...sectionsOf(message).filter((section) => !isReplaced(section)), ...exact];
  return Buffer.concat(all.sort((a, b) => a.code - b.code).map(({ bytes }) => bytes));
}

/** Encodes a section that is a list, with another value in one field. */
export function withField({ code, content }: Section, field: number, value: unknown): Buffer {
  const { types } = rhea;
  const fields = types.wrap_list((content.value as unknown[]).with(field, value));
  const writer = new (types as unknown as { readonly Writer: new () => Writer }).Writer();
  writer.write(types.wrap_described(fields, code));
  return writer.toBuffer();
}

interface Inner {
  readonly incoming: {
    on_transfer(frame: Transfer, receiver: { readonly _incomplete?: { format: number } }): void;
  };
}

interface Transfer {
  readonly performative: { message_format: number; more?: boolean; readonly aborted?: boolean };
}

/** The format of a message whose sender has aborted the transfer. rhea 3.0 would pass its first part on as a whole message. */
export const abortedFormat = 2;

/** Sets an unknown message format, so that rhea 3.0 does not decode messages. Decoding would lose the types of values. */
export function keepEncoded(session: Session): void {
  const { incoming } = session as unknown as Inner;
  const take = incoming.on_transfer;
  incoming.on_transfer = (frame, receiver) => {
    const { performative } = frame;
    performative.message_format = performative.aborted ? abortedFormat : 1;
    if (performative.aborted) {
      performative.more = false;
      if (receiver._incomplete !== undefined) receiver._incomplete.format = abortedFormat;
    }
    take.call(incoming, frame, receiver);
  };
}
