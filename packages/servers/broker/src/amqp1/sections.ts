import rhea, { type Session, type Typed } from "rhea";

/** A section of a message with its encoded bytes. */
export interface Section {
  readonly code: number;
  readonly bytes: Buffer;
  readonly content: Typed;
}

export const sectionCode = {
  properties: 0x73,
  applicationProperties: 0x74,
  data: 0x75,
  value: 0x77,
} as const;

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
      code: Number(content.descriptor?.value),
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

interface Inner {
  readonly incoming: { on_transfer(frame: Transfer, receiver: unknown): void };
}

interface Transfer {
  readonly performative: { message_format: number };
}

/** Sets an unknown message format, so that rhea 3.0 does not decode messages. Decoding would lose the types of values. */
export function keepEncoded(session: Session): void {
  const { incoming } = session as unknown as Inner;
  const take = incoming.on_transfer;
  incoming.on_transfer = (frame, receiver) => {
    frame.performative.message_format = 1;
    take.call(incoming, frame, receiver);
  };
}
