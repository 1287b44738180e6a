const countMax = 16_384;
const bytesMax = 16 * 2 ** 20;

export interface OwedRumor<Item> {
  readonly item: Item;
  readonly bytes: number;
  /** How many rumors this node had received or told before this one. */
  readonly index: number;
}

/** The rumors that one peer would have received if its send window had had room. */
export class OwedRumors<Item> {
  readonly #rumors: Map<string, OwedRumor<Item>> = new Map();
  #bytes = 0;

  get size(): number {
    return this.#rumors.size;
  }

  /** Returns false if the rumor does not fit. */
  add(id: string, rumor: OwedRumor<Item>): boolean {
    if (this.#rumors.has(id)) return true;
    if (this.size >= countMax || this.#bytes + rumor.bytes > bytesMax) return false;
    this.#rumors.set(id, rumor);
    this.#bytes += rumor.bytes;
    return true;
  }

  delete(id: string): void {
    this.#bytes -= this.#rumors.get(id)?.bytes ?? 0;
    this.#rumors.delete(id);
  }

  /** Removes the oldest rumors, up to one packet. Those with an index below `indexMin` are only counted. */
  take(packetBytesMax: number, indexMin: number): { items: Item[]; bytes: number; expired: number } {
    const packet = { items: [] as Item[], bytes: 0, expired: 0 };
    for (const [id, { item, bytes, index }] of this.#rumors) {
      if (index < indexMin) packet.expired++;
      else if (packet.items.length > 0 && packet.bytes + bytes > packetBytesMax) break;
      else {
        packet.items.push(item);
        packet.bytes += bytes;
      }
      this.delete(id);
    }
    return packet;
  }
}
