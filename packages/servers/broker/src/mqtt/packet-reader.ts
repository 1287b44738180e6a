import { isUtf8 } from "node:buffer";
import { type Packet, type Parser, parser, parserErrorCodes } from "mqtt-packet";
import { MqttRefusal, reason } from "./reasons.ts";

/** The parts of the parser that its types do not show. */
interface ParserInternals {
  /** The packet that is being read. Its length is -1 until that has arrived. */
  readonly packet: { readonly length: number };
  readonly _list: { readonly length: number; slice(start: number, end: number): Buffer };
  readonly _pos: number;
  _parseString(): string | null;
}

/** The parser replaces invalid UTF-8, so that different topics or client ids would become one. MQTT forbids it, and U+0000. */
function checkStrings(internals: ParserInternals): void {
  const parseString = internals._parseString.bind(internals);
  internals._parseString = () => {
    const start = internals._pos + 2;
    const text = parseString();
    if (
      text?.includes("\0") ||
      (text?.includes("\uFFFD") && !isUtf8(internals._list.slice(start, internals._pos)))
    )
      throw new Error("A string must be valid UTF-8, without the character U+0000.");
    return text;
  };
}

/** Parses the bytes of a client, and refuses a large packet as soon as its length has arrived. */
export class PacketReader {
  readonly #parser: Parser = parser();
  #parsed: (Packet | MqttRefusal)[] = [];
  readonly #internals: ParserInternals = this.#parser as unknown as ParserInternals;
  /** The largest packet, including its fixed header. */
  #bytesMax: number;

  constructor(firstBytesMax: number, laterBytesMax: number) {
    this.#bytesMax = firstBytesMax;
    checkStrings(this.#internals);
    this.#parser.on("packet", (packet) => {
      this.#parsed.push(this.#checked(packet));
      this.#bytesMax = laterBytesMax;
    });
    this.#parser.on("error", (error) => this.#parsed.push(refusalOf(error)));
  }

  /** Whether a part of the next packet has arrived. */
  get isInPacket(): boolean {
    return this.#internals.packet.length !== -1 || this.#internals._list.length > 0;
  }

  /** The packets that the chunk completes. Nothing after a refusal is valid. */
  read(chunk: Buffer): readonly (Packet | MqttRefusal)[] {
    try {
      this.#parser.parse(chunk);
    } catch (error) {
      this.#parsed.push(refusalOf(error));
    }
    const parsed = this.#parsed;
    this.#parsed = [];
    // The parser has no size limit.
    if (this.#isTooLarge(this.#internals.packet.length)) parsed.push(this.#tooLarge());
    return parsed;
  }

  #isTooLarge(remaining: number): boolean {
    const lengthBytes = remaining < 128 ? 1 : remaining < 16_384 ? 2 : remaining < 2_097_152 ? 3 : 4;
    return 1 + lengthBytes + remaining > this.#bytesMax;
  }

  #tooLarge(): MqttRefusal {
    return new MqttRefusal(reason.packetTooLarge, `A packet can have at most ${this.#bytesMax} bytes.`);
  }

  #checked(packet: Packet): Packet | MqttRefusal {
    if (this.#isTooLarge(packet.length ?? 0)) return this.#tooLarge();
    const will = packet.cmd === "connect" ? packet.will : undefined;
    // The parser returns a list for a repeated property.
    for (const part of [packet, will] as ({ readonly properties?: object } | undefined)[])
      for (const [name, value] of Object.entries(part?.properties ?? {}))
        if (Array.isArray(value))
          return new MqttRefusal(reason.protocolError, `The property ${name} is repeated.`);
    return packet;
  }
}

function refusalOf(error: unknown): MqttRefusal {
  const { code, message } = error as Error & { readonly code?: string };
  return code === parserErrorCodes.UNSUPPORTED_PROTOCOL_VERSION
    ? new MqttRefusal(reason.unsupportedProtocolVersion, "Use MQTT 3.1, 3.1.1 or 5.")
    : new MqttRefusal(reason.malformedPacket, message);
}
