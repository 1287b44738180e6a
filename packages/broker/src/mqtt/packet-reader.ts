import { type Packet, type Parser, parser } from "mqtt-packet";
import { MqttRefusal, reason } from "./reasons.ts";

/** Parses the bytes of a client, and refuses a large packet as soon as its length has arrived. */
export class PacketReader {
  readonly #parser: Parser = parser();
  #parsed: (Packet | MqttRefusal)[] = [];
  /** The largest packet, including its fixed header. */
  bytesMax: number;

  constructor(bytesMax: number) {
    this.bytesMax = bytesMax;
    this.#parser.on("packet", (packet) => this.#parsed.push(this.#checked(packet)));
    this.#parser.on("error", (error) => this.#parsed.push(refusalOf(error)));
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
    // The parser has no size limit, and its types do not show the packet that it is reading.
    const { length } = (this.#parser as unknown as { readonly packet: { readonly length: number } }).packet;
    if (this.#isTooLarge(length)) parsed.push(this.#tooLarge());
    return parsed;
  }

  #isTooLarge(remaining: number): boolean {
    const lengthBytes = remaining < 128 ? 1 : remaining < 16_384 ? 2 : remaining < 2_097_152 ? 3 : 4;
    return 1 + lengthBytes + remaining > this.bytesMax;
  }

  #tooLarge(): MqttRefusal {
    return new MqttRefusal(reason.packetTooLarge, `A packet can have at most ${this.bytesMax} bytes.`);
  }

  #checked(packet: Packet): Packet | MqttRefusal {
    if (this.#isTooLarge(packet.length ?? 0)) return this.#tooLarge();
    const will = packet.cmd === "connect" ? packet.will : undefined;
    // The parser returns a list for a repeated property, and null, false or -1 for an incomplete one.
    for (const part of [packet, will] as ({ readonly properties?: object } | undefined)[])
      for (const [name, value] of Object.entries(part?.properties ?? {}))
        if (Array.isArray(value) || value === null || value === -1 || (value === false && !isFlag(name)))
          return new MqttRefusal(reason.protocolError, `The property ${name} is repeated or incomplete.`);
    return packet;
  }
}

const isFlag = (name: string): boolean => /Indicator$|Information$/.test(name);

function refusalOf(error: unknown): MqttRefusal {
  const { message } = error as Error;
  return message === "Invalid protocol version"
    ? new MqttRefusal(reason.unsupportedProtocolVersion, "Use MQTT 3.1, 3.1.1 or 5.")
    : new MqttRefusal(reason.malformedPacket, message);
}
